// UpkeepTask: the base of the tasks of a partition's upkeep. A task belongs to the partition's leader and runs only in the
// replica's turns, so it has no lock. It reads the store on a reader's thread, through a plain function that cannot reach the
// task. Results come back through the mailbox, and are dropped if the task has ended with its term.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "actors/runtime/continuations.h"
#include "actors/upkeep/led_partition.h"
#include "actors/upkeep/upkeep_port.h"
#include "cluster/items/item_machine.h"

namespace stator::actors {

// Ends a step. Call it once, in a turn. After a failure the next step waits for a while.
using StepDone = std::function<void(bool ok)>;

// Returns the result of work that began on a reader's thread, or nothing if it failed. Call it once, on any thread.
template <class Output>
using ReturnToTask = std::function<void(std::optional<Output>)>;

class UpkeepTask {
 public:
  // Both outlive the task.
  UpkeepTask(const LedPartition& partition, const cluster::Replica& replica);

 protected:
  const cluster::ItemMachine& machine() const { return static_cast<const cluster::ItemMachine&>(replica_.machine()); }
  // For the name of work that waits: "of table Music in partition 7".
  std::string place_name() const;

  // Runs `work` on a reader's thread, and `then` with its result in a later turn. There is no result if the readers are busy.
  template <class Input, class Output, class Then>
  void on_reader(std::optional<Output> (*work)(const LedPartition&, Input), std::remove_cvref_t<Input> input, Then then) const {
    submit<Output>(
        partition_,
        [work, input = std::move(input)](const LedPartition& partition, const ReturnToTask<Output>& finish) mutable {
          finish(work(partition, std::move(input)));
        },
        std::move(then));
  }
  // The same for work that also sends what it has read, and has its result once that is answered. It first waits for kUpkeepBytes
  // of `memory`, and may correct that through LedPartition::step_memory.
  template <class Input, class Output, class Then>
  void on_reader(os::MemoryQueue& memory, void (*work)(const LedPartition&, Input, ReturnToTask<Output>),
                 std::remove_cvref_t<Input> input, Then then) const {
    auto start = [this, work, planned = partition_, input = std::move(input),
                  then = std::move(then)](const os::MemoryLeasePtr& lease) mutable {
      submit<Output>(
          planned,
          [work, lease, input = std::move(input)](LedPartition& partition, ReturnToTask<Output> finish) mutable {
            partition.step_memory = lease.get();
            work(partition, std::move(input), [lease, finish = std::move(finish)](std::optional<Output> output) {
              lease->resize(0);
              finish(std::move(output));
            });
          },
          std::move(then));
    };
    memory.reserve(kUpkeepBytes, leader_.bind(std::move(start)));
  }

  // These write to the partition's own log, and call `then` in a later turn, when the write is applied or refused.
  void write_rows(std::vector<model::RowWrite> rows, StepDone then) const;
  void write_change(cluster::PartitionChange change, StepDone then) const;

  const LedPartition& partition_;
  const cluster::Replica& replica_;
  const UpkeepServices& services_ = partition_.services;
  const Continuations leader_;

 private:
  template <class Output, class Work, class Then>
  void submit(const LedPartition& planned, Work work, Then then) const {
    const ReturnToTask<Output> finish = leader_.bind(std::move(then));
    auto job = [work = std::move(work), partition = planned, finish = finish]() mutable { work(partition, std::move(finish)); };
    if (!services_.readers.try_submit(std::move(job), {model::WorkClass::kBackground})) finish(std::nullopt);
  }
  void write(WriteCall call, StepDone then) const;
};

}  // namespace stator::actors
