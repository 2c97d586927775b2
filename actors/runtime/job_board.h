// JobBoard: the status of all jobs of a node, for GET /jobs and the metrics. Schedulers write it; any thread may read it.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "actors/runtime/job.h"
#include "os/mutex.h"

namespace stator::actors {

inline constexpr size_t kJobsListedMax = 1000;
inline constexpr size_t kJobErrorBytesMax = 1024;
inline constexpr size_t kJobSamplesMax = 11;

enum class JobState : uint8_t {
  kWaiting,   // for its next step
  kQueued,    // it is due, and its pool is full
  kRunning,   // a step is in progress
  kRetrying,  // its last step failed; it stays in this state until one succeeds
  kStandby,   // this node is outside its scope
};

struct JobStatus {
  std::string kind;
  std::string actor;
  std::string table;
  std::string unit;
  JobScope scope = JobScope::kEveryNode;
  JobState state = JobState::kWaiting;
  uint64_t done = 0;   // progress of the current or the last step
  uint64_t total = 0;  // 0: unknown
  uint64_t steps = 0;  // that have ended
  uint64_t failures = 0;
  uint32_t consecutive_failures = 0;
  std::optional<JobTime> last_success;
  std::optional<JobTime> last_failure;
  JobTime failing_since;   // the first of the consecutive failures
  std::string last_error;  // stays after a success
  std::string waits_for;   // what keeps a running job from making progress, if anything does
  JobPacing pacing = JobPacing::kBudget;
  uint64_t added = 0;                                 // by add_progress(), in all steps
  std::vector<std::pair<JobTime, uint64_t>> samples;  // the most recent values of `added`
};

// All jobs of one kind. The counters include jobs that were removed.
struct JobTotals {
  uint64_t steps = 0;
  uint64_t failures = 0;
  std::optional<JobTime> last_success;
  std::map<JobState, uint64_t> states;
  uint64_t done = 0;
  uint64_t total = 0;
};

class JobBoard {
 public:
  // Adds the job, or updates its description.
  void describe(const std::string& name, const Job& job, const std::string& actor);
  void remove(const std::string& name);
  // These ignore a job that is not listed.
  void set_state(const std::string& name, JobState state);
  void set_progress(const std::string& name, uint64_t done, uint64_t total);
  void add_progress(const std::string& name, uint64_t done);
  void set_pacing(const std::string& name, JobPacing pacing);
  void set_wait(const std::string& name, const std::string& cause);
  void record_step(const std::string& name, const std::optional<std::string>& error, JobTime now);

  // Rates cover the last kJobSamplesMax calls. `budget_limits` says whether the node slows its jobs down for clients.
  void sample(JobTime now, bool budget_limits);

  std::optional<JobStatus> find(const std::string& name) const;
  // The jobs whose steps have done nothing but fail for at least `duration`, by name.
  std::map<std::string, JobStatus> failing(JobDuration duration) const;
  std::map<std::string, JobTotals> totals() const;
  // The answer to GET /jobs. `unix_seconds`: the wall clock at `now`. Failing jobs come first, so the limit hides them last.
  std::string json(model::NodeId node, JobTime now, double unix_seconds) const;

 private:
  mutable os::Mutex mutex_;
  std::map<std::string, JobStatus> jobs_ GUARDED_BY(mutex_);
  std::map<std::string, JobTotals> kinds_ GUARDED_BY(mutex_);  // only the counters
  bool budget_limits_ GUARDED_BY(mutex_) = false;
};

}  // namespace stator::actors
