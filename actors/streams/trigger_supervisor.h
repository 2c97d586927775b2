// TriggerSupervisor: the streams actor's jobs for triggers and Kinesis destinations. Their steps call the API and wait for its
// answers, so they take turns on one thread of their own.
#pragma once

#include <chrono>
#include <vector>

#include "actors/runtime/blocking_pool.h"
#include "actors/runtime/job.h"
#include "actors/runtime/node_context.h"
#include "consumers/trigger_options.h"
#include "consumers/trigger_runner.h"

namespace stator::actors {

inline constexpr char kTriggersJob[] = "triggers";

class TriggerSupervisor {
 public:
  // The references outlive it.
  TriggerSupervisor(NodeContext& context, monitoring::Metrics& metrics, const consumers::TriggerOptions& options,
                    std::function<uint64_t()> node_id, consumers::IdleMembers* idle_members);
  ~TriggerSupervisor() { stop({}); }

  std::vector<Job> jobs();
  // Any thread.
  monitoring::Problems problems() const { return runner_.problems(); }
  // Blocks, as TriggerRunner::stop(). No step runs afterwards.
  void stop(std::chrono::milliseconds timeout);

 private:
  consumers::TriggerRunner runner_;
  BlockingPool pool_{"triggers", 1};
};

}  // namespace stator::actors
