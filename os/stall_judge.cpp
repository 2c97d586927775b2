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

StallCause disk_cause(const ThreadActivity& thread) {
  return thread.disk == DiskUse::kRoom ? StallCause::kRoom : StallCause::kDisk;
}

}  // namespace

void StallJudge::Stall::observe(StallCause cause) {
  ++samples;
  unexplained = std::clamp<int64_t>(unexplained + (cause == StallCause::kUnexplained ? 1 : -1), 0, kStuckExitSamples);
  lacks_room = std::clamp<int64_t>(lacks_room + (cause == StallCause::kRoom ? 1 : -1), 0, kStuckSamples);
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
  std::map<int, Stall> reads;
  std::map<int, int64_t> writes;
  for (const auto& [id, thread] : activity.threads) {
    const auto before = previous_.threads.find(id);
    const bool is_known = before != previous_.threads.end();
    const bool is_same_call = is_known && before->second.disk_call == thread.disk_call;
    if (thread.disk == DiskUse::kWrite && is_same_call) writes[id] = writes_[id] + 1;
    if (!activity.executors.contains(thread.executor)) continue;
    if (is_known && before->second.job == thread.job) jobs[id] = jobs_[id];
    if (thread.disk == DiskUse::kRead) reads[id] = is_same_call ? reads_[id] : Stall{};
  }
  queues_ = std::move(queues);
  jobs_ = std::move(jobs);
  reads_ = std::move(reads);
  writes_ = std::move(writes);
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

  std::set<std::string> stuck;
  std::set<std::string> background;
  wants_states_ = false;
  // `stage` is that of the waiting work. A job that merely takes long has none, and counts only once it sleeps without a cause.
  const auto conclude = [&](Stall& stall, const ExecutorActivity& executor, std::optional<model::Stage> stage) {
    stall.observe(verdict.cause);
    wants_states_ = wants_states_ || stall.samples >= kInspectAfterSamples;
    if (stall.is_deadlock() || (stage && stall.samples >= kStuckSamples)) stall.stuck = true;
    const bool is_excused = has_peers_ && stall.lacks_room >= kStuckSamples / 4;
    if (stall.stuck) (executor.stage && !is_excused ? stuck : background).insert(executor.name);
    if (executor.stage && (stage || stall.stuck)) {
      // The work may have arrived just before the first sample.
      const int64_t millis = std::min<int64_t>((stall.samples - 1) * 1'000 / kStallSamplesPerSecond, UINT32_MAX - 1);
      uint32_t& longest = verdict.stalls.waiting_ms[stage.value_or(model::Stage::kExecutors)];
      longest = std::max(longest, static_cast<uint32_t>(millis));
    }
    const bool is_over = stall.samples >= kStuckExitSamples && stall.unexplained >= kStuckExitSamples / 2;
    if (verdict.cause == StallCause::kUnexplained && (is_over || (exits_early && stall.is_deadlock())))
      verdict.exit = StallExit::kStuck;
  };
  const auto executor_of = [&](int thread) -> const ExecutorActivity& {
    return activity.executors.at(activity.threads.at(thread).executor);
  };
  for (auto& [id, stall] : queues_) {
    const ExecutorActivity& executor = activity.executors.at(id);
    conclude(stall, executor, executor.stage.value_or(model::Stage::kExecutors));
  }
  // The thread that writes may be a helper of the job that waits for it.
  const bool write_hangs = std::ranges::any_of(writes_, [](const auto& write) { return write.second >= kStuckSamples; });
  for (auto& [thread, stall] : jobs_) {
    conclude(stall, executor_of(thread), std::nullopt);
    if (write_hangs && stall.samples >= kStuckSamples) background.insert(executor_of(thread).name);
    if (const auto stage = executor_of(thread).stage) ++verdict.stalls.pending[*stage];
  }
  for (auto& [thread, stall] : reads_) {
    conclude(stall, executor_of(thread), model::Stage::kReading);
    if (executor_of(thread).stage) ++verdict.stalls.pending[model::Stage::kReading];
  }
  for (const auto& [id, executor] : activity.executors) {
    if (executor.waiting && executor.stage) ++verdict.stalls.pending[*executor.stage];
  }

  if (write_hangs && stuck.empty() && background.empty()) background.insert("disk-writes");  // such as a compaction's
  for (const std::string& name : stuck) background.erase(name);
  verdict.stalls.stuck = model::joined(stuck, ",");
  verdict.stalls.background = model::joined(background, ",");
  previous_ = std::move(activity);
  return verdict;
}

}  // namespace stator::os
