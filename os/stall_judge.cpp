// Nobody records which thread a job waits for. So any thread that could be holding it up explains all stalls.
#include "os/stall_judge.h"

#include <algorithm>
#include <set>
#include <utility>

#include "model/text.h"

namespace stator::os {
namespace {

constexpr int64_t kStuckSamples = int64_t{kStuckAfterSeconds} * kStallSamplesPerSecond;
constexpr int64_t kStuckExitSamples = int64_t{kStuckExitAfterSeconds} * kStallSamplesPerSecond;
constexpr int64_t kStopTimeoutSamples = int64_t{kStopTimeoutSeconds} * kStallSamplesPerSecond;
// An idle event loop stays in one job for up to a second.
constexpr int64_t kInspectAfterSamples = kStallSamplesPerSecond + 2;
// A fifth of a sample's time. A thread that only polls uses less.
constexpr uint64_t kBusyCpuMs = 50;

bool is_in_disk_call(const ThreadActivity& thread) {
  return thread.disk != DiskUse::kNone || thread.state == ThreadState::kUninterruptible;
}

// The kernel does not say what an unmarked call does. It may be a page fault, or the removal of a file.
StallCause disk_cause(const ThreadActivity& thread) {
  return thread.disk == DiskUse::kRead ? StallCause::kDiskRead : StallCause::kDiskWrite;
}

}  // namespace

void StallJudge::Stall::observe(StallCause cause) {
  ++samples;
  unexplained = std::clamp<int64_t>(unexplained + (cause == StallCause::kUnexplained ? 1 : -1), 0, kStuckExitSamples);
  writing = std::clamp<int64_t>(writing + (cause == StallCause::kDiskWrite ? 1 : -1), 0, kStuckSamples);
}

bool StallJudge::Stall::is_deadlock() const { return samples >= kStuckSamples && unexplained >= kStuckSamples / 2; }

void StallJudge::begin_stop(unsigned drain_seconds) {
  if (!stop_samples_) stop_samples_ = -int64_t{drain_seconds} * kStallSamplesPerSecond;
}

// Forgets the stalls that have ended, and adds those that begin.
void StallJudge::follow_stalls(const Activity& activity) {
  std::map<uint64_t, Stall> queues;
  for (const auto& [id, executor] : activity.executors) {
    const auto before = previous_.executors.find(id);
    if (executor.waiting && before != previous_.executors.end() && before->second.finished == executor.finished)
      queues[id] = queues_[id];
  }
  std::map<int, Stall> jobs;
  for (const auto& [id, thread] : activity.threads) {
    const auto before = previous_.threads.find(id);
    if (activity.executors.contains(thread.executor) && before != previous_.threads.end() && before->second.job == thread.job)
      jobs[id] = jobs_[id];
  }
  queues_ = std::move(queues);
  jobs_ = std::move(jobs);
}

StallCause StallJudge::cause_from(int id, const ThreadActivity& thread) const {
  // A thread that finishes its jobs holds no lock for long.
  if (thread.runs_jobs && !jobs_.contains(id)) return StallCause::kUnexplained;
  if (thread.runs_jobs && is_in_disk_call(thread)) return disk_cause(thread);
  // Without the kernel's word, a long computation cannot be ruled out.
  if (thread.runs_jobs && thread.state == ThreadState::kUnknown) return StallCause::kCpu;
  const auto found = previous_.threads.find(id);
  if (found == previous_.threads.end()) return StallCause::kUnexplained;
  const ThreadActivity& before = found->second;
  // A bystander matters only while it is held up itself, because it may have a lock.
  if (thread.is_bystander && (thread.cpu_ms != before.cpu_ms || thread.disk_call != before.disk_call))
    return StallCause::kUnexplained;
  if (is_in_disk_call(thread) && is_in_disk_call(before)) return disk_cause(thread);
  if (before.state == ThreadState::kUnknown) return StallCause::kUnexplained;
  const auto is_active = [](const ThreadActivity& one) { return one.state == ThreadState::kRunnable || is_in_disk_call(one); };
  const bool works = (is_active(thread) && is_active(before)) || thread.cpu_ms >= before.cpu_ms + kBusyCpuMs;
  return works ? StallCause::kCpu : StallCause::kUnexplained;
}

StallCause StallJudge::find_cause(const Activity& activity) const {
  const auto is_known = [](const auto& entry) { return entry.second.state != ThreadState::kUnknown; };
  StallCause cause = std::ranges::any_of(activity.threads, is_known) ? StallCause::kUnexplained : StallCause::kCpu;
  for (const auto& [id, thread] : activity.threads) cause = std::max(cause, cause_from(id, thread));
  return cause;
}

StallVerdict StallJudge::judge(Activity activity) {
  follow_stalls(activity);
  StallVerdict verdict{.cause = find_cause(activity)};
  if (stop_samples_ && ++*stop_samples_ >= kStopTimeoutSamples) verdict.exit = StallExit::kStopTimeout;
  // A deadlock would block the orderly stop too.
  const bool exits_early = stop_samples_ && *stop_samples_ >= 0;

  std::set<std::string> names;
  wants_states_ = false;
  const auto conclude = [&](Stall& stall, uint64_t executor, bool work_waits) {
    stall.observe(verdict.cause);
    wants_states_ = wants_states_ || stall.samples >= kInspectAfterSamples;
    const bool left_to_peers = has_peers_ && stall.writing >= kStuckSamples / 4;
    if (stall.is_deadlock() || (work_waits && stall.samples >= kStuckSamples && !left_to_peers)) stall.stuck = true;
    if (stall.stuck) names.insert(activity.executors.at(executor).name);
    const bool is_over = stall.samples >= kStuckExitSamples && stall.unexplained >= kStuckExitSamples / 2;
    if (verdict.cause == StallCause::kUnexplained && (is_over || (exits_early && stall.is_deadlock())))
      verdict.exit = StallExit::kStuck;
  };
  for (auto& [executor, stall] : queues_) conclude(stall, executor, /*work_waits=*/true);
  for (auto& [thread, stall] : jobs_) conclude(stall, activity.threads.at(thread).executor, /*work_waits=*/false);

  verdict.executors = model::joined(names, ",");
  previous_ = std::move(activity);
  return verdict;
}

}  // namespace stator::os
