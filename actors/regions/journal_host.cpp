// A voter's saves, messages and writes, carried to the partitions and the other regions.
#include "actors/regions/journal_host.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <utility>

#include "api/regions/definition.h"
#include "api/regions/definition_step.h"
#include "cluster/replica/disk_room.h"
#include "model/checksum.h"
#include "monitoring/log_limiter.h"
#include "net/regions/region_messages.h"
#include "os/random.h"

namespace stator::actors {
namespace {

using JournalKind = api::JournalRequest::Kind;

constexpr std::chrono::milliseconds kJournalTick{cluster::kJournalTickMillis};
constexpr std::chrono::seconds kJournalRowTimeout{5};
constexpr std::chrono::seconds kJournalFloorInterval{5};
constexpr std::chrono::milliseconds kJournalEndInterval{500};
constexpr std::chrono::seconds kJournalWarningInterval{60};
constexpr std::chrono::seconds kJournalRejoinWarning{10};
// A call ends so long before its deadline, so that its client learns the cause.
constexpr std::chrono::milliseconds kJournalAnswerTime{300};
// A proposal is in its request, in the voter, and in a message or a save.
constexpr uint64_t kCopiesOfProposal = 3;

constexpr char kNoJournalMajority[] = "This region cannot reach a majority of the table's regions, or is catching up";

JournalHost::Time journal_now() { return std::chrono::steady_clock::now(); }

std::string rejoin_message(const model::Table& table, const std::string& regions) {
  return "This region has started, and waits for " + regions + " to confirm that it has lost no writes of table " +
         std::string(model::client_name(table)) + ". If a region is lost for good, use `stator region remove REGION --force`";
}

}  // namespace

void route_journal_request(NodeContext& node, std::shared_ptr<api::JournalRequest> request, net::CallContext context,
                           net::Done done) {
  if (node.dispatcher().forwards()) context.body = std::make_shared<const std::string>();  // its codec encodes it
  node.dispatcher().execute(std::move(request), std::move(context), std::move(done));
}

bool may_relay_for(const std::vector<net::RegionReach>& reach, const std::string& region) {
  const auto way = std::ranges::find(reach, region, &net::RegionReach::region);
  return way != reach.end() && !way->refused;
}

JournalHost::JournalHost(JournalServices services, std::shared_ptr<const model::Table> table, std::shared_ptr<PortSlot> partition,
                         uint64_t number, raft::Term first_led_term)
    : services_(std::move(services)),
      table_(std::move(table)),
      partition_(std::move(partition)),
      lead_term_(partition_->get()->lead_term()),
      first_led_term_(first_led_term),
      number_(number) {}

// --- opening and closing

// Deleting a row that never exists makes a log entry. Once that is applied, so are the saves of all earlier instances.
void JournalHost::open() {
  write_rows(JournalKind::kOpen, {{model::RowKind::kJournal, cluster::journal_row_key(UINT64_MAX), std::nullopt}}, [this] {
    if (!services_.readers.try_submit([self = shared_from_this()] { self->load(); })) close();
  });
}

void JournalHost::load() {
  const PartitionPort& port = *partition_->get();
  const model::SpaceId space = port.space();
  const auto row = services_.items.get(space, model::RowKind::kJournal, cluster::journal_row_key(0));
  if (!row.ok() || !services_.items.is_live(port.partition(), space)) return close();
  if (!*row) return start({});
  auto stored = cluster::decode_journal_state(**row);
  if (stored) return start(std::move(*stored));
  services_.items.tell_damage("the state of the journal of table " + table_->name);
  close();
}

void JournalHost::start(cluster::JournalState stored) {
  const model::Replication& replication = *table_->replication;
  const uint64_t seed =
      model::checksum_of({cluster::journal_row_key(replication.global_id), cluster::journal_row_key(replication.self),
                          cluster::journal_row_key(stored.instance)});
  os::MutexLock lock(mutex_);
  if (closed_) return;
  voter_.emplace(replication, std::move(stored), seed,
                 cluster::JournalStart{lead_term_, first_led_term_, os::random<uint64_t>() | 1U});
  next_rejoin_warning_ = journal_now() + kJournalRejoinWarning;
  for (auto& [token, call] : calls_) submit(token, *std::exchange(call.early, std::nullopt));
  run();
}

bool JournalHost::serves(const model::Table& table, const PortSlot& partition) const {
  const os::MutexLock lock(mutex_);
  return !closed_ && &partition == partition_.get() && partition.get()->lead_term() == lead_term_ &&
         table.replication->members.size() == table_->replication->members.size();
}

void JournalHost::close() {
  os::MutexLock lock(mutex_);
  closed_ = true;
  count_memory();
  auto calls = std::exchange(calls_, {});
  lock.unlock();
  for (auto& [token, call] : calls) call.done(voter_is_elsewhere());
}

// --- inputs

void JournalHost::call(const api::JournalRequest& request, Time deadline, net::Done done) {
  if (request.kind == JournalKind::kEnvelope) {
    auto envelope = cluster::decode_journal_envelope(request.bytes);
    if (!envelope) return done(api::internal_error("A message about the table's journal is damaged"));
    done(api::Answer(api::StaticAnswer{}));
    os::MutexLock lock(mutex_);
    if (closed_ || !voter_) return;
    const uint16_t sender = envelope->address.sender;
    if (const raft::Violation violation = voter_->receive(std::move(*envelope)); violation != raft::Violation::kNone) {
      static monitoring::LogLimiter limiter;
      limiter.log_error("a message is dropped, because a region {} table={} voter={}", raft::describe_violation(violation),
                        request.table_name, sender);
    }
    return run();
  }
  os::MutexLock lock(mutex_);
  const bool has_room = request.bytes.empty() || call_bytes_ < kJournalAssuredBytes ||
                        services_.memory->admits(counted_bytes_, kCopiesOfProposal * request.bytes.size());
  if (closed_ || !has_room || calls_.size() >= kJournalCallsMax || call_bytes_ >= kJournalCallBytesMax) {
    api::Failure refusal =
        closed_ ? voter_is_elsewhere() : api::service_unavailable("Too many requests wait for other regions", 100);
    lock.unlock();
    return done(std::move(refusal));
  }
  Call& call = calls_[++last_token_];
  call = {std::move(done), deadline - kJournalAnswerTime, request.bytes.size(), std::nullopt};
  call_bytes_ += call.bytes;
  if (!voter_) {
    call.early = request;
    return count_memory();
  }
  submit(last_token_, request);
  run();
}

void JournalHost::submit(cluster::JournalToken token, const api::JournalRequest& request) {
  request.kind == JournalKind::kSync ? voter_->sync(token) : voter_->propose(token, request.bytes, request.number);
}

void JournalHost::poll(const std::shared_ptr<const model::Table>& table, Time now) {
  const model::Replication& replication = *table->replication;
  // Partitions already refuse this region's growing writes when the disk is full. The voter goes on for as long as a follower
  // does, because deletions need it, and cannot overtake the entries before them.
  const bool disk_full =
      services_.node.short_of_disk() &&
      judge_room(cluster::DiskWork::kJournalEntry, {services_.disk.stage_with_claims()}) != cluster::Shortage::kNone;
  os::MutexLock lock(mutex_);
  if (closed_) return;
  std::vector<net::Done> expired = take_expired(now);
  const std::vector<cluster::JournalWrite> failed = std::exchange(failed_, {});
  std::optional<model::Stamp> floor;
  bool reports_end = false, reports_damage = false;
  const std::string awaited = awaited_regions(*table);
  const std::string waiting = awaited.empty() ? "" : rejoin_message(*table, awaited);
  if (!waiting.empty() && now >= next_rejoin_warning_) {
    next_rejoin_warning_ = now + kJournalWarningInterval;
    spdlog::warn("{}", waiting);
  }
  if (voter_) {
    voter_->set_disk_full(disk_full);
    // A pause of this node is no silence of the others, so at most two ticks are made up for.
    for (next_tick_ = std::max(next_tick_, now - kJournalTick); next_tick_ <= now; next_tick_ += kJournalTick) voter_->tick();
    const bool survives = replication.phase == model::JournalPhase::kDissolving && !replication.leaving();
    if (survives) voter_->dissolve();
    reports_end = survives && voter_->applied().ended && !replication.journal_ended && now >= next_report_;
    if (reports_end) next_report_ = now + kJournalEndInterval;
    if (!replication.witness() && now >= next_floor_ && voter_->applied().stamp > floor_) {
      floor = floor_ = voter_->applied().stamp;
      next_floor_ = now + kJournalFloorInterval;
    }
    if (const auto leader = voter_->leader(); std::exchange(leader_, leader) != leader && leader == replication.self)
      spdlog::info("this region leads the journal of table {}", model::client_name(*table));
    reports_damage = (voter_->has_lost_entries() || cannot_apply_) && !replication.filling && now >= next_damage_report_;
    if (reports_damage) next_damage_report_ = now + kJournalEndInterval;
    if (voter_->unreadable() != 0 && now >= next_unreadable_warning_) {
      next_unreadable_warning_ = now + kJournalWarningInterval;
      spdlog::error("entry {} of the journal of table {} cannot be read", voter_->unreadable(), model::client_name(*table));
    }
  }
  run();
  lock.unlock();
  for (net::Done& done : expired) done(api::service_unavailable(waiting.empty() ? kNoJournalMajority : waiting, 500));
  for (const cluster::JournalWrite& write : failed) apply(write);
  if (floor) raise_floors(*floor);
  if (reports_end) report(api::journal_ended_step(*table));
  if (reports_damage) report(api::own_damage_step(*table));
}

// Empty unless the voter waits for them. It stops waiting for those that are damaged.
std::string JournalHost::awaited_regions(const model::Table& table) {
  if (!voter_ || voter_->has_lost_entries() || voter_->awaited().empty()) return {};
  const auto definition = api::definition_of(table);
  if (!definition) return {};
  std::string regions;
  for (const api::Replica& member : definition->members) {
    if (member.damaged) voter_->excuse(member.number);
    if (voter_->awaited().contains(member.number)) regions += (regions.empty() ? "" : " and ") + member.region;
  }
  return regions;
}

std::vector<net::Done> JournalHost::take_expired(Time now) {
  std::vector<net::Done> expired;
  for (auto at = calls_.begin(); at != calls_.end();) {
    const auto& [token, call] = *at++;
    if (call.deadline > now) continue;
    if (voter_) voter_->cancel(token);
    expired.push_back(take_call(token));
  }
  return expired;
}

// Empty if the call has expired.
net::Done JournalHost::take_call(cluster::JournalToken token) {
  auto call = calls_.extract(token);
  if (call.empty()) return {};
  call_bytes_ -= call.mapped().bytes;
  return std::move(call.mapped().done);
}

std::optional<JournalHost::Figures> JournalHost::figures() const {
  const os::MutexLock lock(mutex_);
  if (closed_ || !voter_) return std::nullopt;
  // The stored name, since a witness may have a strongly consistent table of its own under the clients' name.
  return Figures{table_->name, voter_->stored_entries(), voter_->leader() == table_->replication->self};
}

// --- outputs

void JournalHost::run() {
  if (voter_ && !std::exchange(running_, true)) {
    while (!closed_) {
      cluster::JournalOutputs out = voter_->take_outputs();
      if (out.empty()) break;
      unapplied_ += out.writes.size();
      std::vector<net::Done> callers;
      for (const auto& [token, reply] : out.replies) callers.push_back(take_call(token));
      const os::MutexUnlock unlock(mutex_);
      carry_out(out);
      for (size_t i = 0; i < callers.size(); ++i) {
        if (callers[i]) callers[i](api::Answer(api::StaticAnswer{cluster::encode_journal_reply(out.replies[i].second)}));
      }
    }
    running_ = false;
  }
  count_memory();
}

void JournalHost::count_memory() {
  if (voter_ && !services_.memory->admits(counted_bytes_, 0)) voter_->evict_log(kJournalAssuredBytes);
  const uint64_t bytes = closed_ ? 0 : kCopiesOfProposal * call_bytes_ + (voter_ ? voter_->log_bytes() : 0);
  services_.memory->change(std::exchange(counted_bytes_, bytes), bytes);
}

void JournalHost::carry_out(cluster::JournalOutputs& out) {
  if (!out.messages.empty()) {
    const std::vector<net::RegionReach> reach = services_.transport.reach();
    for (auto& [member, envelope] : out.messages) send(member, std::move(envelope), reach);
  }
  if (out.save) {
    write_rows(JournalKind::kSave, std::move(*out.save), [this] {
      os::MutexLock lock(mutex_);
      voter_->saved();
      run();
    });
  }
  for (const raft::LogRead& read : out.log_reads) read_log(read);
  for (const cluster::JournalWrite& write : out.writes) apply(write);
}

// Raft repeats what is lost, and the voter its own requests; both tolerate copies. So while the direct way is in doubt, the
// envelope takes both ways, and a region that reaches only the third one still reaches the leader.
void JournalHost::send(uint16_t member, std::string envelope, const std::vector<net::RegionReach>& reach) {
  const auto ignore = [](const model::Result<net::LinkBody, net::CallError>&) {};
  const model::Replication& replication = *table_->replication;
  const std::string& region = replication.find(member)->region;
  const auto direct = std::ranges::find(reach, region, &net::RegionReach::region);
  if (may_relay_for(reach, region) && !direct->connected) {
    for (const model::RegionMember& third : replication.members) {
      if (third.number == member || third.number == replication.self) continue;
      services_.transport.call(third.region, net::RegionMessage::kRelay, net::encode_relayed_envelope({member, envelope}),
                               kJournalMessageTimeout, ignore);
    }
  }
  net::RegionRequest request{net::RegionMessage::kRaft, std::move(envelope), kJournalMessageTimeout};
  request.flow = replication.journal.value;
  services_.transport.send(region, std::move(request), ignore);
}

void JournalHost::write_rows(JournalKind kind, std::vector<model::RowWrite> rows, std::function<void()> then) {
  auto request = api::new_journal_request(kind, {}, table_->replication->journal);
  request->number = number_;
  request->rows = std::move(rows);
  WriteCall call;
  call.action = cluster::item_action(request, request->key);
  call.done = [self = shared_from_this(), then = std::move(then)](const api::Result<api::Answer>& result) {
    result.ok() ? then() : self->close();
  };
  partition_->get()->write(std::move(call));
}

// What cannot be read now, Raft asks for again. A voter that lacks damaged entries can get them only from another leader.
void JournalHost::read_log(const raft::LogRead& read) {
  const auto answer = [self = shared_from_this(), id = read.id, first = read.first](std::vector<raft::Entry> entries,
                                                                                    bool damaged) {
    const auto state = self->services_.node.state();
    os::MutexLock lock(self->mutex_);
    if (damaged) self->voter_->hand_over();
    // In a region of several nodes, another one takes over.
    if (damaged && first > self->voter_->applied().index && state && state->nodes.size() <= 1) self->cannot_apply_ = true;
    self->voter_->log_loaded(id, std::move(entries));
    self->run();
  };
  const bool accepted = services_.readers.try_submit([this, read, answer] {
    std::vector<raft::Entry> entries;
    auto rows = services_.items.scan(partition_->get()->space(), model::RowKind::kJournal,
                                     {cluster::journal_row_key(read.first), cluster::journal_row_key(read.last + 1)},
                                     {.fill_cache = false});
    bool undecodable = false;
    for (size_t bytes = 0; rows.valid(); rows.next()) {
      const raft::Index index = read.first + entries.size();
      if (rows.key() != cluster::journal_row_key(index)) break;
      auto entry = cluster::decode_journal_log_row(index, rows.value());
      undecodable = !entry;
      bytes += rows.value().size();
      if (!entry || (bytes > read.bytes_max && !entries.empty())) break;
      entries.push_back(std::move(*entry));
    }
    const storage::Result<void> status = rows.status();
    if (!status.ok()) entries.clear();
    answer(std::move(entries), status.ok() ? undecodable : status.error().code == storage::ErrorCode::kCorruption);
  });
  if (!accepted) answer({}, false);
}

void JournalHost::apply(const cluster::JournalWrite& write) {
  auto request = api::new_journal_request(JournalKind::kApply, table_->name, table_->replication->journal);
  request->key = write.key;
  request->number = write.stamp.micros;
  request->bytes = *write.entry;
  net::CallContext context = services_.node.new_call(journal_now() + kJournalRowTimeout);
  if (write.request_id) {
    context.request_id = *write.request_id;
    context.client_retry_id = context.repeated = true;  // so a refusal is remembered too
  }
  route_journal_request(
      services_.node, std::move(request), std::move(context),
      [self = shared_from_this(), write](const api::Result<api::Answer>& result) { self->applied(write, result); });
}

void JournalHost::applied(const cluster::JournalWrite& write, const api::Result<api::Answer>& result) {
  os::MutexLock lock(mutex_);
  if (closed_) return;
  if (result.ok()) {
    if (--unapplied_ == 0) voter_->writes_applied();
    return run();
  }
  failed_.push_back(write);
  if (const Time now = journal_now(); now >= next_wait_warning_) {
    next_wait_warning_ = now + kJournalWarningInterval;
    spdlog::warn("the journal of table {} waits for a partition: {}", table_->name, result.error().message);
  }
}

// Lets the partitions sweep their tombstones.
void JournalHost::raise_floors(model::Stamp floor) {
  const auto state = services_.node.state();
  for (const cluster::Partition* partition : state->partitions_of(table_->id)) {
    auto request = api::new_journal_request(JournalKind::kFloor, table_->name, table_->replication->journal);
    request->key.insert(0, partition->range.from);
    request->number = floor.micros;
    route_journal_request(services_.node, std::move(request), services_.node.new_call(journal_now() + kJournalRowTimeout),
                          [self = shared_from_this()](const api::Result<api::Answer>& result) {
                            const os::MutexLock lock(self->mutex_);
                            if (!result.ok()) self->floor_ = {};
                          });
  }
}

// Repeated until the table's record shows it.
void JournalHost::report(const api::TypedCall& step) {
  services_.node.call(step, journal_now() + kJournalRowTimeout, [](const api::Result<api::Answer>&) {});
}

}  // namespace stator::actors
