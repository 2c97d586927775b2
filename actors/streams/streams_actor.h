// The streams actor does everything for streams except writing and reading their records: it sees a stream through being turned
// on or off, ends the waits of readers, enforces retention, and supervises triggers and Kinesis destinations. Its jobs are listed
// in streams_actor.cpp. A shard is closed by an entry in its partition's log, so that is the leader's upkeep (shard_roller.h).
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <string>

#include "actors/router/table_drain.h"
#include "actors/runtime/job_actor.h"
#include "actors/streams/local_discards.h"
#include "consumers/idle_members.h"
#include "consumers/trigger_options.h"
#include "monitoring/problems.h"

namespace stator::monitoring {
class Metrics;
}
namespace stator::storage {
class ChangeLog;
class ReaderPool;
}  // namespace stator::storage

namespace stator::actors {

class TriggerSupervisor;

// Any thread.
class StreamsActor final : public JobActor {
 public:
  // All references outlive the actor.
  struct Parts {
    storage::ChangeLog& changes;
    storage::ReaderPool& readers;
    monitoring::Metrics& metrics;
    uint64_t retention_micros = 0;
    TableDrain::Ask ask_drained;
    consumers::TriggerOptions triggers;
    std::function<uint64_t()> node_id;
    consumers::IdleMembers* idle_members = nullptr;
    std::function<void()> release_discard_reserve = nullptr;
  };
  void start(const JobRuntime& runtime, Parts parts);

  // Group 0 has turned the stream on or off. Calls `then` once its partitions have followed, or with false after three seconds.
  // Returns false if the actor is behind or has stopped; `then` is not called in that case.
  [[nodiscard]] bool await_stream(std::string table, std::string arn, std::function<void(bool followed)> then);
  // Blocks. Call it while the node still serves. Deliveries get `timeout` to end; another node repeats those that do not.
  void stop_triggers(std::chrono::milliseconds timeout);
  // Failing triggers and Kinesis destinations. Only the leader of group 0 knows them.
  monitoring::Problems problems() const;
  // REQUIRES: start() has been called.
  LocalDiscards& local_discards() { return *local_discards_; }

 private:
  std::shared_ptr<TriggerSupervisor> triggers_;  // shared with the actor, which must not block while they stop
  std::shared_ptr<LocalDiscards> local_discards_;
};

}  // namespace stator::actors
