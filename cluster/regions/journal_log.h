// JournalLog: what a journal's voter stores, and the rows of kind kJournal that bring its partition up to date. Row 0 has the
// state, and row i the entry with index i. Each batch of rows leaves a whole log behind, so a restart may follow any of them.
// Pure.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "model/row_kind.h"
#include "raft/node.h"

namespace stator::cluster {

// How far a region has applied its journal.
struct JournalProgress {
  raft::Index index = 0;
  model::Stamp stamp;  // of the last write
  bool ended = false;  // the final entry is among them
  // A checksum of all entries up to `index`; 0: not known, because an earlier release has applied some.
  uint64_t history = 1;
};

struct JournalState {
  uint64_t instance = 0;
  raft::HardState hard;
  raft::Index truncated = 0;
  raft::Term truncated_term = 0;
  raft::Index last = 0;
  std::vector<raft::TermStart> terms;  // of (truncated, last]
  JournalProgress applied;
  raft::Index committed = 0;   // saved before the entries up to it are applied, so the table has no write beyond it
  raft::Term rejoined_in = 0;  // the term of the journal's partition in which a voter last knew that it had forgotten nothing
};

std::string journal_row_key(raft::Index index);
// Nothing if the value is damaged or contradicts itself.
std::optional<JournalState> decode_journal_state(std::string_view value);
std::optional<raft::Entry> decode_journal_log_row(raft::Index index, std::string_view value);

class JournalLog {
 public:
  // Of a new instance of the voter.
  explicit JournalLog(JournalState stored);

  // Requires that all entries of the Ready before have been taken.
  void add(const std::optional<raft::HardState>& hard, std::vector<raft::Entry> entries);
  void set_applied(const JournalProgress& applied);
  // Ignores an index that is not above the present one.
  void set_committed(raft::Index index);
  void set_rejoined_in(raft::Term term);
  bool has_unsaved_entries() const { return !unsaved_.empty(); }
  // The next batch; empty if nothing has changed. It deletes some of the entries up to `truncatable`.
  std::vector<model::RowWrite> take_rows(raft::Index truncatable);

  // As of the rows taken so far, apart from `hard`, `applied` and `committed`.
  const JournalState& state() const { return state_; }
  // Whether the log has an entry with this index and term.
  bool contains(const raft::Entry& entry) const;

 private:
  raft::Term term_at(raft::Index index) const;
  void append(const raft::Entry& entry);
  void truncate(raft::Index index);

  JournalState state_;
  bool changed_ = true;
  std::deque<raft::Entry> unsaved_;
};

}  // namespace stator::cluster
