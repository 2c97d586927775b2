// RequestMemory: what a replica remembers of answered requests, so that a retry applies once (docs/internals/protocols.md,
// protocol 9).
//
//   applied ─▶ in memory (request_ids.h) ─▶ a block in items/ (request_history.h) ─▶ after a minute only there ─▶ forgotten
//
// After a restart blocks are found again, and what is in none comes from the log, which is kept for it. A snapshot carries the
// blocks, if all nodes know them, and the other requests as rows of kind kRequest. Pure; belongs to one replica.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "cluster/log/request_ids.h"
#include "cluster/replica/request_history.h"
#include "cluster/replica/request_rows.h"
#include "model/ids.h"
#include "raft/entry.h"

namespace stator::cluster {

class RequestMemory {
 public:
  RequestMemory(model::PartitionId partition, HistoryLimits limits);

  // Null where the id is not in memory. Valid until the next call that is not const.
  const RequestIds::Remembered* find(const RequestId& id) const { return request_ids_.find(id); }
  // Keys of blocks that may hold it, the newest first; not of those below the number `from`, which were looked at.
  std::vector<std::string> find_blocks(const RequestId& id, uint32_t from) const { return history_.find(id, from); }
  uint32_t next_block() const { return history_.next_block(); }

  // The entry at `index` answered a request.
  void remember(const RequestId& id, model::Stamp stamp, raft::Index index, api::Result<api::Answer> outcome);
  // The rows that go into items/ with everything up to `applied`.
  void write(raft::Index applied, model::Stamp stamp, std::vector<RowWrite>& rows);
  // They are there.
  void written(raft::Index applied) { request_ids_.on_disk(history_.written(applied)); }
  // By the clock, where no entry says how late it is.
  void forget_before(uint64_t now_micros);
  // With items/ synced up to `synced`: the log has to be kept from the returned index on, so that a restart finds the rest.
  std::optional<raft::Index> first_in_log_alone(raft::Index synced) const;

  // From now on, requests beyond `bytes_max` go into a block with the next write(), and leave the memory once it is written.
  void limit(size_t bytes_max) { request_ids_.evict(bytes_max_ = bytes_max); }
  // Drops the requests that are in written blocks, so that the log need not be kept for them.
  void evict_written() { request_ids_.evict(0); }
  size_t bytes() const { return request_ids_.bytes() + history_.bytes() + rows_.size() * sizeof(rows_.front()); }

  // --- after a restart: rows in order of their keys, then entries in order ---

  void recall(const StoredRow& row, raft::Index applied, uint64_t now_micros);
  // Whether rows had what the entry answered.
  bool had_rows_of(raft::Index index) const { return index <= rows_index_; }
  // Up to here blocks have all requests.
  raft::Index in_blocks() const { return history_.end(); }
  // The index with which the newest of them came into items/.
  raft::Index last_block() const { return history_.written(); }

  // All requests that are in memory, as blocks of the new half of a split. Single rows would hold up the split much longer.
  void write_blocks_for(model::PartitionId half, raft::Index up_to, std::vector<RowWrite>& rows) const;

  // --- with a snapshot ---

  // One row for each request in memory whose index is in (above, up_to].
  std::vector<StoredRow> rows(raft::Index above, raft::Index up_to) const;
  void replace(const std::vector<StoredRow>& blocks, std::vector<RememberedRequest> requests, raft::Index applied);

 private:
  void remember(RememberedRequest request);

  RequestIds request_ids_;
  RequestHistory history_;
  size_t bytes_max_ = SIZE_MAX;
  bool history_due_ = false;                                 // the log is kept for requests that could be in a block
  raft::Index rows_index_ = 0;                               // requests up to here are rows in items/, or forgotten
  std::deque<std::pair<model::Stamp, RequestRowKey>> rows_;  // keys of those rows, oldest first
};

}  // namespace stator::cluster
