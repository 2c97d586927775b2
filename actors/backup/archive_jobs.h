// ArchiveJobs: keeps the backup actor's scheduler in line with each plan (backup_planner.h), and gives all of the archive's jobs
// the same pools, backoff, metrics and logging. Part of the backup actor's state.
#pragma once

#include <array>
#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "actors/backup/archive_client.h"
#include "actors/backup/backup_maker.h"
#include "actors/backup/recovery_archiver.h"
#include "actors/runtime/blocking_pool.h"
#include "actors/runtime/scheduler.h"

namespace stator::actors {

// Of each ArchiveLane at once, on a node with enough memory; others wait. So recovery never waits for long jobs.
inline constexpr size_t kArchiveJobsMax = 8;
inline constexpr uint32_t kArchiveWarningsMax = 5;  // log lines a minute: an unreachable archive fails all jobs

// Tells group 0 why the job waits; an empty `reason` means that it goes on. The report may be lost, so repeat the call.
void publish_wait_reason(NodeContext& node, const std::string& name, const std::string& reason);

enum class ArchiveLane : uint8_t {
  kShort,     // claims and deletions; never cancelled
  kRecovery,  // visits of tables with point-in-time recovery
  kLong,      // backups, restores, exports and imports
  kBulk,      // bulk puts, which their users may slow down to last for days
};

// What a job keeps from one step to the next. The plain members belong to the running step.
struct ArchiveJobMemory {
  std::atomic<bool> cancellable{false};     // a step is running, and not in the short lane
  std::atomic<uint64_t> archived_until{0};  // of a recovery: Stamp::micros
  std::atomic<bool> continues{false};       // the last step left work for the next, which should follow at once
  std::atomic<bool> archive_full{false};    // the steps have kept failing for that reason
  std::atomic<uint64_t> idle_at_claim{0};   // of a recovery whose table was idle: the time of the claim before that visit
  std::atomic<bool> awaits_turn{false};     // its description says that its lane is full
  std::atomic<uint64_t> enabled{0};         // of a recovery: when it was turned on, according to the latest visit
  std::atomic<bool> has_progress{false};    // another node would have to repeat work
  RepeatedFinding no_room;
  RepeatedFinding emptied;  // the folder of a cancelled backup
  RecoveryArchiver::Memory recovery;
  BackupAttempt backup;
};

struct ArchiveJob {
  using Work = std::function<ArchiveResult<void>(ArchiveJobMemory& memory, uint32_t failures)>;
  std::string kind;
  std::string subject = {};
  std::string table = {};
  ArchiveLane lane = ArchiveLane::kShort;
  JobDuration interval{};
  Work work = {};  // runs in a pool, so it captures the plan's values by copy
  // The names of jobs that cannot begin before this one succeeds. Their descriptions show its error.
  std::vector<std::string> dependents = {};
};

class ArchiveJobs {
 public:
  ArchiveJobs(Scheduler& scheduler, ArchiveClient& client) : scheduler_(scheduler), client_(client) {}

  // This node should run the job.
  void want(ArchiveJob job);
  // Group 0 still has the job's record, whichever node should run it.
  void keep(const std::string& name) { recorded_.insert(name); }
  // The job's next step comes soon, unless the last one failed.
  void hurry(const std::string& name, JobTime now);
  // ArchiveJobMemory::has_progress, or false.
  bool has_progress(const std::string& name) const;
  bool found_archive_full(const std::string& name) const;
  // ArchiveJobMemory::idle_at_claim, or 0.
  model::Stamp idle_at_claim(const std::string& name) const;
  // Whether a visit is still running that began before recovery was turned on again at `enabled`.
  bool runs_outdated_visit(const std::string& name, model::Stamp enabled) const;
  // Removes the jobs that were not wanted since the last call, and cancels those that were not kept either.
  void end_plan();
  // Some job is no longer wanted, but its step has not ended.
  bool winding_down() const { return winding_down_; }
  // Waits for the running steps.
  void stop();

 private:
  size_t affordable_steps(size_t lane) const;
  void run_step(const ArchiveJob& job, const std::string& name, ArchiveJobMemory& memory, const JobStep& step);
  void warn(const std::string& name, const std::string& error);

  Scheduler& scheduler_;
  ArchiveClient& client_;
  std::map<std::string, std::shared_ptr<ArchiveJobMemory>> memories_;  // of all jobs in the scheduler
  std::set<std::string> wanted_;
  std::set<std::string> recorded_;
  bool winding_down_ = false;
  std::array<std::atomic<size_t>, 4> running_{};  // steps, by lane

  const Continuations actor_{scheduler_.post()};
  JobTime warnings_since_{};
  uint32_t warnings_ = 0;
  std::array<BlockingPool, 4> pools_{{{"archive-short", kArchiveJobsMax},
                                      {"archive-visit", kArchiveJobsMax},
                                      {"archive-long", kArchiveJobsMax},
                                      {"archive-bulk", kArchiveJobsMax}}};
};

}  // namespace stator::actors
