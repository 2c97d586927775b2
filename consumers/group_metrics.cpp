// Chooses the groups that have series, and writes them.
#include "consumers/group_metrics.h"

#include <algorithm>
#include <chrono>
#include <cmath>
#include <deque>
#include <map>
#include <optional>
#include <tuple>

#include "consumers/kinesis_group.h"
#include "consumers/trigger_rules.h"
#include "monitoring/metrics.h"
#include "os/mutex.h"

namespace stator::consumers {
namespace {

// The rows of a deleted trigger may still be there beside those of a new one of the same name, and both have the same labels.
std::vector<GroupHealth> one_for_each_series(const std::vector<GroupHealth>& groups) {
  std::map<std::tuple<std::string, std::string_view, std::string>, size_t> positions;
  std::vector<GroupHealth> merged;
  for (const GroupHealth& group : groups) {
    const auto [at, added] =
        positions.try_emplace({group.table, group_kind(group.group), shown_group(group.group)}, merged.size());
    if (added) merged.emplace_back();
    merged[at->second] = group;  // they come in order of name, which ends with the time of creation
  }
  return merged;
}

std::vector<GroupHealth> groups_with_series(std::vector<GroupHealth> groups) {
  if (groups.size() <= kGroupSeriesMax) return groups;
  std::ranges::stable_sort(groups, std::greater<>(), &GroupHealth::lag_seconds);
  const auto lossless = [](const GroupHealth& group) { return group.given_up + group.gaps == 0; };
  groups.erase(std::remove_if(groups.begin() + kGroupSeriesMax, groups.end(), lossless), groups.end());
  groups.resize(std::min(groups.size(), kGroupSeriesMax + kLossyGroupSeriesMax));
  return groups;
}

// A group that has ended may have the labels of a new one, and may still have been in the last measurement.
void write_gap_series(const std::vector<GroupHealth>& groups, const std::deque<GroupHealth>& ended, monitoring::Scrape& out) {
  std::map<std::pair<std::string, std::string>, uint64_t> by_group;
  const auto note = [&](const GroupHealth& group) {
    uint64_t& count = by_group[{group.table, group.group}];
    count = std::max(count, group.gaps);
  };
  std::ranges::for_each(groups, note);
  std::ranges::for_each(ended, note);
  std::map<std::tuple<std::string, std::string_view, std::string>, uint64_t> by_labels;
  for (const auto& [key, count] : by_group) by_labels[{shown_group(key.second), group_kind(key.second), key.first}] += count;
  auto& gaps = out.counters("stator_stream_group_gaps_total",
                            "Times that records were trimmed before the consumer had read them.", {"group", "kind", "table"});
  for (const auto& [labels, count] : by_labels) {
    const auto& [name, kind, table] = labels;
    gaps.add({name, kind, table}, static_cast<double>(count));
  }
}

void write_group_series(const std::vector<GroupHealth>& groups, monitoring::Scrape& out) {
  auto& seconds = out.gauges("stator_stream_group_lag_seconds",
                             "Age of the oldest record that the consumer has not finished. NaN if its stream cannot be read.",
                             {"group", "kind", "table"});
  auto& records =
      out.gauges("stator_stream_group_lag_records",
                 "Records that the consumer has not finished, counted up to 100,000 per shard. NaN if a shard cannot be read.",
                 {"group", "kind", "table"});
  auto& members = out.gauges("stator_stream_group_members", "Members of the consumer group.", {"group", "kind", "table"});
  auto& failures =
      out.gauges("stator_stream_group_failures", "Failed deliveries since the consumer was created.", {"group", "kind", "table"});
  auto& dropped = out.counters("stator_stream_group_dropped_records_total",
                               "Records that the consumer gave up after failed deliveries.", {"group", "kind", "table"});
  for (const GroupHealth& group : groups) {
    const std::string name = shown_group(group.group);
    const monitoring::LabelValues labels = {name, group_kind(group.group), group.table};
    const bool unknown = !group.unreadable.empty() && group.behind == 0;
    // If only some shards can be read, their lag must still raise the alert. The count shows that there may be more.
    const bool partial = !group.unreadable.empty() && !group.no_stream;
    seconds.add(labels, unknown ? std::nan("") : group.lag_seconds);
    records.add(labels, unknown || partial ? std::nan("") : static_cast<double>(group.behind));
    members.add(labels, static_cast<double>(group.members));
    failures.add(labels, static_cast<double>(group.failures));
    dropped.add(labels, static_cast<double>(group.given_up));
  }
}

struct GroupFailure {
  std::string cause;
  std::string advice = {};  // empty: that of the problem's kind, which is about the receiver
};

// The members of a plain group are the user's processes, which may be stopped on purpose. So that is a problem only once
// StatorConsumerLag counts it as one, and while the table has a stream.
std::optional<GroupFailure> failure_without_members(const GroupHealth& group, const std::string& waiting) {
  constexpr double kUnattendedTriggerSeconds = 60;
  constexpr double kUnattendedGroupSeconds = 300;
  if (group_kind(group.group) != "group") {
    if (group.lag_seconds < kUnattendedTriggerSeconds) return std::nullopt;
    return GroupFailure{"no node runs it, and " + waiting, "The nodes' logs say why they do not run it."};
  }
  if (group.lag_seconds < kUnattendedGroupSeconds || group.no_stream) return std::nullopt;
  return GroupFailure{"it has no members, and " + waiting,
                      "Start its consumer. If the group is no longer used, run `stator stream groups delete TABLE GROUP`."};
}

// Nothing unless the group fails at `now`, in seconds since 1970. The error itself is left out: reading it takes a user's rights.
std::optional<GroupFailure> failure_of_group(const GroupHealth& group, double now) {
  constexpr double kRecentSeconds = 90;           // three times the longest pause between attempts
  constexpr double kBetweenAttemptsSeconds = 60;  // twice that pause
  constexpr double kStuckSeconds = 5;
  const std::string waiting = "its oldest record has waited for " + std::to_string(std::lround(group.lag_seconds)) + " s";
  if (group.paused) return std::nullopt;  // on purpose; the alert for its lag remains
  if (group.members == 0 && group_kind(group.group) == "group") return failure_without_members(group, waiting);
  if (group.misses_writes) {
    return GroupFailure{"the table has no stream, so it misses all writes",
                        "Run `stator table update " + group.table +
                            " --stream on`, or remove the consumer. Writes from before that are never delivered."};
  }
  const bool is_stuck = group.lag_seconds >= kStuckSeconds;
  if (is_stuck && !group.waits_for.empty()) {
    return GroupFailure{"it waits for " + group.waits_for,
                        "Delivery then resumes by itself. `stator stream groups describe TABLE GROUP` shows what waits."};
  }
  const double since_failure = now - static_cast<double>(group.problem_at);
  const bool failed = !group.problem.empty();
  // A stuck member reports each attempt, so after a longer silence it is working off its backlog.
  const bool still_fails = failed && since_failure <= group.timeout_seconds + kBetweenAttemptsSeconds;
  // The time of the failure is rounded down to a second.
  if (still_fails && is_stuck && since_failure <= group.lag_seconds + 1) return GroupFailure{waiting};
  const bool failed_recently = failed && since_failure <= kRecentSeconds;
  if (failed_recently && group.given_up != 0) return GroupFailure{"it has given up records"};
  // The lag is then unknown. A failover alone ends no member and reports no failure.
  if (!group.unreadable.empty() && !group.no_stream && (group.members == 0 || failed_recently))
    return GroupFailure{"its stream cannot be read", "`stator stream groups` shows why."};
  return group.members == 0 ? failure_without_members(group, waiting) : std::nullopt;
}

monitoring::Problems failing_groups(const std::vector<GroupHealth>& groups, double now) {
  monitoring::Problems problems;
  for (const GroupHealth& group : groups) {
    const auto failure = failure_of_group(group, now);
    if (!failure) continue;
    const std::string subject = group_subject(group.table, group.group);
    problems.push_back(
        monitoring::make_problem(monitoring::ProblemKind::kTriggerFailing, subject, subject + " is failing: " + failure->cause));
    if (!failure->advice.empty()) problems.back().advice = failure->advice;
  }
  return problems;
}

}  // namespace

std::string_view group_kind(const std::string& group) {
  if (is_kinesis_group(group)) return "kinesis";
  return shown_group(group) == group ? "group" : "trigger";
}

std::string group_subject(const std::string& table, const std::string& group) {
  const std::string kind(is_kinesis_group(group) ? "destination" : group_kind(group));
  std::string subject = kind + " " + shown_group(group) + " of table " + table;
  std::ranges::replace(subject, '\n', ' ');  // clients choose these names, and a status has one problem on each line
  return subject;
}

struct GroupMetrics::Measurement {
  os::Mutex mutex;
  std::vector<GroupHealth> groups GUARDED_BY(mutex);
  monitoring::Problems problems GUARDED_BY(mutex);  // also of the groups that have no series
  std::deque<GroupHealth> ended GUARDED_BY(mutex);  // the oldest first
  double time GUARDED_BY(mutex) = 0;                // seconds since 1970; 0: there is none
};

GroupMetrics::GroupMetrics(monitoring::Metrics& metrics) : last_(std::make_shared<Measurement>()) {
  metrics.on_collect([last = last_](monitoring::Scrape& out) {
    const os::MutexLock lock(last->mutex);
    if (last->time != 0 || !last->ended.empty()) write_gap_series(last->groups, last->ended, out);
    if (last->time == 0) return;
    out.gauge("stator_stream_groups_measured_timestamp_seconds",
              "When the consumers were last measured. The leader of the metadata does that every 10 s for the whole cluster.",
              last->time);
    write_group_series(last->groups, out);
  });
}

void GroupMetrics::set(const std::vector<GroupHealth>& groups, std::chrono::system_clock::time_point began) {
  const double time = std::chrono::duration<double>(began.time_since_epoch()).count();
  std::vector<GroupHealth> distinct = one_for_each_series(groups);
  monitoring::Problems problems = failing_groups(distinct, time);
  std::vector<GroupHealth> chosen = groups_with_series(std::move(distinct));
  const os::MutexLock lock(last_->mutex);
  last_->groups = std::move(chosen);
  last_->problems = std::move(problems);
  last_->time = time;
}

void GroupMetrics::keep_gaps(const GroupHealth& ended) {
  const os::MutexLock lock(last_->mutex);
  std::erase_if(last_->ended, [&](const GroupHealth& one) { return one.table == ended.table && one.group == ended.group; });
  last_->ended.push_back(ended);
  if (last_->ended.size() > kLossyGroupSeriesMax) last_->ended.pop_front();
}

monitoring::Problems GroupMetrics::problems() const {
  const os::MutexLock lock(last_->mutex);
  return last_->problems;
}

void GroupMetrics::clear() {
  const os::MutexLock lock(last_->mutex);
  last_->groups.clear();
  last_->problems.clear();
  last_->time = 0;
}

}  // namespace stator::consumers
