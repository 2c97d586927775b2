// Job status, its totals by kind, and its JSON.
#include "actors/runtime/job_board.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include "api/imports/encoding.h"
#include "api/json.h"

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

// `unix_time` converts a JobTime.
template <class UnixTime>
void write_job_status(api::json::Writer& out, const std::string& name, const JobStatus& job, const UnixTime& unix_time) {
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
  if (const auto job = jobs_.find(name); job != jobs_.end()) job->second.done += done;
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
  job.last_error = printable_job_error(*error);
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
  for (const bool failing : {true, false}) {
    for (const auto& [name, job] : jobs_) {
      if ((job.state == JobState::kRetrying) != failing || listed == kJobsListedMax) continue;
      ++listed;
      write_job_status(out, name, job, unix_time);
    }
  }
  out.end_array().end_object();
  return text;
}

}  // namespace stator::actors
