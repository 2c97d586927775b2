// The voters of a node, and the ways to the voters of other nodes. Clients' writes: journal_writes.cpp.
#include "actors/regions/journal_service.h"

#include <algorithm>

#include "net/regions/region_messages.h"

namespace stator::actors {
namespace {

// A message that takes longer to reach its voter has been repeated.
constexpr std::chrono::seconds kJournalDeliveryTimeout{1};
constexpr char kDamagedJournalMessage[] = "a message about a table's journal is damaged";
constexpr char kNoSharedJournal[] = "the receiving region shares no such journal with ";

}  // namespace

Job JournalService::job() {
  return {.kind = "journals",
          .interval = std::chrono::milliseconds(cluster::kJournalTickMillis),
          .step = [this](const JobStep& step) { poll(step.started()); }};
}

void JournalService::stop() {
  os::MutexLock lock(mutex_);
  stopped_ = true;
  const auto hosts = std::exchange(hosts_, {});
  lock.unlock();
  for (const auto& [id, host] : hosts) host->close();
}

std::shared_ptr<const JournalService::Journals> JournalService::journals() {
  const bool is_confirmed = services_.node.has_confirmed_state();
  const auto state = services_.node.state();
  const os::MutexLock lock(mutex_);
  if (state && is_confirmed && !older_tables_) {
    auto& older = older_tables_.emplace();
    for (const auto& [name, table] : state->tables) {
      if (table.replication) older.insert(table.id);
    }
  }
  if (!state || state == state_.lock()) return journals_;
  auto journals = std::make_shared<Journals>();
  for (const auto& [name, table] : state->tables) {
    if (!table.strong() || table.replication->phase < model::JournalPhase::kRunning) continue;
    const model::Table* holder = state->find(table.replication->journal);
    const auto partitions = state->partitions_of(table.replication->journal);
    if (holder == nullptr || partitions.empty()) continue;
    journals->by_id[holder->id] = {std::make_shared<const model::Table>(table), holder->name, partitions.front()->id};
    journals->by_global_id.emplace(table.replication->global_id, holder->id);
  }
  state_ = state;
  journals_ = std::move(journals);
  std::erase_if(first_led_terms_, [&by_id = journals_->by_id](const auto& one) { return !by_id.contains(one.first); });
  return journals_;
}

std::shared_ptr<JournalHost> JournalService::host_of(const Journal& journal, const std::shared_ptr<PortSlot>& partition) {
  if (!partition->get()) return nullptr;
  // The state from the disk may lack the removal of a member.
  const bool serves = partition->get()->is_serving() && services_.node.has_confirmed_state();
  const model::TableId id = journal.table->replication->journal;
  os::MutexLock lock(mutex_);
  note_leader(id, *partition->get());
  const auto first_led = first_led_terms_.find(id);
  if (stopped_ || !serves || first_led == first_led_terms_.end()) return nullptr;
  std::shared_ptr<JournalHost>& known = hosts_[id];
  if (known && known->serves(*journal.table, *partition)) return known;
  const bool is_new = older_tables_ && !older_tables_->contains(journal.table->id);
  const auto host =
      std::make_shared<JournalHost>(services_, journal.table, partition, ++last_host_, is_new ? 0 : first_led->second);
  const auto replaced = std::exchange(known, host);
  lock.unlock();
  host->open();
  if (replaced) replaced->close();
  return host;
}

// The term is read last, since one that is too high only makes a voter ask the other regions.
void JournalService::note_leader(model::TableId journal, const PartitionPort& port) {
  if (!port.leads() && port.leader() == 0) return;
  if (const raft::Term term = port.term(); term != 0) first_led_terms_.try_emplace(journal, term);
}

void JournalService::poll(JobTime now) {
  const auto running = journals();
  const RoutesPtr routes = services_.routes();
  os::MutexLock lock(mutex_);
  auto idle = hosts_;
  lock.unlock();
  for (const auto& [id, journal] : running->by_id) {
    const std::shared_ptr<PortSlot>* partition = routes ? routes->ports.get(journal.partition) : nullptr;
    const auto host = partition ? host_of(journal, *partition) : nullptr;
    if (!host) continue;
    idle.erase(id);
    host->poll(journal.table, now);
  }
  for (const auto& [id, host] : idle) {
    host->close();
    const os::MutexLock erasing(mutex_);
    if (const auto found = hosts_.find(id); found != hosts_.end() && found->second == host) hosts_.erase(found);
  }
}

void JournalService::call_voter(const std::shared_ptr<PortSlot>& partition, const PartitionCall& call, net::Done done) {
  const auto& request = static_cast<const api::JournalRequest&>(*call.request);
  const auto running = journals();
  const auto journal = running->by_id.find(request.journal);
  const auto host = journal == running->by_id.end() ? nullptr : host_of(journal->second, partition);
  if (!host) return done(voter_is_elsewhere());
  host->call(request, call.deadline, std::move(done));
}

// Pairing lets a region speak only for the tables that it is a member of.
const JournalService::Journal* JournalService::journal_of(const Journals& running, const cluster::JournalAddress& address,
                                                          const std::string& from, bool relayed) {
  for (auto [at, end] = running.by_global_id.equal_range(address.global_id); at != end; ++at) {
    const Journal& journal = running.by_id.at(at->second);
    const model::RegionMember* member = journal.table->replication->find(from);
    if (member != nullptr && (member->number != address.sender) == relayed) return &journal;
  }
  return nullptr;
}

void JournalService::receive(const std::string& from, const std::string& body, net::Reply reply) {
  const auto address = cluster::decode_journal_address(body);
  if (!address) return reply(model::Failure(std::string(kDamagedJournalMessage)));
  const auto running = journals();
  const Journal* journal = journal_of(*running, *address, from, false);
  if (journal == nullptr) return reply(model::Failure(kNoSharedJournal + from));
  deliver(*journal, body, std::move(reply));
}

// Only an envelope that comes from its own sender is passed on, so none goes round in circles.
void JournalService::relay(const std::string& from, const std::string& body, net::Reply reply) {
  auto relayed = net::decode_relayed_envelope(body);
  const auto address = relayed ? cluster::decode_journal_address(relayed->envelope) : std::nullopt;
  if (!address) return reply(model::Failure(std::string(kDamagedJournalMessage)));
  const auto running = journals();
  if (const Journal* journal = journal_of(*running, *address, from, false)) {
    const model::RegionMember* to = journal->table->replication->find(relayed->member);
    if (to == nullptr || to->number == address->sender) return reply(model::Failure(std::string(kDamagedJournalMessage)));
    services_.transport.call(to->region, net::RegionMessage::kRelay, body, kJournalMessageTimeout,
                             [](const model::Result<net::LinkBody, net::CallError>&) {});
    return reply(std::string());
  }
  const Journal* journal = journal_of(*running, *address, from, true);
  const model::RegionMember* sender = journal != nullptr ? journal->table->replication->find(address->sender) : nullptr;
  if (sender == nullptr || relayed->member != journal->table->replication->self)
    return reply(model::Failure(kNoSharedJournal + from));
  if (!may_relay_for(services_.transport.reach(), sender->region))
    return reply(model::Failure("the receiving region does not talk to " + sender->region));
  deliver(*journal, std::move(relayed->envelope), std::move(reply));
}

void JournalService::deliver(const Journal& journal, std::string envelope, net::Reply reply) {
  const size_t bytes = envelope.size();
  const size_t before = received_bytes_.fetch_add(bytes);
  constexpr size_t kSmallEnvelopeBytes = 4096;  // heartbeats and votes must not wait for another journal's entries
  const bool has_room = bytes <= kSmallEnvelopeBytes || services_.memory->admits(before, bytes);
  if (before >= kJournalAssuredBytes && (before + bytes > kJournalReceivedBytesMax || !has_room)) {
    received_bytes_ -= bytes;
    return reply(model::Failure(std::string("too many messages wait for a journal's voter")));
  }
  auto request =
      api::new_journal_request(api::JournalRequest::Kind::kEnvelope, journal.name, journal.table->replication->journal);
  request->bytes = std::move(envelope);
  services_.memory->change(0, bytes);
  route_journal_request(
      services_.node, std::move(request), services_.node.new_call(JobClock::now() + kJournalDeliveryTimeout),
      [self = shared_from_this(), bytes, reply = std::move(reply)](const api::Result<api::Answer>& result) mutable {
        self->received_bytes_ -= bytes;
        self->services_.memory->change(bytes, 0);
        if (!result.ok()) return reply(model::Failure(result.error().message));
        reply(std::string());
      });
}

// Every error is a 503, and says nothing about the fate of a proposal.
void JournalService::ask_voter(std::shared_ptr<api::JournalRequest> request, JournalHost::Time deadline, Replied then) {
  if (stopped_) return then(api::service_unavailable("The node is stopping", 50));
  const auto running = journals();
  const auto journal = running->by_id.find(request->journal);
  if (journal == running->by_id.end()) return then(api::consistency_is_changing());
  request->table_name = journal->second.name;
  route_journal_request(services_.node, std::move(request), services_.node.new_call(deadline),
                        [then = std::move(then)](api::Result<api::Answer> result) mutable {
                          if (!result.ok() && !api::is_retriable(result.error())) return then(api::consistency_is_changing());
                          if (!result.ok()) return then(api::service_unavailable(std::move(result.error().message), 100));
                          const auto* bytes = std::get_if<api::StaticAnswer>(&*result);
                          const auto reply = bytes ? cluster::decode_journal_reply(bytes->json) : std::nullopt;
                          if (!reply) return then(api::service_unavailable("The answer of the table's journal is damaged", 100));
                          then(*reply);
                        });
}

void JournalService::sync(const model::Table& table, JournalHost::Time deadline, Synced then) {
  ask_voter(api::new_journal_request(api::JournalRequest::Kind::kSync, {}, table.replication->journal), deadline,
            [leaving = table.replication->leaving(), then = std::move(then)](api::Result<cluster::JournalReply> reply) mutable {
              if (!reply.ok()) return then(api::Failure(std::move(reply).error()));
              if (reply->verdict == cluster::JournalReply::Verdict::kApplied) return then(reply->index);
              then(leaving ? api::resource_not_found() : api::consistency_is_changing());
            });
}

void JournalService::collect(monitoring::Scrape& out) const {
  os::MutexLock lock(mutex_);
  const auto hosts = hosts_;
  lock.unlock();
  auto& entries = out.gauges(
      "stator_journal_entries",
      "Entries of a strongly consistent table's journal that this region keeps until all have applied them.", {"table"});
  auto& leads =
      out.gauges("stator_journal_leader", "Whether this region leads a strongly consistent table's journal.", {"table"});
  for (const auto& [id, host] : hosts) {
    const auto figures = host->figures();
    if (!figures) continue;
    entries.add({figures->table}, static_cast<double>(figures->entries));
    leads.add({figures->table}, figures->leads ? 1 : 0);
  }
  out.counters("stator_journal_conflicts_total",
               "Attempts to write to a strongly consistent table that lost against a write of another region.", {})
      .add({}, static_cast<double>(conflicts_));
}

}  // namespace stator::actors
