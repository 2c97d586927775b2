// What is known of a partition that is led here, and writes to its log.
#include "actors/upkeep/led_partition.h"

#include <spdlog/spdlog.h>

#include "cluster/items/item_machine.h"

namespace stator::actors {

LedPartition::State LedPartition::state() const {
  std::lock_guard lock(mutex_);
  return state_;
}

void LedPartition::observe(const cluster::Replica& replica, model::SpaceId space) {
  std::lock_guard lock(mutex_);
  const bool serving = replica.serving();
  if (serving && !state_.serving) state_.table.reset();
  state_.serving = serving;
  state_.alone = replica.serves_alone();
  state_.space = space;
  state_.applied = replica.applied_index();
  state_.items = replica.applied_state().items;
  state_.range_epoch = replica.applied_state().range_epoch;
  state_.counts_approximate = replica.applied_state().counts_approximate;
  if (!serving) return;
  const auto& machine = static_cast<const cluster::ItemMachine&>(replica.machine());
  state_.floor = machine.replicated().floor();
  const model::Table* table = machine.table();
  if (table && (!state_.table || state_.table->schema_version != table->schema_version)) {
    state_.table = std::make_shared<const model::Table>(*table);
    state_.captured = replica.newest_evaluated();
  }
}

void LedPartition::stop() {
  std::lock_guard lock(mutex_);
  state_.serving = false;
}

bool LedPartition::know_range_epoch(uint32_t epoch) {
  std::lock_guard lock(mutex_);
  return std::exchange(state_.known_range_epoch, epoch) != epoch;
}

void LedPartition::write_rows(std::vector<model::RowWrite> rows, std::function<void(bool)> then) const {
  WriteCall call;
  call.rows = std::make_shared<const std::vector<model::RowWrite>>(std::move(rows));
  call.done = [then = std::move(then)](const api::Result<api::Answer>& result) { then(result.ok()); };
  mailbox->push(std::move(call));
}

void LedPartition::write_change(cluster::PartitionChange change, StepDone done) const {
  WriteCall call;
  call.change = std::make_shared<const cluster::PartitionChange>(std::move(change));
  call.done = [partition = id, done = std::move(done)](const api::Result<api::Answer>& result) {
    if (!result.ok()) spdlog::debug("partition {}: {}", partition.value, result.error().message);
    done(result.ok());
  };
  mailbox->push(std::move(call));
}

}  // namespace stator::actors
