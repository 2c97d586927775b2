// Job status, its totals by kind, and its JSON.
#include "actors/runtime/job_board.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include "api/imports/encoding.h"
#include "api/json.h"
#include "model/outside_text.h"

namespace stator::actors {
namespace {

std::string_view job_state_name(JobState state) {
  switch (state) {
    case JobState::kQueued:
      return "queued";
    case JobState::kRunning:
      return "running";
    case JobState::kRetrying:
      return "retrying";
    case JobState::kStandby:
      return "standby";
    case JobState::kWaiting:
      break;
  }
  return "waiting";
}

std::string_view job_scope_name(JobScope scope) {
  if (scope == JobScope::kEveryNode) return "node";
  return scope == JobScope::kMetadataLeader ? "metadata_leader" : "partition_leader";
}

// Errors quote other services, so their length and encoding are not ours.
std::string printable_job_error(const std::string& error) {
  std::string text = error.substr(0, kJobErrorBytesMax);
  if (!imports::is_utf8(text)) std::ranges::replace_if(text, [](unsigned char byte) { return byte >= 0x80; }, '?');
  return text;
}

// Such a job works through a table and then ends. Recovery also counts items, but follows the writes forever.
bool is_finite_job(const JobStatus& job) { return job.unit == "items" && job.kind != "recovery"; }

double recent_job_rate(const JobStatus& job) {
  if (job.samples.empty()) return 0;
  const std::chrono::duration<double> time = job.samples.back().first - job.samples.front().first;
  return time.count() > 0 ? static_cast<double>(job.samples.back().second - job.samples.front().second) / time.count() : 0;
}

// Returns an empty name if the job is not at work. A job that has failed once is kRetrying for all of its next step.
std::string_view job_limit_name(const JobStatus& job, bool budget_limits) {
  if (!job.waits_for.empty()) return {};
  if (job.state == JobState::kQueued) return "slots";
  if (job.state != JobState::kRunning && (job.state != JobState::kRetrying || recent_job_rate(job) == 0)) return {};
  if (job.pacing == JobPacing::kOwnRate) return "own_rate";
  return job.pacing == JobPacing::kBudget && budget_limits ? "clients" : "machine";
}

void write_job_speed(api::json::Writer& out, const JobStatus& job, bool budget_limits) {
  const double rate = recent_job_rate(job);
  out.key("items_per_second").integer(static_cast<int64_t>(std::ceil(rate))).key("remaining_seconds");
  if (rate > 0 && job.done < job.total) {
    out.integer(static_cast<int64_t>(std::ceil(static_cast<double>(job.total - job.done) / rate)));
  } else {
    out.null();
  }
  const std::string_view limit = job_limit_name(job, budget_limits);
  limit.empty() ? out.key("limited_by").null() : out.key("limited_by").string(limit);
}

int job_list_rank(const JobStatus& job) {
  if (job.state == JobState::kRetrying) return 0;
  return is_finite_job(job) ? 1 : 2;
}

// `unix_time` converts a JobTime.
template <class UnixTime>
void write_job_status(api::json::Writer& out, const std::string& name, const JobStatus& job, bool budget_limits,
                      const UnixTime& unix_time) {
  out.begin_object();
  out.key("name").string(name).key("kind").string(job.kind).key("actor").string(job.actor);
  job.table.empty() ? out.key("table").null() : out.key("table").string(job.table);
  out.key("scope").string(job_scope_name(job.scope)).key("state").string(job_state_name(job.state));
  if (job.unit.empty()) {
    out.key("progress").null();
  } else {
    out.key("progress").begin_object().key("done").integer(job.done);
    job.total == 0 ? out.key("total").null() : out.key("total").integer(job.total);
    out.key("unit").string(job.unit).end_object();
  }
  out.key("steps").integer(job.steps).key("failures").integer(job.failures);
  out.key("consecutive_failures").integer(job.consecutive_failures);
  job.last_success ? out.key("last_success").integer(unix_time(*job.last_success)) : out.key("last_success").null();
  if (job.last_failure) {
    out.key("last_error").begin_object().key("message").string(job.last_error);
    out.key("time").integer(unix_time(*job.last_failure)).end_object();
  } else {
    out.key("last_error").null();
  }
  if (!job.waits_for.empty()) out.key("waits_for").string(job.waits_for);
  if (is_finite_job(job)) write_job_speed(out, job, budget_limits);
  out.end_object();
}

}  // namespace

void JobBoard::describe(const std::string& name, const Job& job, const std::string& actor) {
  const os::MutexLock lock(mutex_);
  JobStatus& status = jobs_[name];
  status.kind = job.kind;
  status.actor = actor;
  status.table = job.table;
  status.unit = job.unit;
  status.scope = job.scope;
  kinds_.try_emplace(job.kind);
}

void JobBoard::remove(const std::string& name) {
  const os::MutexLock lock(mutex_);
  jobs_.erase(name);
}

void JobBoard::set_state(const std::string& name, JobState state) {
  const os::MutexLock lock(mutex_);
  if (const auto job = jobs_.find(name); job != jobs_.end()) job->second.state = state;
}

void JobBoard::set_progress(const std::string& name, uint64_t done, uint64_t total) {
  const os::MutexLock lock(mutex_);
  const auto job = jobs_.find(name);
  if (job == jobs_.end()) return;
  job->second.done = done;
  job->second.total = total;
}

void JobBoard::add_progress(const std::string& name, uint64_t done) {
  const os::MutexLock lock(mutex_);
  const auto found = jobs_.find(name);
  if (found == jobs_.end()) return;
  JobStatus& job = found->second;
  job.done += done;
  job.added += done;
  if (job.done > job.total) job.total = 0;
}

void JobBoard::set_pacing(const std::string& name, JobPacing pacing) {
  const os::MutexLock lock(mutex_);
  if (const auto job = jobs_.find(name); job != jobs_.end()) job->second.pacing = pacing;
}

void JobBoard::set_wait(const std::string& name, const std::string& cause) {
  const os::MutexLock lock(mutex_);
  if (const auto job = jobs_.find(name); job != jobs_.end()) job->second.waits_for = printable_job_error(cause);
}

void JobBoard::sample(JobTime now, bool budget_limits) {
  const os::MutexLock lock(mutex_);
  budget_limits_ = budget_limits;
  for (auto& [name, job] : jobs_) {
    if (!is_finite_job(job)) continue;
    if (job.added == 0) job.samples.clear();  // the time in the queue says nothing about its speed
    if (job.samples.size() == kJobSamplesMax) job.samples.erase(job.samples.begin());
    job.samples.emplace_back(now, job.added);
  }
}

void JobBoard::record_step(const std::string& name, const std::optional<std::string>& error, JobTime now) {
  const os::MutexLock lock(mutex_);
  const auto found = jobs_.find(name);
  if (found == jobs_.end()) return;
  JobStatus& job = found->second;
  JobTotals& kind = kinds_[job.kind];
  ++job.steps;
  ++kind.steps;
  if (!error) {
    job.consecutive_failures = 0;
    job.last_success = kind.last_success = now;
    return;
  }
  ++job.failures;
  ++kind.failures;
  if (job.consecutive_failures++ == 0) job.failing_since = now;
  job.last_failure = now;
  job.last_error = printable_job_error(model::redacted(*error));
}

std::optional<JobStatus> JobBoard::find(const std::string& name) const {
  const os::MutexLock lock(mutex_);
  const auto job = jobs_.find(name);
  return job == jobs_.end() ? std::nullopt : std::optional(job->second);
}

std::map<std::string, JobStatus> JobBoard::failing(JobDuration duration) const {
  const os::MutexLock lock(mutex_);
  std::map<std::string, JobStatus> found;
  for (const auto& [name, job] : jobs_) {
    const bool fails = job.consecutive_failures != 0 && job.state != JobState::kStandby;
    if (fails && *job.last_failure - job.failing_since >= duration) found.emplace(name, job);
  }
  return found;
}

std::map<std::string, JobTotals> JobBoard::totals() const {
  const os::MutexLock lock(mutex_);
  std::map<std::string, JobTotals> totals = kinds_;
  for (const auto& [name, job] : jobs_) {
    JobTotals& kind = totals[job.kind];
    ++kind.states[job.state];
    kind.done += job.done;
    kind.total += job.total;
  }
  return totals;
}

std::string JobBoard::json(model::NodeId node, JobTime now, double unix_seconds) const {
  const auto unix_time = [&](JobTime time) {
    return static_cast<int64_t>(std::floor(unix_seconds - std::chrono::duration<double>(now - time).count()));
  };
  std::string text;
  api::json::Writer out(text);
  const os::MutexLock lock(mutex_);
  out.begin_object().key("node").integer(node.value);
  out.key("omitted").integer(jobs_.size() - std::min(jobs_.size(), kJobsListedMax));
  out.key("jobs").begin_array();
  size_t listed = 0;
  for (const int rank : {0, 1, 2}) {
    for (const auto& [name, job] : jobs_) {
      if (job_list_rank(job) != rank || listed == kJobsListedMax) continue;
      ++listed;
      write_job_status(out, name, job, budget_limits_, unix_time);
    }
  }
  out.end_array().end_object();
  return text;
}

}  // namespace stator::actors
