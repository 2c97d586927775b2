// Item operations between the overlay and the log.
#include "cluster/items/item_machine.h"

#include "cluster/items/write_rules.h"
#include "model/assert.h"

namespace stator::cluster {
namespace {

std::vector<AppliedRequest> take_applied_requests(WriteBodyView& write) {
  std::vector<AppliedRequest> requests;
  for (WriteOperationView& operation : write.operations) {
    if (operation.request_id) requests.push_back({*operation.request_id, api::Answer(std::move(*operation.outcome))});
  }
  for (Refusal& refusal : write.refusals) requests.push_back({refusal.request_id, api::Failure(std::move(refusal.error))});
  return requests;
}

}  // namespace

// The entry that deletes the table also closes its shard, so a change behind it would have no record. New writes are refused from
// here on, and the entry waits for the transactions that hold locks, since their clients may have been answered already.
bool ItemMachine::prepare_schema(const model::Table& next) {
  const bool deleting = next.deleted != model::Stamp{};
  evaluator_.set_deleting(deleting);
  return !deleting || shards().open() == nullptr || locks().empty();
}

// Each at its own item: who waits holds up nobody elsewhere.
bool ItemMachine::waits(Command& command, uint64_t now_micros) {
  resident_.set_clock(now_micros);  // for the evaluation that follows
  if (locks().empty() || !command.patient) [[likely]] return false;
  const std::optional<AwaitedLock> lock = awaited_lock(command.action, locks());
  if (!lock) return lock_waits_.yields(command, now_micros);
  if (command.waits_since_micros == 0) command.waits_since_micros = now_micros;
  const uint64_t until = command.waits_since_micros + lock->timeout_micros;
  if (until <= now_micros) {
    command.patient = false;
    return false;
  }
  const std::string key(lock->key);  // it may point into the command
  lock_waits_.wait(key, std::move(command), until);
  return true;
}

std::vector<Command> ItemMachine::resumed(uint64_t now_micros) {
  if (lock_waits_.empty()) [[likely]] return {};
  return lock_waits_.take(now_micros);
}

void ItemMachine::take(const Command& command, api::Effects& effects, raft::Index index, model::Stamp stamp) {
  for (const model::RowWrite& row : effects.rows) {
    resident_.propose(row, index);
    if (row.kind == model::RowKind::kLock && !row.value) lock_waits_.release(row.key);
  }
  entry_.add(command, effects, index, stamp);
}

bool ItemMachine::take_refusal(const RequestId& id, const api::Error& error) {
  entry_.add_refusal(id, error);
  return true;
}

std::vector<Command> ItemMachine::step_down() {
  entry_.clear();
  resident_.step_down();
  evaluator_.step_down();
  std::vector<Command> parked = working_.clear();
  for (Command& command : lock_waits_.clear()) parked.push_back(std::move(command));
  return parked;
}

model::Result<std::vector<AppliedRequest>, LogEntryError> ItemMachine::apply(const LogHeader& header, std::string_view body,
                                                                             ApplyResult& result) {
  std::vector<AppliedRequest> none;
  activity_.marks.entry(header.index);
  switch (header.kind) {
    case LogKind::kWrite: {
      auto write = decode_write_body(body);
      if (!write.ok()) return model::Failure(write.error());
      if (!resident_.apply_write(header, *write, result, activity_)) return model::Failure(LogEntryError::kMalformed);
      return take_applied_requests(*write);
    }
    case LogKind::kSchema: {
      auto table = decode_schema_body(body);
      if (!table.ok()) return model::Failure(table.error());
      resident_.apply_schema(header, std::move(*table), result);
      return none;
    }
    case LogKind::kSplit: {
      const auto split = decode_split_body(body);
      if (!split.ok()) return model::Failure(split.error());
      resident_.apply_split(header, *split, result);
      lock_waits_.release_from(split->at);
      return none;
    }
    case LogKind::kRoll: {
      const auto roll = decode_roll_body(body);
      if (!roll.ok()) return model::Failure(roll.error());
      resident_.apply_roll(header, *roll, result);
      return none;
    }
    case LogKind::kNoop:
    case LogKind::kMembership:
    case LogKind::kCounts:
      return none;
    case LogKind::kMetadata:
      break;
  }
  return model::Failure(LogEntryError::kMalformed);
}

model::Result<std::vector<AppliedRequest>, LogEntryError> ItemMachine::recall(const LogHeader& header,
                                                                              std::string_view body) const {
  if (header.kind != LogKind::kWrite) return std::vector<AppliedRequest>();
  auto write = decode_write_body(body);
  if (!write.ok()) return model::Failure(write.error());
  return take_applied_requests(*write);
}

model::Result<StateMachine::Install, LogEntryError> ItemMachine::prepare_install(const std::vector<StoredRow>& rows) {
  auto installed = std::make_shared<ResidentRows>();
  for (const StoredRow& row : rows) {
    if (!installed->restore(row)) return model::Failure(LogEntryError::kMalformed);
  }
  return Install([this, installed] {
    STATOR_ASSERT(working_.empty() && entry_.empty(), "followers install snapshots, and evaluate nothing");
    resident_ = std::move(*installed);
  });
}

}  // namespace stator::cluster
