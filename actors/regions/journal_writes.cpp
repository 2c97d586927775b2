// A client's write to a strongly consistent table, on the node that leads its item's partition:
//
//   queue ─▶ sync ─▶ evaluate ─▶ propose ─▶ answer
//             ▲         │           │
//             │         └───────────┼─ the partition remembers the request's id: its outcome is the answer
//             └─ outcome unknown ───┘
#include "actors/regions/journal_service.h"
#include "api/write_outcome.h"
#include "cluster/wire/request_wire.h"

namespace stator::actors {

struct JournalService::Write : StrongWrite {
  explicit Write(StrongWrite write) : StrongWrite(std::move(write)) {}

  bool in_doubt = false;  // one of its proposals may take effect
  // Set by the end of the write and by the return of the call that starts it. Whichever is later starts the next write, so the
  // stack stays flat when a long queue fails at once.
  std::atomic<bool> handed_over{false};
};

void JournalService::write(StrongWrite given) {
  const auto write = std::make_shared<Write>(std::move(given));
  if (!write->call.id) write->call.id = services_.node.new_call(write->deadline).request_id;
  os::MutexLock lock(mutex_);
  if (writes_ >= kStrongWritesMax) {
    lock.unlock();
    return write->call.done(api::service_unavailable("Too many writes wait for other regions", 100));
  }
  ++writes_;
  // Writes of one region would otherwise conflict with each other.
  std::deque<WritePtr>& queue = queues_[{write->table->id, write->item().key}];
  queue.push_back(write);
  if (queue.size() > 1) return;
  lock.unlock();
  start_writes(write);
}

void JournalService::start_writes(WritePtr write) {
  for (; write; write = dequeue(*write)) {
    attempt(write);
    if (!write->handed_over.exchange(true)) return;
  }
}

// Returns the next write to the same item, or null.
JournalService::WritePtr JournalService::dequeue(const Write& write) {
  const os::MutexLock lock(mutex_);
  --writes_;
  const auto queue = queues_.find({write.table->id, write.item().key});
  queue->second.pop_front();
  if (!queue->second.empty()) return queue->second.front();
  queues_.erase(queue);
  return nullptr;
}

void JournalService::attempt(const WritePtr& write) {
  if (JobClock::now() >= write->deadline)
    return fail(write, api::service_unavailable("Too many writes to the item wait for other regions", 100).error);
  sync(*write->table, write->deadline, [self = shared_from_this(), write](api::Result<raft::Index> applied) {
    applied.ok() ? self->evaluate(write, *applied) : self->fail(write, std::move(applied).error());
  });
}

// The item may be newer than `applied`. Then the journal has its key after that index, and the proposal fails.
void JournalService::evaluate(const WritePtr& write, raft::Index applied) {
  const model::Replication& replication = *write->table->replication;
  cluster::JournalEntry entry;
  entry.key = write->item().key;
  entry.request_id = *write->call.id;
  entry.attempt = services_.node.new_call(write->deadline).request_id;
  entry.origin = replication.self;
  auto request = api::new_journal_request(api::JournalRequest::Kind::kEvaluate, write->table->name, replication.journal);
  request->key = entry.key;
  request->bytes = cluster::encode_journal_entry(entry);
  request->write = write->item().request;
  auto evaluated = [self = shared_from_this(), write, applied](api::Result<api::Answer> result) {
    if (!result.ok() && api::is_retriable(result.error())) return self->fail(write, std::move(result).error());
    auto* encoded = result.ok() ? std::get_if<api::StaticAnswer>(&*result) : nullptr;
    encoded ? self->propose(write, std::move(encoded->json), applied) : self->finish(write, std::move(result));
  };
  WriteCall call{cluster::item_action(std::move(request), entry.key), entry.request_id, std::move(evaluated)};
  call.attempt = write->call.attempt;
  call.refusal = write->call.refusal;
  write->partition->get()->write(std::move(call));
}

void JournalService::propose(const WritePtr& write, std::string entry, raft::Index applied) {
  using Verdict = cluster::JournalReply::Verdict;
  auto request = api::new_journal_request(api::JournalRequest::Kind::kPropose, {}, write->table->replication->journal);
  request->number = applied;
  request->bytes = std::move(entry);
  auto replied = [self = shared_from_this(), write, request](api::Result<cluster::JournalReply> reply) {
    if (reply.ok() && reply->verdict == Verdict::kApplied)
      return self->finish(write, cluster::decode_answer(cluster::decode_journal_entry(request->bytes)->outcome).result);
    if (!reply.ok() || reply->verdict != Verdict::kConflict) {
      write->in_doubt = true;
      return reply.ok() ? self->attempt(write) : self->fail(write, std::move(reply).error());
    }
    ++self->conflicts_;
    // The exception promises that nothing was written: not by an earlier attempt, nor by another part of the batch.
    if (write->in_doubt || write->call.repeated || write->in_batch) return self->attempt(write);
    self->finish(write, api::replicated_write_conflict());
  };
  ask_voter(request, write->deadline, std::move(replied));
}

// Every error but a 500 says that nothing was done.
void JournalService::fail(const WritePtr& write, api::Error error) {
  if (write->in_doubt) return finish(write, api::Failure(api::unknown_outcome(error)));
  finish(write, api::Failure(std::move(error)));
}

void JournalService::finish(const WritePtr& write, api::Result<api::Answer> result) {
  write->call.done(std::move(result));
  if (write->handed_over.exchange(true)) start_writes(dequeue(*write));
}

}  // namespace stator::actors
