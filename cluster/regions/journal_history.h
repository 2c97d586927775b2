// JournalHistory: running checksums of the entries that a journal's voter has applied, to be compared with its leader's. They
// differ only if a voter has forgotten entries and has then voted for a leader that lacks them. Raft's own check misses that if
// the voter has also forgotten a term, which is then used twice (docs/internals/strong_tables.md). Pure.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <utility>

#include "cluster/log/request_ids.h"
#include "raft/entry.h"

namespace stator::cluster {

class JournalHistory {
 public:
  // Everything up to `applied` has this checksum. 0: it is not known, and nothing is ever compared.
  JournalHistory(raft::Index applied, uint64_t checksum) : last_(applied), checksums_{checksum} {}

  uint64_t checksum() const { return checksums_.back(); }
  // The leader has `checksum` at `index`. False if this voter has another. An index that is not applied yet is compared by add().
  bool compare(raft::Index index, uint64_t checksum);
  // The next entry is applied. `attempt` tells it from every other write. False if the leader has another checksum there.
  bool add(raft::Term term, const RequestId& attempt);

 private:
  raft::Index last_;
  std::deque<uint64_t> checksums_;  // of the newest indexes, up to last_
  std::optional<std::pair<raft::Index, uint64_t>> expected_;
};

}  // namespace stator::cluster
