// The region's reads and proposals, and the applying of entries that answers them.
#include <algorithm>
#include <set>

#include "cluster/regions/journal_voter.h"
#include "model/assert.h"
#include "model/backoff.h"

namespace stator::cluster {
namespace {

constexpr uint64_t kJournalRepeatTicks = 5;
constexpr model::Backoff<uint64_t> kJournalProposalBackoff(kJournalRepeatTicks, 4 * kJournalRepeatTicks);
constexpr size_t kJournalApplyEntries = 256;
constexpr JournalToken kFinalEntryToken = 0;
constexpr JournalToken kLeaderCheckToken = 0;

}  // namespace

void JournalVoter::sync(JournalToken token) {
  if (applied().ended) return out_.replies.push_back({token, {JournalReply::Verdict::kEnded}});
  syncs_[token] = {last_context_ + 1, std::nullopt, log_.state().committed};
  index_due_ = 0;
  calls_due_ = true;
}

void JournalVoter::propose(JournalToken token, std::string entry, raft::Index read_at) {
  if (applied().ended) return out_.replies.push_back({token, {JournalReply::Verdict::kEnded}});
  auto head = decode_journal_entry_head(entry);
  // The call may be a repetition, so the entry that has changed the item may be this one.
  if (!head || !applied_keys_.is_unchanged_since(head->key, read_at))
    return out_.replies.push_back({token, {JournalReply::Verdict::kUnknown}});
  proposals_by_key_.emplace(head->key, token);
  proposals_[token] = {std::move(*head), std::move(entry), read_at, 0, 0};
  calls_due_ = true;
}

void JournalVoter::cancel(JournalToken token) {
  syncs_.erase(token);
  const auto proposal = proposals_.extract(token);
  if (proposal.empty()) return;
  const auto [first, last] = proposals_by_key_.equal_range(proposal.mapped().head.key);
  proposals_by_key_.erase(std::find_if(first, last, [&](const auto& one) { return one.second == token; }));
}

void JournalVoter::dissolve() {
  if (applied().ended || proposals_.contains(kFinalEntryToken)) return;
  JournalEntry entry;
  entry.origin = address_.sender;
  propose(kFinalEntryToken, encode_journal_entry(entry), applied().index);
}

// --- asking the leader

void JournalVoter::ask_leader() {
  const std::optional<uint16_t> to = leader();
  if (!to || !std::exchange(calls_due_, false)) return;
  const bool leads = *to == address_.sender;
  if (index_due_ <= ticks_ && std::ranges::any_of(syncs_, [](const auto& one) { return !one.second.index; })) {
    index_due_ = ticks_ + kJournalRepeatTicks;
    const JournalContext context{log_.state().instance, ++last_context_};
    leads ? lead_read(*to, context) : envelope_for(*to, sizeof context).index_requests.push_back(context);
  }
  for (auto& [token, proposal] : proposals_) {
    if (proposal.due > ticks_) continue;
    // Copies of large items must not crowd out heartbeats on a slow link.
    proposal.due = ticks_ + kJournalProposalBackoff.after(proposal.sent++);
    // No applied entry has its key, or it would have been settled. The leader may not remember the earlier index.
    proposal.read_at = std::max(proposal.read_at, applied().index);
    if (leads) {
      lead_proposal(proposal.head.key, proposal.entry, proposal.read_at);
    } else {
      envelope_for(*to, proposal.entry.size()).proposals.push_back({proposal.entry, proposal.read_at});
    }
  }
}

void JournalVoter::repeat_calls() {
  index_due_ = 0;
  for (auto& [token, proposal] : proposals_) proposal.due = proposal.sent = 0;
  calls_due_ = true;
}

// If a forgotten term is used again, the leader's log may be a prefix of this one. No entry then differs until the next write,
// but the leader's ReadIndex is too low.
void JournalVoter::check_leader() {
  if (!applied().ended) sync(kLeaderCheckToken);
}

// It serves the calls that came before it was requested.
void JournalVoter::index_known(const JournalEnvelope::ReadIndex& read) {
  if (read.context.instance != log_.state().instance) return;
  for (auto& [token, sync] : syncs_) {
    if (sync.index || sync.context > read.context.number) continue;
    sync.index = read.index;
    diverged_ |= read.index < sync.committed;
  }
  settle_syncs();
}

// --- applying

// An item occurs once in a batch, so it goes through all its versions in order, and streams show each of them.
//
// An entry waits until its commit is saved. After a crash the voter therefore knows which writes its table may have. That also
// stops a replaced instance, which may win its successor's election with the votes and acknowledgements that were meant for that.
void JournalVoter::begin_writes() {
  const auto has_next = [this] { return !committed_.empty() && committed_.front().index <= commit_saved_; };
  while (applying_.empty() && has_next() && unreadable_ == 0 && !diverged_) {
    std::set<std::string> keys;
    bool ended = applied().ended;
    applying_stamp_ = std::max(applied().stamp, address_.base);
    for (; has_next() && applying_.size() < kJournalApplyEntries; committed_.pop_front()) {
      const raft::Entry& entry = committed_.front();
      if (entry.kind != raft::EntryKind::kNormal || ended) {
        applying_.push_back({entry.index, std::nullopt, entry.term});
        continue;
      }
      auto head = decode_journal_entry_head(*entry.data);
      if (!head) unreadable_ = entry.index;
      if (!head || !keys.insert(head->key).second) break;
      ended = head->key.empty();
      // The same in every region. Only the order matters; the time lets tombstones be swept as in other tables.
      applying_stamp_ = std::max(model::Stamp{applying_stamp_.micros + 1}, head->time);
      const bool own = head->origin == address_.sender;
      if (!ended && !witness_ && (own || !head->refused))
        out_.writes.push_back({head->key, own ? std::optional(head->request_id) : std::nullopt, applying_stamp_, entry.data});
      applying_.push_back({entry.index, std::move(head), entry.term});
    }
    if (out_.writes.empty() && !applying_.empty()) writes_applied();
  }
}

void JournalVoter::writes_applied() {
  STATOR_ASSERT(!applying_.empty(), "writes were handed out");
  JournalProgress progress{applying_.back().index, applying_stamp_, applied().ended};
  for (const Committed& entry : std::exchange(applying_, {})) {
    diverged_ |= !history_.add(entry.term, entry.head ? entry.head->attempt : RequestId{});
    if (!entry.head) {
      repeat_calls();  // a new leader accepts proposals from its first entry on
    } else if (entry.head->key.empty()) {
      progress.ended = true;
    } else {
      applied_keys_.add(entry.head->key, entry.index);
      settle_proposals(*entry.head, entry.index);
    }
  }
  progress.history = history_.checksum();
  log_.set_applied(progress);
  node_.applied(progress.index);
  progress.ended ? end_calls() : settle_syncs();
}

// The leader accepts a proposal only as its item's first entry after `read_at`. So that entry decides it.
void JournalVoter::settle_proposals(const JournalEntryHead& head, raft::Index index) {
  using Verdict = JournalReply::Verdict;
  for (auto [at, end] = proposals_by_key_.equal_range(head.key); at != end;) {
    const auto found = proposals_.find(at->second);
    const Proposal& proposal = found->second;
    if (index <= proposal.read_at) {  // an earlier instance had applied it already
      ++at;
      continue;
    }
    const Verdict of_own_region = head.attempt == proposal.head.attempt ? Verdict::kApplied : Verdict::kUnknown;
    out_.replies.push_back({at->second, {head.origin == address_.sender ? of_own_region : Verdict::kConflict, index}});
    proposals_.erase(found);
    at = proposals_by_key_.erase(at);
  }
}

void JournalVoter::settle_syncs() {
  if (diverged_) return;
  std::erase_if(syncs_, [this](const auto& one) {
    const auto& [token, sync] = one;
    if (!sync.index || *sync.index > applied().index) return false;
    if (token != kLeaderCheckToken) out_.replies.push_back({token, {JournalReply::Verdict::kApplied, applied().index}});
    return true;
  });
}

void JournalVoter::end_calls() {
  proposals_.erase(kFinalEntryToken);
  proposals_by_key_.clear();
  syncs_.erase(kLeaderCheckToken);
  for (const auto& [token, sync] : std::exchange(syncs_, {})) out_.replies.push_back({token, {JournalReply::Verdict::kEnded}});
  for (const auto& [token, proposal] : std::exchange(proposals_, {}))
    out_.replies.push_back({token, {JournalReply::Verdict::kEnded}});
}

}  // namespace stator::cluster
