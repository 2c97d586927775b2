// The voter's part in Raft: saves, messages and the leader's checks. Calls and applying: journal_voter_calls.cpp.
#include "cluster/regions/journal_voter.h"

#include <algorithm>

#include "cluster/wire/raft_messages.h"
#include "model/assert.h"

namespace stator::cluster {
namespace {

// A voter receives nothing from its leader while an envelope is on its way. So even at 1 Mbit/s, one must take less than an
// election timeout, unless a single entry is larger.
constexpr size_t kJournalAppendBytes = 128 * 1024;
constexpr size_t kJournalEnvelopeBytes = 64 * 1024;  // it is closed once it has this much
constexpr uint64_t kJournalProbeTicks = 5;

raft::ReplicaId voter_of_member(uint16_t member) { return raft::ReplicaId(uint64_t{member} + 1); }
uint16_t member_of_voter(raft::ReplicaId voter) { return static_cast<uint16_t>(voter.value - 1); }

std::vector<uint16_t> journal_members(const model::Replication& replication) {
  std::vector<uint16_t> numbers;
  for (const model::RegionMember& member : replication.members) numbers.push_back(member.number);
  return numbers;
}

bool is_first_replica(const model::Replication& replication) {
  const auto first = std::ranges::find(replication.members, false, &model::RegionMember::witness);
  return first != replication.members.end() && first->number == replication.self;
}

// An election timeout covers several round trips between continents, each with a commit in both regions.
raft::Node journal_raft(const model::Replication& replication, const JournalState& stored, uint64_t seed) {
  raft::Config config;
  config.self = voter_of_member(replication.self);
  config.seed = seed;
  config.election_ticks_min = 15;
  config.election_ticks_max = 30;
  config.heartbeat_ticks = 2;
  config.append_bytes_max = kJournalAppendBytes;
  config.inflight_bytes_max = 8 * 1024 * 1024;
  config.cached_log_bytes_max = 4 * 1024 * 1024;
  config.applying_bytes_max = size_t{2} << 20U;  // all journals of a node may catch up at once
  raft::InitialState initial;
  initial.hard_state = stored.hard;
  initial.compacted_index = stored.truncated;
  initial.compacted_term = stored.truncated_term;
  initial.last_index = stored.last;
  initial.terms = stored.terms;
  initial.applied = stored.applied.index;
  for (const model::RegionMember& member : replication.members)
    initial.membership.voters.push_back(voter_of_member(member.number));
  return raft::Node(std::move(config), std::move(initial));
}

}  // namespace

JournalVoter::JournalVoter(const model::Replication& replication, JournalState stored, uint64_t seed, const JournalStart& start)
    : address_{replication.global_id, replication.journal_base, replication.self},
      members_(journal_members(replication)),
      witness_(replication.witness()),
      campaigns_first_(is_first_replica(replication)),
      partition_term_(start.term),
      log_(std::move(stored)),
      node_(journal_raft(replication, log_.state(), seed)),
      commit_saved_(log_.state().committed),
      applied_by_all_(log_.state().truncated),
      has_lost_entries_(replication.filling),
      applied_keys_(applied().index),
      history_(applied().index, applied().history) {
  node_.set_reluctant(witness_);  // a leader with clients saves them a round trip
  // A leader of 0.2.0 saves no such term, but this process has followed one if it has seen an earlier term than its own.
  const bool follows_earlier_release = log_.state().rejoined_in == 0 && start.first_led_term < start.term;
  if (log_.state().rejoined_in >= start.first_led_term || follows_earlier_release) {
    log_.set_rejoined_in(partition_term_);
    return;
  }
  std::set<uint16_t> others(members_.begin(), members_.end());
  others.erase(address_.sender);
  rejoin_.emplace(std::move(others), start.probe);
}

std::optional<uint16_t> JournalVoter::leader() const {
  return node_.leader() ? std::optional(member_of_voter(node_.leader())) : std::nullopt;
}

void JournalVoter::tick() {
  ++ticks_;
  calls_due_ = true;
  if (is_waiting()) {
    if (ticks_ % kJournalProbeTicks != 1 || has_lost_entries_) return;
    for (const uint16_t member : awaited()) send_probe(member);
    return;
  }
  node_.tick();
  if (campaigns_first_ && node_.term() == 0) node_.campaign();
  if (disk_full_) hand_over();
}

void JournalVoter::hand_over() {
  if (node_.role() == raft::Role::kLeader && !node_.transferring_to())
    (void)node_.transfer_leadership(voter_of_member(members_[++handovers_ % members_.size()]));  // the caller tries again
}

void JournalVoter::set_disk_full(bool full) {
  if (std::exchange(disk_full_, full) != full) node_.set_reluctant(witness_ || full);
}

raft::Violation JournalVoter::receive(JournalEnvelope envelope) {
  raft::Violation violation = raft::Violation::kNone;
  const uint16_t sender = envelope.address.sender;
  if (envelope.address.global_id != address_.global_id || envelope.address.base != address_.base) return violation;
  if (has_lost_entries_ || diverged_ || sender == address_.sender || std::ranges::find(members_, sender) == members_.end())
    return violation;
  applied_by_[sender] = std::max(applied_by_[sender], envelope.applied);
  applied_by_all_ = std::max(applied_by_all_, envelope.applied_by_all);
  exchange_positions(envelope);
  for (raft::Message& message : envelope.raft) {
    diverged_ |= contradicts_log(message);
    if (diverged_ || !accepts(message, sender)) continue;
    if (const raft::Violation found = node_.step(std::move(message)); found != raft::Violation::kNone) violation = found;
  }
  if (leader() == sender) diverged_ |= !history_.compare(envelope.applied, envelope.history);
  if (diverged_ || is_waiting()) return violation;
  for (const JournalEnvelope::Proposal& proposal : envelope.proposals) {
    if (const auto head = decode_journal_entry_head(proposal.entry)) lead_proposal(head->key, proposal.entry, proposal.read_at);
  }
  for (const JournalContext& context : envelope.index_requests) lead_read(sender, context);
  for (const JournalEnvelope::ReadIndex& read : envelope.indexes) index_known(read);
  return violation;
}

// A journal has neither snapshots nor entries that change its members.
bool JournalVoter::accepts(const raft::Message& message, uint16_t sender) const {
  if (message.from != voter_of_member(sender) || std::holds_alternative<raft::SnapshotChunk>(message.body)) return false;
  if (rejoin_ && (is_waiting() || !rejoin_->allows(message, position()))) return false;
  const auto* append = std::get_if<raft::Append>(&message.body);
  if (append == nullptr) return true;
  return std::ranges::all_of(append->entries, [this](const raft::Entry& entry) {
    return !disk_full_ && entry.kind == (entry.data->empty() ? raft::EntryKind::kNoop : raft::EntryKind::kNormal);
  });
}

// Raft takes it for granted that a leader has every committed entry, and does not compare them.
bool JournalVoter::contradicts_log(const raft::Message& message) const {
  if (message.term < node_.term()) return false;
  // A heartbeat commits only what its receiver has acknowledged.
  if (const auto* heartbeat = std::get_if<raft::Heartbeat>(&message.body)) return heartbeat->commit > node_.last_index();
  const auto* append = std::get_if<raft::Append>(&message.body);
  if (append == nullptr) return false;
  const auto differs = [this](const raft::Entry& entry) {
    const JournalState& stored = log_.state();
    if (entry.index == stored.truncated) return entry.term != stored.truncated_term;
    return entry.index > stored.truncated && entry.index <= stored.committed && !log_.contains(entry);
  };
  return differs({append->prev_index, append->prev_term, raft::EntryKind::kNoop, nullptr}) ||
         std::ranges::any_of(append->entries, differs);
}

// --- after a start of the region

JournalPosition JournalVoter::position() const {
  const JournalState& stored = log_.state();
  return {0, node_.term(), stored.terms.empty() ? stored.truncated_term : stored.terms.back().term, stored.last};
}

// A voter of an earlier release ignores the probe, but it responds to a pre-vote. None is ever granted for term 0.
void JournalVoter::send_probe(uint16_t member) {
  envelope_for(member, 0).probe = rejoin_->probe();
  send({voter_of_member(address_.sender), voter_of_member(member), 0, raft::PreVoteRequest{}});
}

void JournalVoter::exchange_positions(const JournalEnvelope& envelope) {
  const uint16_t sender = envelope.address.sender;
  if (envelope.probe != 0) {
    JournalPosition own = position();
    own.probe = envelope.probe;
    envelope_for(sender, sizeof own).position = own;
  }
  if (!is_waiting()) return;
  if (!envelope.answers_probes) return take_position(sender, {});
  if (envelope.position && envelope.position->probe == rejoin_->probe()) return take_position(sender, *envelope.position);
  // It has just started too, and may have missed this voter's probe.
  if (envelope.probe != 0 && rejoin_->awaited().contains(sender) && !envelope.position) send_probe(sender);
}

void JournalVoter::excuse(uint16_t member) {
  if (is_waiting()) take_position(member, {});
}

void JournalVoter::take_position(uint16_t member, const JournalPosition& position) {
  rejoin_->responded(member, position);
  if (rejoin_->term() <= node_.term()) return;
  // Any message of a later term makes Raft adopt that term, and so refuse the leaders of earlier ones.
  (void)node_.step({voter_of_member(member), voter_of_member(address_.sender), rejoin_->term(), raft::HeartbeatResponse{}});
}

// --- the leader

// A refusal is not reported. It would prove nothing, since another copy of the proposal may have been accepted.
void JournalVoter::lead_proposal(const std::string& key, const std::string& entry, raft::Index read_at) {
  if (node_.role() != raft::Role::kLeader || disk_full_) return;
  // The keys of earlier terms are not known. Their proposers repeat them once they have applied this term's first entry.
  if (std::exchange(led_term_, node_.term()) != node_.term()) proposed_keys_ = JournalKeys(node_.last_index());
  if (read_at > node_.last_index() || !proposed_keys_.is_unchanged_since(key, read_at)) return;
  if (const auto index = node_.propose(entry); index.ok()) proposed_keys_.add(key, *index);
}

void JournalVoter::lead_read(uint16_t member, JournalContext context) {
  if (node_.read_index(++last_read_).ok()) reads_.emplace(last_read_, std::pair(member, context));
}

void JournalVoter::read_confirmed(const raft::ReadState& read) {
  const auto asked = reads_.extract(read.context);
  STATOR_ASSERT(!asked.empty(), "a read is confirmed once");
  const auto& [member, context] = asked.mapped();
  if (member == address_.sender) return index_known({context, read.index});
  envelope_for(member, sizeof(JournalEnvelope::ReadIndex)).indexes.push_back({context, read.index});
}

// --- saving and sending

JournalOutputs JournalVoter::take_outputs() {
  for (bool more = true; more;) {
    begin_writes();
    if (saving_) break;
    if (log_.has_unsaved_entries()) {
      begin_save();
      break;
    }
    if (diverged_) {
      if (!has_lost_entries_) begin_save();
      break;
    }
    ask_leader();
    more = take_ready();
    if (persist_id_ == 0 && outbox_.empty() && commit_saved_ == log_.state().committed) continue;
    held_ = std::exchange(outbox_, {});
    begin_save();
  }
  return std::exchange(out_, {});
}

// False if Raft has nothing to do.
bool JournalVoter::take_ready() {
  raft::Ready ready = node_.take_ready();
  if (ready.empty()) return false;
  if (ready.soft_state) {
    repeat_calls();
    check_leader();
  }
  persist_id_ = ready.persist_id;
  log_.add(ready.hard_state, std::move(ready.entries));
  for (raft::Message& message : ready.messages) send(std::move(message));
  for (raft::Message& message : ready.messages_after_sync) send(std::move(message));
  if (!ready.committed.empty()) log_.set_committed(ready.committed.back().index);
  for (raft::Entry& entry : ready.committed) committed_.push_back(std::move(entry));
  for (const raft::ReadState& read : ready.read_states) read_confirmed(read);
  for (const uint64_t read : ready.dropped_reads) reads_.erase(read);
  out_.log_reads.insert(out_.log_reads.end(), ready.log_reads.begin(), ready.log_reads.end());
  for (const raft::SnapshotRequest& request : ready.snapshot_requests) node_.snapshot_failed(request.to, request.stream);
  return true;
}

void JournalVoter::send(raft::Message message) {
  const size_t bytes = approximate_bytes({{}, 0, message});
  JournalEnvelope& envelope = envelope_for(member_of_voter(message.to), bytes);
  envelope.raft.push_back(std::move(message));
}

JournalEnvelope& JournalVoter::envelope_for(uint16_t member, size_t bytes) {
  std::vector<Outgoing>& envelopes = outbox_[member];
  if (envelopes.empty() || envelopes.back().bytes >= kJournalEnvelopeBytes) envelopes.emplace_back();
  envelopes.back().bytes += bytes;
  return envelopes.back().envelope;
}

void JournalVoter::begin_save() {
  saving_ = true;
  applied_being_saved_ = applied().index;
  history_being_saved_ = applied().history;
  if (rejoin_ && rejoin_->is_complete(position())) {
    rejoin_.reset();
    log_.set_rejoined_in(partition_term_);
  }
  // A voter may have applied entries whose acknowledgements were lost. Raft sends those again, and a journal has no snapshot to
  // send in their place.
  raft::Index truncatable = applied_by_all();
  for (const raft::PeerStatus& peer : node_.status().peers) truncatable = std::min(truncatable, peer.match);
  out_.save = log_.take_rows(truncatable);
  behind_all_ = diverged_ || applied_by_all_ > log_.state().last;
  node_.compact(log_.state().truncated);
  proposed_keys_.forget_through(log_.state().truncated);
}

void JournalVoter::saved() {
  STATOR_ASSERT(saving_, "a save was asked for");
  saving_ = false;
  commit_saved_ = log_.state().committed;
  has_lost_entries_ |= behind_all_;
  if (has_lost_entries_) held_.clear();
  applied_by_[address_.sender] = applied_being_saved_;
  if (log_.has_unsaved_entries()) return;
  if (persist_id_ != 0) node_.persisted(std::exchange(persist_id_, 0));
  for (auto& [member, envelopes] : std::exchange(held_, {})) {
    for (Outgoing& outgoing : envelopes) {
      outgoing.envelope.address = address_;
      outgoing.envelope.applied = applied_being_saved_;
      outgoing.envelope.history = history_being_saved_;
      outgoing.envelope.applied_by_all = applied_by_all();
      out_.messages.emplace_back(member, encode_journal_envelope(outgoing.envelope));
    }
  }
}

raft::Index JournalVoter::applied_by_all() {
  raft::Index lowest = UINT64_MAX;
  for (const uint16_t member : members_) lowest = std::min(lowest, applied_by_[member]);
  applied_by_all_ = std::max(applied_by_all_, lowest);
  return applied_by_all_;
}

// The rows may have been replaced since they were asked for.
void JournalVoter::log_loaded(uint64_t id, std::vector<raft::Entry> entries) {
  entries.erase(std::ranges::find_if_not(entries, [this](const raft::Entry& entry) { return log_.contains(entry); }),
                entries.end());
  node_.log_loaded(id, std::move(entries));
}

}  // namespace stator::cluster
