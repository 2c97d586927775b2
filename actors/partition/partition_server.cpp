// Item operations, pages and batches on the replicas of this node.
#include "actors/partition/partition_server.h"

#include <algorithm>

#include "actors/partition/partition_reads.h"
#include "actors/partition/result_charges.h"
#include "actors/replica/long_inputs.h"
#include "actors/replica/replica_room.h"
#include "actors/runtime/clock.h"
#include "actors/replica/store_view.h"
#include "actors/runtime/exceptions.h"
#include "actors/runtime/gather.h"
#include "api/internal/bulk_window.h"
#include "api/internal/index_writes.h"
#include "api/internal/journal_operations.h"
#include "api/internal/load_rows.h"
#include "cluster/transactions/transaction_rows.h"
#include "consumers/idle_round.h"
#include "model/assert.h"

namespace stator::actors {
namespace {

constexpr size_t kWaitingSearchesPerThread = 512;

// A read that has met a lock waits so long for its home. It then looks whether the lock has ended, and otherwise asks once more.
constexpr std::chrono::seconds kFirstInquiryTimeout{1};
// It gives up so long before its deadline, so that its error reaches the node that has the client.
constexpr std::chrono::milliseconds kLastInquiryMargin{300};

// By this node's clock (api/internal/index_writes.h).
bool has_stale_entries(const PartitionCall& call, model::Stamp read) {
  return call.table->index_of && read.micros + api::kIndexWriteMicrosMax < wall_clock_micros();
}

// The ticket with which a call enters a mailbox or a queue of readers. Its request waits from now on.
os::WorkTicket queued_ticket(const PartitionCall& call) {
  os::WorkTicket ticket = call.ticket();
  if (ticket.trace) ticket.begin_wait(os::WorkClock::now());
  return ticket;
}

api::Failure entries_came_late() { return api::service_unavailable("The index entries arrived too late", 0); }

// Of a read of a strongly consistent table. Streams and backups are regional.
bool must_see_other_regions(const PartitionCall& read) {
  // An earlier part of the request has waited for them (RoutedPage::read_part).
  if (const auto* page = std::get_if<cluster::PagePart>(&read.part); page && !page->consistent) return false;
  if (read.task() == api::PartitionTask::kSyncedRead) return true;
  return read.operation().kind() != api::OperationKind::kStream && read.consistent() && !read.properties().internal;
}

// A search consumes no read units, so it is not throttled.
api::Result<api::Answer> search_partition(const PartitionCall& call, const StoreView& view, HeldRange& held,
                                          const std::atomic<bool>& stopping) {
  const os::WorkTicket ticket = call.ticket();
  const auto cancelled = [&] { return stopping || ticket.reason_to_drop(os::WorkClock::now()) != model::ShedReason::kNone; };
  const uint64_t began = steady_micros();
  auto page = api::SearchVectors::search(*call.table, view, *call.request, std::get<cluster::PagePart>(call.part).range, cancelled);
  held.load.count_search(call, steady_micros() - began);
  if (!page.ok()) return api::Failure(std::move(page.error()));
  // The view has no snapshot, and the rows of the other half may be gone.
  if (!held.holds(call)) return api::not_leading("The partition has split during the search");
  return api::Answer(std::move(*page));
}

api::Failure table_was_deleted() {
  return api::not_leading("The partition's table was deleted, and this node's map does not know that yet");
}

// So long before its deadline a read that waits for records is answered without any: the answer is to arrive in time.
constexpr std::chrono::seconds kAnswerTime{2};
// A wait is cut short to end with the consumers' idle round, but only a little, so a reader falls into step over a few polls.
constexpr std::chrono::steady_clock::duration kRecordsWaitMin = std::chrono::milliseconds(2'250);

// A read of what the partition changed. Where it is to wait for something, it is done again once there is.
struct ChangesRead {
  const storage::ItemStore& items;
  const StreamServices streams;
  const std::shared_ptr<const PartitionCall> call;
  net::Done done;
  const std::chrono::steady_clock::time_point next_round =
      std::chrono::steady_clock::now() + std::max(consumers::time_to_idle_round(), kRecordsWaitMin);

  void count(const api::Answer& answer) const {
    const auto* page = std::get_if<api::StaticAnswer>(&answer);
    const size_t records = page ? page->stream_records : 0;
    if (records != 0) streams.returned->Increment(static_cast<double>(records));
  }

  static void run(const std::shared_ptr<ChangesRead>& self) {
    const PartitionCall& call = *self->call;
    const model::Stamp now{wall_clock_micros()};
    const auto deadline = std::min(call.deadline - kAnswerTime, self->next_round);
    const bool may_wait = std::chrono::steady_clock::now() < deadline;
    auto view = StoreChanges::open(self->items, self->streams, call.partition, now, may_wait);
    if (!view.ok()) return self->done(api::Failure(std::move(view.error())));
    auto answer = static_cast<const api::StreamOperation&>(call.operation()).evaluate(*call.table, **view, *call.request, now);
    if (answer.ok() && self->streams.returned) self->count(*answer);
    if (answer.ok() || answer.error().code != api::ErrorCode::kNothingYet) return self->done(std::move(answer));
    if (call.trace) call.trace->enter(model::RequestPhase::kIdle, os::WorkClock::now());
    self->streams.changes->when_there((*view)->id(), (*view)->applied() + 1, deadline, [self] {
      ReadCall again = job(self);
      again.ticket.enter(model::RequestPhase::kQueue, os::WorkClock::now());  // ends the wait, as the trace is dropped
      again.ticket.trace = nullptr;  // a reader that leaves while it waits for records is no sign of overload
      submit_read(*self->streams.readers, std::move(again));
    });
  }

  static ReadCall job(const std::shared_ptr<ChangesRead>& self) {
    auto read = [self](const api::Error* error) {
      // After a wait for records, the ticket no longer tells that there is a client.
      run_request_step(self->call->trace != nullptr, [&] { error ? self->done(api::Failure(*error)) : run(self); });
    };
    return {std::move(read), queued_ticket(*self->call)};
  }
};

// Runs `job` once the leader has applied every entry that it stamped before now. A consistent read is not enough for the archive,
// which takes the time of asking for the end of what it has seen: it could miss a decision and still get that decision's commits.
void read_behind_fence(PartitionPort& port, storage::ReaderPool& readers, ReadCall job) {
  WriteCall fence;
  fence.action = cluster::action::UpkeepRows{};
  fence.done = [&readers, job = std::move(job)](const api::Result<api::Answer>& result) mutable {
    if (!result.ok()) return job.job(&result.error());
    submit_read(readers, std::move(job));
  };
  port.write(std::move(fence));
}

// The answer to kDrained. If the key's range is drained, the note has one lock, whose key is the end of that range.
api::Result<api::Answer> drained_answer(const PartitionPort& port, const std::string& key) {
  cluster::StepNote note{.state = cluster::StepState::kRefused};
  if (const auto range = port.upkeep()->drained(); range && range->contains(key)) {
    note = {.locks = {{{}, range->to}}};
  } else if (!port.leads()) {
    return api::not_leading("This replica does not lead its partition");
  }
  api::BatchAnswer answer;
  answer.parts.resize(1);
  answer.note = cluster::encode_step_note(note);
  return api::Answer(std::move(answer));
}

// Space is checked later, when the effects of the write are known (cluster/items/space_rules.h). So is a stalled backlog, except in
// a strongly consistent table, where a deletion would still wait behind the other entries of the journal.
std::optional<api::Failure> refusal_of_write(const PartitionPort& port) {
  if (!port.upkeep()->has_full_backlog() || (port.room()->has_stalled_backlog() && !port.held()->is_strong())) return std::nullopt;
  return api::Failure(index_backlog_is_full());
}

// Then only the replica may refuse the write, once it has looked for the id.
bool may_be_done(const PartitionCall& write) { return write.repeated && write.remembered_id(0); }

using WrittenPart = std::variant<api::ItemAnswer, api::Error>;

api::Result<api::Answer> answer_of_writes(std::vector<WrittenPart> parts) {
  // Where the whole came to a replica that does not lead, nothing was done: the router tries the leader.
  bool none = std::all_of(parts.begin(), parts.end(), [](const auto& part) {
    const auto* error = std::get_if<api::Error>(&part);
    return error && error->code == api::ErrorCode::kNotLeading;
  });
  if (none) return api::Failure(std::get<api::Error>(std::move(parts.front())));
  api::BatchAnswer answer;
  answer.parts = std::move(parts);
  return api::Answer(std::move(answer));
}

}  // namespace

PartitionServer::PartitionServer(storage::ItemStore& items, DiskGuard& disk, Throttle& throttle, const KeyInsights& insights,
                                 StreamServices streams, SearchServices searches)
    : items_(items),
      disk_(disk),
      throttle_(throttle),
      insights_(insights),
      streams_(streams),
      vectors_(searches.vectors),
      searchers_("search", searches.threads, kWaitingSearchesPerThread * searches.threads, *streams.readers) {
  searchers_.expect_long_jobs("search", model::Stage::kExecutors);
}

void PartitionServer::stop_searches() {
  stopping_ = true;
  searchers_.stop();
}

void PartitionServer::serve(const Routes& routes, const std::shared_ptr<const PartitionCall>& call,
                            net::Done done, RequestBatch* batch) {
  PartitionPort* port = routes.port(call->partition);
  if (!port) return done(api::not_leading("This node does not hold the partition"));
  if (port->is_damaged()) [[unlikely]] return done(api::internal_error("The partition is damaged on disk; see the server's log"));
  // The log can be ahead of this node's map. The name may be a new table's, which would never see the write.
  if (port->held()->is_deleted() && call->needs_live_table()) return done(table_was_deleted());
  using Task = api::PartitionTask;
  switch (call->task()) {
    case Task::kIndexWrite:
      if (has_stale_entries(*call, static_cast<const api::IndexWriteRequest&>(*call->batch_part(0)).sent))
        return done(entries_came_late());
      [[fallthrough]];
    case Task::kItems:
    case Task::kSyncedRead:
    case Task::kReplicatedWrite:
    case Task::kExpiry:
      count_keys(*port, call, done);
      return serve_items(routes, *port, call, std::move(done), batch);
    case Task::kFencedRead:
      count_keys(*port, call, done);
      return read_behind_fence(*port, *streams_.readers, read_job(*port, call, std::move(done)));
    case Task::kTransactionStep:
      count_keys(*port, call, done);
      return serve_step(*port, call, std::move(done), batch);
    case Task::kLoad:
      return serve_load(routes, *port, call, std::move(done), batch);
    case Task::kSearch:
      return serve_search(*port, read_job(*port, call, std::move(done)));
    case Task::kBulkWindow:
      return serve_bulk_window(routes, *port, call->request, std::move(done));
    case Task::kJournal:
    case Task::kVoterCall:
      return serve_journal(routes, call, std::move(done));
    case Task::kNone:
      break;
  }
  done(api::internal_error("The partitions of tables do not serve this operation"));
}

void PartitionServer::count_keys(PartitionPort& port, const std::shared_ptr<const PartitionCall>& call, net::Done& done) const {
  if (port.leads() && (call->is_step() || call->writes())) port.held()->load.count_write(*call);  // reads count when they end
  if (insights_.on()) done = insights_.counting(call, std::move(done));
}

void PartitionServer::serve_items(const Routes& routes, PartitionPort& port, const std::shared_ptr<const PartitionCall>& call,
                                  net::Done&& done, RequestBatch* batch) {
  if (call->table && call->table->strong() && !call->writes() && must_see_other_regions(*call)) [[unlikely]]
    return read_strong(routes, call, std::move(done));
  if (!call->writes()) {
    const bool needs_confirmation = call->is_default_read() ? !port.has_applied(call->applied_min) : call->consistent();
    return port.read(needs_confirmation, read_job(port, call, std::move(done)), batch);
  }
  if (auto refused = may_be_done(*call) ? std::nullopt : refusal_of_write(port)) return done(std::move(*refused));
  done = port.upkeep()->after_indexes(std::move(done));
  if (call->operation().kind() == api::OperationKind::kBatch) return write_batch(routes, port, call, std::move(done), batch);
  write(routes, port, *call,
        {cluster::item_action(call->request, call->keys.front()), call->remembered_id(0), std::move(done), call->repeated},
        batch);
}

void PartitionServer::serve_load(const Routes& routes, PartitionPort& port, const std::shared_ptr<const PartitionCall>& call,
                                 net::Done done, RequestBatch* batch) const {
  if (has_stale_entries(*call, static_cast<const api::LoadRowsRequest&>(*call->request).read)) return done(entries_came_late());
  count_keys(port, call, done);
  if (auto refused = refusal_of_job_rows(routes, port)) return done(std::move(*refused));
  done = port.upkeep()->after_indexes(std::move(done));
  port.write({cluster::load_action(call->request, port.held()->range()), std::nullopt, std::move(done)}, batch);
}

std::optional<api::Failure> PartitionServer::refusal_of_job_rows(const Routes& routes, const PartitionPort& port) const {
  if (!port.leads()) return std::nullopt;
  std::optional<model::NodeId> full;
  if (const auto partition = routes.map.find(port.partition())) {
    const auto place = std::ranges::find_if(partition->replicas, is_full_, &cluster::ReplicaPlace::node);
    if (place != partition->replicas.end()) full = place->node;
  }
  std::string limit = port.room()->limit_message();
  const cluster::DiskStage fullest = full ? cluster::DiskStage::kFull : cluster::DiskStage::kAmple;
  switch (judge_room(cluster::DiskWork::kJobRows, {disk_.stage_after(kJobRowsRoomBytes), fullest, !limit.empty()})) {
    case cluster::Shortage::kTableLimit:
      return api::limit_exceeded(std::move(limit));
    case cluster::Shortage::kOwnDisk:
      return api::limit_exceeded("The disk of the partition's leader has no room left for jobs above --disk-reserve");
    case cluster::Shortage::kOtherDisks:
      return api::limit_exceeded("The disk of node " + std::to_string(full->value) + " has no room left above --disk-reserve");
    case cluster::Shortage::kNone:
      break;
  }
  return port.upkeep()->has_full_backlog() ? std::optional(api::Failure(index_backlog_is_full())) : std::nullopt;
}

// A window without lines is never refused, so that a bulk put can always be cancelled.
void PartitionServer::serve_bulk_window(const Routes& routes, PartitionPort& port, const api::RequestPtr& request,
                                        net::Done done) const {
  const auto& lines = static_cast<const api::BulkWindowRequest&>(*request).lines;
  if (!lines.empty()) {  // invalid ones take disk space too, for their reports
    if (!port.upkeep()->has_room_for_bulk_put()) return done(api::service_unavailable("The table's global indexes are behind", 100));
    if (auto refused = refusal_of_job_rows(routes, port)) return done(std::move(*refused));
    done = port.upkeep()->after_indexes(std::move(done));
  }
  port.write({cluster::bulk_action(request), std::nullopt, std::move(done)});
}

void PartitionServer::serve_search(PartitionPort& port, ReadCall search) {
  auto submit = [this, search = std::move(search)](const api::Error* error) mutable {
    error ? search.job(error) : submit_read(searchers_, std::move(search));
  };
  if (port.is_serving()) return submit(nullptr);
  port.read(false, {std::move(submit)});  // waits for a new leader to serve, and fails on a follower
}

void PartitionServer::write(const Routes& routes, PartitionPort& port, const PartitionCall& call, WriteCall write,
                            RequestBatch* batch) {
  write.attempt = call.attempt;
  if (auto refused = may_be_done(call) ? refusal_of_write(port) : std::nullopt)
    write.refusal = std::make_shared<const api::Error>(std::move(refused->error));
  if (!call.table || !call.table->strong()) [[likely]] {
    if (!write.ticket.trace) write.ticket = queued_ticket(call);
    return port.write(std::move(write), batch);
  }
  if (!std::holds_alternative<cluster::action::ClientWrite>(write.action)) return write.done(api::consistency_is_changing());
  if (!port.leads()) return write.done(api::not_leading("This replica does not lead its partition"));
  if (auto refused = port.room()->refuse_in_journal(0)) {
    if (!may_be_done(call)) return write.done(api::Failure(std::move(*refused)));
    write.refusal = std::make_shared<const api::Error>(std::move(*refused));
  }
  if (auto running = check_journal(*call.table); !running) return write.done(api::Failure(std::move(running).error()));
  const bool in_batch = call.operation().kind() == api::OperationKind::kBatch;
  write.ticket = {};  // the journal has its own deadline
  if (call.trace) call.trace->enter(model::RequestPhase::kReplication, os::WorkClock::now());
  strong_->write({call.table, *routes.ports.get(call.partition), std::move(write), call.deadline, in_batch});
}

api::Result<void> PartitionServer::check_journal(const model::Table& table) const {
  if (strong_ == nullptr)
    return api::service_unavailable("The table has replicas, but this node was started without --region", 1000);
  if (table.replication->phase < model::JournalPhase::kRunning) return api::consistency_is_changing();
  return {};
}

void PartitionServer::read_strong(const Routes& routes, const std::shared_ptr<const PartitionCall>& call, net::Done done) {
  if (auto running = check_journal(*call->table); !running) return done(api::Failure(std::move(running).error()));
  if (call->trace) call->trace->enter(model::RequestPhase::kReplication, os::WorkClock::now());
  strong_->sync(*call->table, call->deadline,
                [this, call, slot = *routes.ports.get(call->partition), done = std::move(done)](auto applied) mutable {
                  if (!applied.ok()) return done(api::Failure(std::move(applied).error()));
                  slot->get()->read(true, read_job(*slot->get(), call, std::move(done), true));
                });
}

void PartitionServer::serve_journal(const Routes& routes, const std::shared_ptr<const PartitionCall>& call, net::Done done) {
  if (strong_ == nullptr) return done(api::not_leading("This node was started without --region"));
  if (call->task() == api::PartitionTask::kVoterCall)
    return strong_->call_voter(*routes.ports.get(call->partition), *call, std::move(done));
  PartitionPort& port = *routes.port(call->partition);
  if (port.upkeep()->has_full_backlog()) return done(api::service_unavailable("Too many writes wait for global indexes", 100));
  const size_t bytes = static_cast<const api::JournalRequest&>(*call->request).bytes.size();
  if (auto refused = port.leads() ? port.room()->refuse_in_journal(bytes) : std::nullopt)
    return done(api::Failure(std::move(*refused)));
  // The replica answers with the outcome for the entry's client, which may be an error. Its own errors are all retriable.
  auto acknowledge = [done = std::move(done)](api::Result<api::Answer> result) mutable {
    done(result.ok() || !api::is_retriable(result.error()) ? api::Answer(api::ItemAnswer{}) : std::move(result));
  };
  port.write(
      {cluster::item_action(call->request, call->keys.front()), call->remembered_id(0), std::move(acknowledge), call->repeated});
}

void PartitionServer::serve_step(PartitionPort& port, const std::shared_ptr<const PartitionCall>& call, net::Done done,
                                 RequestBatch* batch) {
  const api::TransactionStepRequest& step = call->step();
  if (step.phase == api::TransactionPhase::kDrained) return done(drained_answer(port, call->keys.front()));
  if (step.phase == api::TransactionPhase::kLock && !memory_->has_room_for_locks(call->table->id))
    return done(no_request_memory());
  if (step.reads()) {
    // The second round only compares versions. It costs nothing, and refusing it would waste what the first one took.
    if (const auto charged = step.phase == api::TransactionPhase::kRead ? throttle_.charged_read(*call) : std::nullopt) {
      for (const std::string& key : call->keys) {
        if (auto refused = throttle_.refuse(*charged, key)) return done(api::Failure(std::move(*refused)));
      }
      done = [this, charged, call, held = port.held(), done = std::move(done)](api::Result<api::Answer> result) mutable {
        const auto* answer = result.ok() ? std::get_if<api::BatchAnswer>(&*result) : nullptr;
        for (size_t i = 0; answer && i < answer->parts.size(); ++i) {
          if (const auto* item = std::get_if<api::ItemAnswer>(&answer->parts[i]))
            throttle_.take(*charged, call->keys.at(i), 2 * item->capacity.read_units, held->load);  // as the client is told
        }
        done(std::move(result));
      };
    }
  } else if (!step.must_end()) {
    if (auto refused = refusal_of_write(port)) return done(std::move(*refused));
  }
  if (step.phase == api::TransactionPhase::kCommit) {
    // A commit that left some locks is not done: its sender must repeat it (cluster/transactions/transaction_steps.cpp).
    done = [done = std::move(done)](api::Result<api::Answer> result) mutable {
      const auto* answer = result.ok() ? std::get_if<api::BatchAnswer>(&*result) : nullptr;
      const auto* left = answer && !answer->parts.empty() ? std::get_if<api::Error>(&answer->parts.front()) : nullptr;
      if (left) return done(api::Failure(*left));
      done(std::move(result));
    };
  }
  if (step.phase == api::TransactionPhase::kDecide || step.phase == api::TransactionPhase::kCommit)
    done = port.upkeep()->after_indexes(std::move(done));
  WriteCall write = step_call(call->request, call->keys, std::move(done), call->repeated, call->voucher);
  write.ticket = queued_ticket(*call);
  port.write(std::move(write), batch);
}

void PartitionServer::write_batch(const Routes& routes, PartitionPort& port, const std::shared_ptr<const PartitionCall>& call,
                                  net::Done done, RequestBatch* batch) {
  auto gathered = std::make_shared<Gather<WrittenPart>>(
      call->batch().parts.size(), [done = std::move(done)](auto parts) mutable { done(answer_of_writes(std::move(parts))); });
  uint64_t bytes = 0;
  for (size_t i = 0; i < call->batch().parts.size(); ++i) {
    if (const auto* part = dynamic_cast<const api::WriteRequest*>(call->batch_part(i).get())) bytes += part->put_bytes();
  }
  const os::WorkTicket ticket = queued_ticket(*call);  // the parts wait together
  // Queued one by one, they share a log entry there.
  for (size_t i = 0; i < call->batch().parts.size(); ++i) {
    auto written = [gathered, i](api::Result<api::Answer> result) {
      if (!result.ok()) return gathered->set(i, std::move(result.error()));
      gathered->set(i, std::get<api::ItemAnswer>(std::move(*result)));
    };
    write(routes, port, *call,
          {cluster::item_action(call->batch_part(i), call->keys[i]), call->remembered_id(call->batch().parts[i]),
           std::move(written), call->repeated, ticket, bytes > kLargeBatchBytes},
          batch);
  }
}

void PartitionServer::read_here(PartitionPort& port, const std::shared_ptr<const PartitionCall>& call,
                                net::Done done, RequestBatch* batch) {
  STATOR_ASSERT(!call->writes(), "a write goes to the leader");
  if (insights_.on()) done = insights_.counting(call, std::move(done));
  port.read_here(read_job(port, call, std::move(done)), batch);
}

// A get is first tried in memory, because it shares its thread with other requests. If it needs the disk, it starts again there.
struct PartitionServer::ItemsRead {
  PartitionServer& server;
  model::PartitionId partition;
  model::SpaceId space;
  std::shared_ptr<HeldRange> held;
  std::shared_ptr<const PartitionCall> call;
  net::Done done;
  bool synced = false;
  bool needs_disk = false;
  std::unique_ptr<cluster::LockedRead> locked = nullptr;  // null unless it has met locks
  enum class Inquiry : uint8_t { kFirst, kFailed, kLast } inquiry = Inquiry::kFirst;

  void operator()(const api::Error* error) {
    if (error) return done(api::Failure(*error));
    const uint64_t lock_filter = held->lock_filter();
    // Asked now, when all is applied that a consistent read is to see.
    if (!held->holds(*call)) return done(api::not_leading("The item belongs to another partition since a split"));
    if (held->is_strong() && !synced && must_see_other_regions(*call)) [[unlikely]]
      return done(api::consistency_is_changing());
    if ((locked ? inquiry == Inquiry::kFailed : lock_filter != 0) && stops_at_locks(lock_filter)) [[unlikely]] return;
    auto answer = evaluate();
    if (!answer) return start_again_on_disk();
    // Asked afterwards, since the store drops a deleted table's items without waiting for readers.
    if (held->is_deleted()) [[unlikely]] return done(table_was_deleted());
    // A page may go on to wait at its next partition.
    if (is_page() && call->trace) call->trace->enter(model::RequestPhase::kQueue, os::WorkClock::now());
    done(std::move(*answer));
  }

  bool is_page() const { return call->operation().kind() == api::OperationKind::kPage; }

  // Moves this read into a job of its own.
  ReadCall next_job() {
    os::WorkTicket ticket = queued_ticket(*call);
    return {std::move(*this), std::move(ticket)};
  }

  void start_again_on_disk() {
    needs_disk = true;
    storage::ReaderPool& pool = server.streams_.readers->for_disk();
    submit_read(pool, next_job());
  }

  void prepare(StoreView& view) const {
    if (!needs_disk && call->operation().kind() == api::OperationKind::kItem) {
      view.stay_in_memory();
    } else {
      view.yield_to(*server.streams_.readers, call->table->id, kept_by_read(*call));
    }
  }

  // Returns false if the items can be read now. Otherwise the read has failed, or goes on elsewhere.
  bool stops_at_locks(uint64_t filter) {
    const std::vector<std::string> keys = locked ? std::vector<std::string>() : keys_that_may_be_locked(*call, filter);
    if (!locked && keys.empty()) return false;
    StoreView view(server.items_, partition, space);
    prepare(view);
    auto found = find_locks(*call->table, keys, locked.get(), view);
    if (view.take_miss()) {
      start_again_on_disk();
    } else if (!found.ok()) {
      done(api::Failure(std::move(found.error())));
    } else {
      if (locked) inquiry = Inquiry::kLast;
      if (found->steps().empty()) return false;
      locked = std::make_unique<cluster::LockedRead>(std::move(*found));
      send_steps();
    }
    return true;
  }

  void send_steps() {
    using Responses = std::vector<std::optional<api::Result<api::Answer>>>;
    if (call->trace) call->trace->enter(model::RequestPhase::kReplication, os::WorkClock::now());
    const LockServices& services = server.locks_;
    auto deadline = call->deadline - kLastInquiryMargin;
    if (inquiry == Inquiry::kFirst) deadline = std::min(deadline, std::chrono::steady_clock::now() + kFirstInquiryTimeout);
    const std::vector<cluster::LockedRead::Step> steps = locked->steps();  // a copy, as the read may end first
    const auto gathered =
        std::make_shared<Gather<Responses::value_type>>(steps.size(), [read = std::move(*this)](Responses all) mutable {
          cluster::LockedRead::Responses responses;
          for (auto& response : all) responses.push_back(std::move(*response));
          read.on_responses(responses);
        });
    for (size_t i = 0; i < steps.size(); ++i)
      services.send(steps[i], deadline, [gathered, i](api::Result<api::Answer> said) { gathered->set(i, std::move(said)); });
  }

  void on_responses(const cluster::LockedRead::Responses& responses) {
    const bool has_failed = !locked->on_responses(responses).ok();
    if (has_failed && inquiry == Inquiry::kLast) {
      server.locks_.count_unresolved();
      return done(api::service_unavailable(
          "A transaction has locked the item, and its outcome cannot be learned now; retry, or read without ConsistentRead", 50));
    }
    if (has_failed) inquiry = Inquiry::kFailed;
    if (!has_failed && !locked->steps().empty()) return send_steps();
    const RoutesPtr routes = server.locks_.routes();
    PartitionPort* port = routes ? routes->port(partition) : nullptr;
    if (port == nullptr || port->held() != held) return done(api::not_leading("The replica was closed during the read"));
    const bool confirms = has_failed || locked->needs_confirmation();
    confirms ? port->read(true, next_job()) : port->read_here(next_job());
  }

  // Returns nothing if the item is not in memory.
  std::optional<api::Result<api::Answer>> evaluate() const {
    const bool searches = call->is_search();
    const auto* page = searches ? nullptr : std::get_if<cluster::PagePart>(&call->part);
    StoreView view = page != nullptr ? StoreView::as_of_now(server.items_, partition, space, page->range)
                                     : StoreView(server.items_, partition, space, server.vectors_);
    prepare(view);
    if (searches) return search_partition(*call, view, *held, server.stopping_);
    const std::optional<Throttle::Read> charged = server.throttle_.charged_read(*call);
    auto response = read_partition(*call, view, server.throttle_, charged, held->load, *server.memory_);
    if (view.take_miss()) return std::nullopt;
    // Without a snapshot, the rows of the other half may have gone during a long wait.
    if (!is_page() && (needs_disk || call->keys.size() > 1) && !held->holds(*call))
      return api::Result<api::Answer>(api::not_leading("The partition has split during the read"));
    if (response.ok() && !call->properties().internal) held->load.count_read(*call, *response, charged && charged->limited);
    return response;
  }
};

ReadCall PartitionServer::read_job(const PartitionPort& port, std::shared_ptr<const PartitionCall> call,
                                   net::Done done, bool synced) {
  if (call->operation().kind() == api::OperationKind::kStream)
    return ChangesRead::job(std::make_shared<ChangesRead>(ChangesRead{items_, streams_, std::move(call), std::move(done)}));
  os::WorkTicket ticket = queued_ticket(*call);
  const auto voucher = synced ? raft::ReadVoucher{} : call->voucher;  // it is older than what the sync has applied
  return {ItemsRead{*this, port.partition(), port.space(), port.held(), std::move(call), std::move(done), synced},
          std::move(ticket), voucher};
}

}  // namespace stator::actors
