// The rows of a journal's voter.
#include "cluster/regions/journal_log.h"

#include <algorithm>
#include <utility>

#include "cluster/log/body_codec.h"
#include "cluster/log/operation_size.h"
#include "model/byte_order.h"
#include "schemas/journal.capnp.h"

namespace stator::cluster {
namespace {

// Of a batch. With one entry of the greatest size beyond kWriteBodyBytes, it still fits into an entry of the partition's log.
constexpr size_t kJournalSaveEntries = 1024;
constexpr size_t kJournalSaveDeletions = 2048;

std::string encode_journal_state(const JournalState& state) {
  capnp::MallocMessageBuilder message(words_for(state.terms.size() * sizeof(raft::TermStart)));
  auto out = message.initRoot<schemas::JournalState>();
  out.setInstance(state.instance);
  out.setTerm(state.hard.term);
  out.setVote(state.hard.vote.value);
  out.setTruncated(state.truncated);
  out.setTruncatedTerm(state.truncated_term);
  out.setLast(state.last);
  auto terms = out.initTerms(static_cast<uint>(state.terms.size()));
  for (uint i = 0; i < terms.size(); ++i) {
    terms[i].setFirst(state.terms[i].first);
    terms[i].setTerm(state.terms[i].term);
  }
  out.setApplied(state.applied.index);
  out.setStamp(state.applied.stamp.micros);
  out.setEnded(state.applied.ended);
  out.setHistory(state.applied.history);
  out.setCommitted(state.committed);
  out.setRejoinedIn(state.rejoined_in);
  return flatten(message);
}

std::string encode_journal_log_row(const raft::Entry& entry) {
  const std::string_view data = entry.data ? std::string_view(*entry.data) : std::string_view();
  capnp::MallocMessageBuilder message(words_for(data.size()));
  auto out = message.initRoot<schemas::JournalLogRow>();
  out.setTerm(entry.term);
  out.setEntry(data_of(data));
  return flatten(message);
}

// What raft::InitialState requires.
bool is_whole_journal(const JournalState& state) {
  if (state.applied.index < state.truncated || state.committed > state.last) return false;
  if (state.terms.empty()) return state.last == state.truncated && state.truncated_term <= state.hard.term;
  const auto out_of_order = [](const auto& a, const auto& b) { return a.first >= b.first || a.term >= b.term; };
  return state.terms.front().first == state.truncated + 1 && state.terms.front().term >= state.truncated_term &&
         state.terms.back().first <= state.last && state.terms.back().term <= state.hard.term &&
         std::ranges::adjacent_find(state.terms, out_of_order) == state.terms.end();
}

}  // namespace

std::string journal_row_key(raft::Index index) {
  std::string key;
  model::append_big_endian(key, index);
  return key;
}

std::optional<JournalState> decode_journal_state(std::string_view value) {
  auto decoded = decode_body<JournalState>(value, false, [](BodyReader& reader) -> model::Result<JournalState, bool> {
    const auto in = reader.root<schemas::JournalState>();
    JournalState state;
    state.instance = in.getInstance();
    state.hard = {in.getTerm(), raft::ReplicaId(in.getVote())};
    state.truncated = in.getTruncated();
    state.truncated_term = in.getTruncatedTerm();
    state.last = in.getLast();
    for (const auto start : in.getTerms()) state.terms.push_back({start.getFirst(), start.getTerm()});
    state.applied = {in.getApplied(), model::Stamp{in.getStamp()}, in.getEnded(), in.getHistory()};
    state.committed = std::max(in.getCommitted(), in.getApplied());
    state.rejoined_in = in.getRejoinedIn();
    return state;
  });
  if (!decoded.ok() || !is_whole_journal(*decoded)) return std::nullopt;
  return std::move(*decoded);
}

std::optional<raft::Entry> decode_journal_log_row(raft::Index index, std::string_view value) {
  auto decoded = decode_body<raft::Entry>(value, false, [&](BodyReader& reader) -> model::Result<raft::Entry, bool> {
    const auto in = reader.root<schemas::JournalLogRow>();
    auto data = std::make_shared<const std::string>(view_of(in.getEntry()));
    const raft::EntryKind kind = data->empty() ? raft::EntryKind::kNoop : raft::EntryKind::kNormal;
    return raft::Entry{index, in.getTerm(), kind, std::move(data)};
  });
  if (!decoded.ok()) return std::nullopt;
  return std::move(*decoded);
}

JournalLog::JournalLog(JournalState stored) : state_(std::move(stored)) { ++state_.instance; }

void JournalLog::add(const std::optional<raft::HardState>& hard, std::vector<raft::Entry> entries) {
  STATOR_ASSERT(unsaved_.empty(), "one Ready is saved at a time");
  if (hard) state_.hard = *hard;
  changed_ |= hard.has_value();
  unsaved_.assign(std::make_move_iterator(entries.begin()), std::make_move_iterator(entries.end()));
}

void JournalLog::set_applied(const JournalProgress& applied) {
  state_.applied = applied;
  changed_ = true;
}

void JournalLog::set_committed(raft::Index index) {
  if (index <= state_.committed) return;
  STATOR_ASSERT(index <= state_.last, "Raft hands out only entries that are saved");
  state_.committed = index;
  changed_ = true;
}

void JournalLog::set_rejoined_in(raft::Term term) {
  state_.rejoined_in = term;
  changed_ = true;
}

std::vector<model::RowWrite> JournalLog::take_rows(raft::Index truncatable) {
  std::vector<model::RowWrite> rows;
  for (size_t bytes = 0; !unsaved_.empty() && bytes < kWriteBodyBytes && rows.size() < kJournalSaveEntries;
       unsaved_.pop_front()) {
    append(unsaved_.front());
    rows.push_back({model::RowKind::kJournal, journal_row_key(state_.last), encode_journal_log_row(unsaved_.front())});
    bytes += rows.back().value->size();
  }
  const raft::Index end = std::min({truncatable, state_.applied.index, state_.truncated + kJournalSaveDeletions});
  for (raft::Index index = state_.truncated + 1; index <= end; ++index)
    rows.push_back({model::RowKind::kJournal, journal_row_key(index), std::nullopt});
  if (end > state_.truncated) truncate(end);
  if (std::exchange(changed_, false) || !rows.empty())
    rows.push_back({model::RowKind::kJournal, journal_row_key(0), encode_journal_state(state_)});
  return rows;
}

bool JournalLog::contains(const raft::Entry& entry) const {
  return entry.index > state_.truncated && entry.index <= state_.last && term_at(entry.index) == entry.term;
}

raft::Term JournalLog::term_at(raft::Index index) const {
  return std::prev(std::ranges::upper_bound(state_.terms, index, {}, &raft::TermStart::first))->term;
}

// Replaces everything from the entry's index on.
void JournalLog::append(const raft::Entry& entry) {
  STATOR_ASSERT(entry.index > state_.applied.index, "applied entries are never replaced");
  STATOR_ASSERT(entry.index <= state_.last + 1, "the log has no gaps");
  while (!state_.terms.empty() && state_.terms.back().first >= entry.index) state_.terms.pop_back();
  if (state_.terms.empty() || state_.terms.back().term != entry.term) state_.terms.push_back({entry.index, entry.term});
  state_.last = entry.index;
}

void JournalLog::truncate(raft::Index index) {
  state_.truncated_term = term_at(index);
  state_.truncated = index;
  if (index == state_.last) return state_.terms.clear();
  const raft::TermStart first{index + 1, term_at(index + 1)};
  std::erase_if(state_.terms, [&](const raft::TermStart& start) { return start.first <= first.first; });
  state_.terms.insert(state_.terms.begin(), first);
}

}  // namespace stator::cluster
