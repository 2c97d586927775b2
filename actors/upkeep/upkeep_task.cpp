// How a task writes to its partition's log.
#include "actors/upkeep/upkeep_task.h"

#include <spdlog/spdlog.h>

#include <memory>

namespace stator::actors {

UpkeepTask::UpkeepTask(const LedPartition& partition, const cluster::Replica& replica)
    : partition_(partition),
      replica_(replica),
      leader_([mailbox = partition.mailbox](Continuation run) { mailbox->push(Resume{std::move(run)}); }) {}

std::string UpkeepTask::place_name() const {
  return "of table " + partition_.table->name + " in partition " + std::to_string(partition_.id.value);
}

void UpkeepTask::write_rows(std::vector<model::RowWrite> rows, StepDone then) const {
  WriteCall call;
  call.action = cluster::action::UpkeepRows{std::move(rows)};
  write(std::move(call), std::move(then));
}

void UpkeepTask::write_change(cluster::PartitionChange change, StepDone then) const {
  WriteCall call;
  call.action = cluster::change_action(std::move(change));
  write(std::move(call), std::move(then));
}

void UpkeepTask::write(WriteCall call, StepDone then) const {
  call.done = [id = partition_.id, then = leader_.bind(std::move(then))](const api::Result<api::Answer>& result) mutable {
    if (!result.ok()) spdlog::debug("partition {}: {}", id.value, result.error().message);
    then(result.ok());
  };
  partition_.mailbox->push(std::move(call));
}

}  // namespace stator::actors
