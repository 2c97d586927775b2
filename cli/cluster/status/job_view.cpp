// Reads GET /jobs, and prints its jobs as a table or as JSON.
#include "cli/cluster/status/job_view.h"

#include "api/json_fields.h"
#include "cli/server_names.h"
#include "server/output/columns.h"

namespace stator::cli {
namespace {

std::string job_limit_text(const std::string& limit) {
  if (limit == "clients") return "clients' latency";
  if (limit == "own_rate") return "its MaxWriteRequestUnits";
  if (limit == "slots") return "free slots (--memory)";
  return limit == "machine" ? "the machine's speed" : limit;
}

std::string job_time_text(uint64_t seconds) {
  if (seconds < 120) return std::to_string(seconds) + " s";
  return seconds < 7200 ? std::to_string((seconds + 30) / 60) + " min" : std::to_string((seconds + 1800) / 3600) + " h";
}

}  // namespace

std::vector<JobView> read_job_views(std::string_view json) {
  using api::json::number_field, api::json::text_field;
  api::json::Parser parser;
  const auto root = parser.parse(json);
  if (!root) return {};
  std::vector<JobView> jobs;
  for (const api::json::Value& job : api::json::objects_field(*root, "jobs")) {
    const auto rate = number_field(job, "items_per_second");
    const std::string state = text_field(job, "state").value_or("");
    if (!rate || state == "waiting" || state == "standby") continue;
    jobs.push_back({number_field(*root, "node").value_or(0), text_field(job, "kind").value_or(""),
                    text_field(job, "table").value_or(""), state, *rate, number_field(job, "remaining_seconds"),
                    text_field(job, "limited_by"), text_field(job, "waits_for")});
    const auto error = api::json::member(job, "last_error");
    if (state == "retrying" && !jobs.back().limited_by && error && error->is_object())
      jobs.back().waits_for = text_field(*error, "message");
  }
  return jobs;
}

std::string job_views_text(const std::vector<JobView>& jobs) {
  if (jobs.empty()) return {};
  std::vector<std::vector<std::string>> rows{{"job", "table", "node", "state", "items/s", "remaining", "limited by"}};
  for (const JobView& job : jobs) {
    const std::string state = job.waits_for && job.state == "running" ? "waiting" : job.state;
    // A job that makes no progress at all may be waiting for an object store that has not timed out yet.
    const bool is_limit_known = job.limited_by && (job.limited_by != "machine" || job.items_per_second != 0);
    rows.push_back({job.kind, job.table, std::to_string(job.node), state, std::to_string(job.items_per_second),
                    job.remaining_seconds ? job_time_text(*job.remaining_seconds) : "-",
                    job.waits_for.value_or(is_limit_known ? job_limit_text(*job.limited_by) : "-")});
  }
  return "\n" + columns(rows);
}

void write_job_views(const std::vector<JobView>& jobs, api::json::Writer& out) {
  if (jobs.empty()) return;
  out.key("jobs").begin_array();
  for (const JobView& job : jobs) {
    out.begin_object().key("node").integer(static_cast<int64_t>(job.node));
    out.key("kind").string(job.kind).key("table").string(job.table).key("state").string(job.state);
    out.key("items_per_second").integer(static_cast<int64_t>(job.items_per_second)).key("remaining_seconds");
    job.remaining_seconds ? out.integer(static_cast<int64_t>(*job.remaining_seconds)) : out.null();
    job.limited_by ? out.key("limited_by").string(*job.limited_by) : out.key("limited_by").null();
    if (job.waits_for) out.key("waits_for").string(*job.waits_for);
    out.end_object();
  }
  out.end_array();
}

}  // namespace stator::cli
