// Job: one piece of background work, as an actor describes it to its Scheduler (scheduler.h). JobStep: one run of it.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "model/ids.h"

namespace stator::actors {

class BlockingPool;

using JobClock = std::chrono::steady_clock;
using JobTime = JobClock::time_point;
using JobDuration = JobClock::duration;

// Where a job runs. Elsewhere it is on standby, and a step that is still running is cancelled.
enum class JobScope : uint8_t { kEveryNode, kMetadataLeader, kPartitionLeader };

// What a job waits for between its pieces of work.
enum class JobPacing : uint8_t { kBudget, kOwnRate, kNone };

// The pause after a failed step: `first`, doubled with each further failure up to `max`. Zero: the job's interval.
struct JobRetry {
  JobDuration first{};
  JobDuration max{};
};

// A step lasts until the last copy of this handle is destroyed, and succeeds unless fail() was called. So a synchronous step just
// returns, and an asynchronous one captures the handle in its callbacks. Any thread.
class JobStep {
 public:
  struct Shared;
  explicit JobStep(std::shared_ptr<Shared> shared) : shared_(std::move(shared)) {}

  // The step should end soon: it was cancelled, timed out or left its scope, or its actor is stopping.
  bool cancelled() const;
  // The step will be retried. Of several errors the first is kept.
  void fail(std::string error) const;
  // The job is complete, and is removed when this step ends.
  void finish_job() const;
  // In Job::unit. `total` 0: unknown.
  void set_progress(uint64_t done, uint64_t total = 0) const;
  // Only this counts for the job's rate. A total that is exceeded was a wrong estimate, and becomes unknown.
  void add_progress(uint64_t done) const;
  void set_pacing(JobPacing pacing) const;
  // The time at which the scheduler started the step.
  JobTime started() const;
  // Of the steps before this one.
  uint32_t consecutive_failures() const;

 private:
  std::shared_ptr<Shared> shared_;
};

struct Job {
  // A label of the job metrics, so one of a fixed set: "backup".
  std::string kind;
  // Tells jobs of one kind apart: a backup's id. Empty if there is only one.
  std::string subject = {};
  std::string table = {};  // for operators; may be empty
  JobScope scope = JobScope::kEveryNode;
  model::PartitionId partition = {};  // with kPartitionLeader
  JobDuration interval{};             // from the start of one step to the start of the next
  JobDuration delay{};                // before the first step
  JobDuration min_pause{};            // from the end of a successful step to the start of the next
  JobRetry retry = {};
  // A step that takes longer is cancelled and counts as failed, and the next one does not wait for it. Zero: no limit.
  JobDuration timeout{};
  // For steps whose cost grows with what the node holds: the job pauses long enough to use at most 2% of a processor.
  bool paced = false;
  // Null: the step runs on the actor's thread and must not block. Otherwise it runs in this pool, which outlives the job.
  BlockingPool* pool = nullptr;
  std::string unit = {};  // of its progress: "items". Empty: it reports none
  std::function<void(const JobStep&)> step = {};

  // Unique within a node.
  std::string name() const { return subject.empty() ? kind : kind + "/" + subject; }
};

}  // namespace stator::actors
