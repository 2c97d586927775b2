// The archive's jobs in the scheduler.
#include "actors/backup/archive_jobs.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <utility>

#include "actors/backup/job_errors.h"
#include "actors/runtime/clock.h"
#include "cluster/metadata/state_view.h"

namespace stator::actors {
namespace {

// After a step, until this node has learned from group 0 that the work is done.
constexpr std::chrono::milliseconds kArchiveSettleTime{500};
constexpr JobRetry kArchiveRetry{std::chrono::seconds(1), std::chrono::seconds(30)};
constexpr std::chrono::minutes kArchiveWarningsPeriod{1};
constexpr std::chrono::seconds kWaitReportTimeout{5};
// Earlier progress does not show that a wait is over, since a step may repeat some work before it fails again.
constexpr std::chrono::seconds kWaitOverTime{5};
// After so many failures in a row a job follows its leader again, which may be able to reach the archive.
constexpr uint32_t kKeptJobFailuresMax = 5;
// The memory that a step reserves, by lane: for an object with its packed form, for sorting too, and for the longest lines.
constexpr std::array<uint64_t, 4> kArchiveStepBytes{0, uint64_t{20} << 20U, uint64_t{30} << 20U, uint64_t{80} << 20U};

// The scheduler would catch these too, but they must be counted and logged like other failures of the archive.
ArchiveResult<void> run_archive_work(const ArchiveJob::Work& work, ArchiveJobMemory& memory, uint32_t failures) {
  try {
    return work(memory, failures);
  } catch (const std::exception& exception) {
    return ArchiveFailure(ArchiveError{std::string("Unexpected failure: ") + exception.what()});
  }
}

}  // namespace

void publish_wait_reason(NodeContext& node, const std::string& name, const std::string& reason) {
  const auto state = node.state();
  if (!state || api::find_wait_reason(cluster::StateView(*state), name) == reason) return;
  node.call(api::archive_report_call({api::ArchiveStep::kJobWaits, name, reason}), JobClock::now() + kWaitReportTimeout,
            [](const api::Result<api::Answer>& /*result*/) {});
}

// Three lanes take memory, and all may fill at once. Each can always run one step, because jobs wait for those of other lanes.
size_t ArchiveJobs::affordable_steps(size_t lane) const {
  const uint64_t bytes = kArchiveStepBytes[lane];
  if (bytes == 0) return kArchiveJobsMax;
  const size_t least = lane == static_cast<size_t>(ArchiveLane::kLong) ? 2 : 1;  // one import must not hold up all backups
  return std::clamp<size_t>(client_.services().memory->free(running_[lane] * bytes) / 3 / bytes, least, kArchiveJobsMax);
}

void ArchiveJobs::want(ArchiveJob wanted) {
  const auto lane = static_cast<size_t>(wanted.lane);
  Job job{.kind = wanted.kind,
          .subject = wanted.subject,
          .table = wanted.table,
          .interval = wanted.interval,
          .min_pause = kArchiveSettleTime,
          .retry = kArchiveRetry,
          .pool = &pools_[lane],
          .unit = wanted.lane == ArchiveLane::kShort ? "" : "items"};
  const std::string name = job.name();
  std::shared_ptr<ArchiveJobMemory>& memory = memories_[name];
  if (!memory || !scheduler_.contains(name)) memory = std::make_shared<ArchiveJobMemory>();
  const bool lane_full = wanted.lane == ArchiveLane::kBulk && running_[lane] >= affordable_steps(lane);
  if (lane_full && !memory->cancellable && !memory->awaits_turn.exchange(true))
    publish_wait_reason(client_.node(), name, "The node already runs as many bulk puts as its --memory allows");
  job.step = [this, wanted = std::move(wanted), name, memory](const JobStep& step) { run_step(wanted, name, *memory, step); };
  scheduler_.set(std::move(job));
  wanted_.insert(name);
}

void ArchiveJobs::hurry(const std::string& name, JobTime now) { scheduler_.run_by(name, now + kArchiveSettleTime); }

bool ArchiveJobs::has_progress(const std::string& name) const {
  const auto memory = memories_.find(name);
  return memory != memories_.end() && scheduler_.contains(name) && memory->second->has_progress;
}

bool ArchiveJobs::found_archive_full(const std::string& name) const {
  const auto memory = memories_.find(name);
  return memory != memories_.end() && memory->second->archive_full;
}

model::Stamp ArchiveJobs::idle_at_claim(const std::string& name) const {
  const auto memory = memories_.find(name);
  return model::Stamp{memory == memories_.end() ? 0 : memory->second->idle_at_claim.load()};
}

bool ArchiveJobs::runs_outdated_visit(const std::string& name, model::Stamp enabled) const {
  const auto memory = memories_.find(name);
  return memory != memories_.end() && memory->second->cancellable && memory->second->enabled != enabled.micros;
}

void ArchiveJobs::end_plan() {
  for (size_t lane = 0; lane < pools_.size(); ++lane) pools_[lane].set_limit(affordable_steps(lane));
  std::erase_if(memories_, [this](const auto& job) { return !scheduler_.contains(job.first); });
  winding_down_ = false;
  uint64_t oldest = UINT64_MAX;
  for (const auto& [name, memory] : memories_) {
    // Not when only the leadership has moved: it may come back, and then the job need not begin again.
    if (memory->cancellable && !recorded_.contains(name)) scheduler_.cancel_step(name);
    if (!wanted_.contains(name)) {
      scheduler_.remove(name);
      winding_down_ = true;
    }
    if (wanted_.contains(name) && memory->continues.exchange(false)) hurry(name, JobClock::now());
    if (const uint64_t until = memory->archived_until; until != 0) oldest = std::min(oldest, until);
  }
  wanted_.clear();
  recorded_.clear();
  const uint64_t now = wall_clock_micros();
  client_.services().metrics->archive_lag_seconds.Set(oldest < now ? static_cast<double>(now - oldest) / 1e6 : 0);
}

void ArchiveJobs::stop() {
  for (BlockingPool& pool : pools_) pool.stop();
}

void ArchiveJobs::run_step(const ArchiveJob& job, const std::string& name, ArchiveJobMemory& memory, const JobStep& step) {
  const auto publish = [&](const std::string& reason) {
    if (job.lane == ArchiveLane::kLong || job.lane == ArchiveLane::kBulk) publish_wait_reason(client_.node(), name, reason);
    for (const std::string& dependent : job.dependents) publish_wait_reason(client_.node(), dependent, reason);
  };
  bool goes_on = false;
  const std::function<void()> progressed = [&] {
    if (goes_on || JobClock::now() < step.started() + kWaitOverTime) return;
    goes_on = true;
    publish({});
  };
  const ArchiveClient::StepScope scope(step, progressed);
  step.set_progress(0);
  memory.cancellable = job.lane != ArchiveLane::kShort;
  if (job.lane == ArchiveLane::kLong) memory.has_progress = true;
  if (memory.awaits_turn.exchange(false)) publish({});
  const auto lane = static_cast<size_t>(job.lane);
  client_.services().memory->change(0, kArchiveStepBytes[lane]);
  ++running_[lane];
  const auto done = run_archive_work(job.work, memory, step.consecutive_failures());
  --running_[lane];
  client_.services().memory->change(kArchiveStepBytes[lane], 0);
  memory.cancellable = false;
  const bool resumable = memory.backup.copy || memory.recovery.copy;
  memory.has_progress = resumable && (done.ok() || step.consecutive_failures() + 1 < kKeptJobFailuresMax);
  const bool full = !done.ok() && done.error().full;
  if (!full) memory.no_room.clear();
  memory.archive_full = full && memory.no_room.confirm();
  const bool waits = !done.ok() && !done.error().lasting;
  if (!waits || !client_.stopping()) publish(waits ? storable_reason(done.error().text) : "");
  monitoring::Metrics& metrics = *client_.services().metrics;
  if (done.ok()) return metrics.archive_last_success_timestamp_seconds.Set(static_cast<double>(wall_clock_micros()) / 1e6);
  step.fail(done.error().text);
  if (client_.stopping()) return;
  metrics.archive_failures_total.Increment();
  actor_.bind([this, name](const std::string& error) { warn(name, error); })(done.error().text);
}

void ArchiveJobs::warn(const std::string& name, const std::string& error) {
  const JobTime now = JobClock::now();
  if (now >= warnings_since_ + kArchiveWarningsPeriod) {
    if (warnings_ > kArchiveWarningsMax)
      spdlog::warn("archive: more work failed, and is repeated failures={}", warnings_ - kArchiveWarningsMax);
    warnings_since_ = now;
    warnings_ = 0;
  }
  if (++warnings_ <= kArchiveWarningsMax) spdlog::warn("archive: {}: {}", name, error);
}

}  // namespace stator::actors
