// DescribeContinuousBackups. Pure.
#include <algorithm>

#include "api/operations/backups/backup_operations.h"
#include "api/operations/backups/continuous_backups.h"
#include "api/operations/shared/record_fields.h"
#include "api/operations/shared/table_description.h"
#include "api/shapes/table_shapes.h"

namespace stator::api {
namespace {

using namespace shapes;

constexpr uint64_t kMicrosOfDay = 86'400'000'000;

constexpr Member kMembers[] = {
    {"TableName", &kTableNameOrArn, kRequired},
};
constexpr Shape kInput = structure_of("DescribeContinuousBackupsInput", kMembers);

Evaluation evaluate_describe_continuous(const TableView& tables, const Request& request, model::Stamp now) {
  const model::Table* table = find_table(tables, request);
  if (table == nullptr) return backup_table_not_found(request.table_name).error;
  return Answer(continuous_backups(find_recovery(tables, *table), now));
}

model::Stamp first_moment_of(const Timeline& timeline) {
  return timeline.latest == model::Stamp{} ? timeline.since : timeline.earliest;
}

}  // namespace

model::Stamp earliest_restorable(const RecoveryRecord& recovery, model::Stamp now) {
  const model::Stamp horizon{now.micros - std::min(now.micros, recovery.days * kMicrosOfDay)};
  const auto first =
      std::ranges::find_if(recovery.earlier, [&](const Timeline& one) { return !one.retired && one.latest >= horizon; });
  return std::max(first_moment_of(first == recovery.earlier.end() ? recovery.current() : *first), horizon);
}

std::optional<std::string> gap_at(const RecoveryRecord& recovery, model::Stamp time) {
  const model::Stamp resumes = first_moment_of(recovery.timeline_at(time));
  // After a gap, a later moment of the same second must not stand in: it would have writes that the client wants to be rid of.
  const bool follows_gap =
      std::ranges::any_of(recovery.earlier, [&](const Timeline& one) { return !one.retired && one.latest < time; });
  if (follows_gap ? time >= resumes : time.seconds() >= resumes.seconds()) return std::nullopt;
  model::Stamp ended;
  bool foreign = false;
  for (const Timeline& one : recovery.earlier) {
    if (one.latest >= time || one.latest < ended) continue;
    ended = one.latest;
    foreign = !one.owned;
  }
  return "The archive has a gap from " + time_text(ended) + " to " + time_text(resumes) + ": choose a time before or after it" +
         (foreign ? ". The data folder was copied, put back or repaired; `stator restore --at` also reads its other history" : "");
}

model::Stamp moment_in_second(const RecoveryRecord& recovery, model::Stamp second, model::Stamp now) {
  const Timeline timeline = recovery.timeline_at(second);
  const model::Stamp first = first_moment_of(timeline);
  if (second >= first || timeline.latest != model::Stamp{}) return std::max(second, first);
  // The items have not been read yet. The later the moment, the more likely the timeline will have it.
  return std::max(first, std::min(now, model::Stamp{second.micros + kMicrosOfSecond - 1}));
}

StaticAnswer continuous_backups(const std::optional<RecoveryRecord>& recovery, model::Stamp now) {
  StaticAnswer answer;
  json::Writer out(answer.json);
  out.begin_object().key("ContinuousBackupsDescription").begin_object().key("ContinuousBackupsStatus").string("ENABLED");
  out.key("PointInTimeRecoveryDescription").begin_object();
  out.key("PointInTimeRecoveryStatus").string(recovery ? "ENABLED" : "DISABLED");
  if (recovery) {
    out.key("RecoveryPeriodInDays").integer(recovery->days);
    // Whole seconds, as restores name them. The latest is in the archive; restores to a later one wait for it.
    const int64_t earliest = model::Stamp{earliest_restorable(*recovery, now).micros + kMicrosOfSecond - 1}.seconds();
    model::Stamp latest = recovery->latest;
    for (const Timeline& one : recovery->earlier) latest = std::max(latest, one.latest);
    out.key("EarliestRestorableDateTime").number(static_cast<double>(earliest));
    out.key("LatestRestorableDateTime").number(static_cast<double>(std::max<int64_t>(earliest, latest.seconds())));
  }
  out.end_object().end_object().end_object();
  return answer;
}

constinit const RecordOperation kDescribeContinuousBackups("DescribeContinuousBackups", kInput, false, read_table_request,
                                                           evaluate_describe_continuous);

}  // namespace stator::api
