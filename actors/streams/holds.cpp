// Holds out of the records of backups, recoveries, restores and exports.
#include "actors/streams/holds.h"

#include <algorithm>

#include "actors/runtime/clock.h"
#include "api/operations/shared/backup_record.h"
#include "api/operations/shared/export_record.h"
#include "model/future_stamp.h"

namespace stator::actors {
namespace {

// A time from before the clock was set back is no lower bound for the timestamps of later changes.
model::Stamp unless_future(model::Stamp stamp) { return model::is_future(stamp, {wall_clock_micros()}) ? model::Stamp{} : stamp; }

}  // namespace

std::optional<api::RecoveryRecord> recovery_record_of(const cluster::ClusterState& state, const std::string& uuid) {
  const std::string* document = state.documents.find({model::DocumentKind::kRecovery, uuid});
  return document != nullptr ? api::decode_recovery(*document) : std::nullopt;
}

bool awaits_archive(const cluster::ClusterState& state, const model::Restore& restore) {
  const auto recovery = restore.backup.empty() ? recovery_record_of(state, restore.uuid) : std::nullopt;
  return recovery && recovery->awaits(restore.time);
}

Holds Holds::of(const cluster::ClusterState& state, const OpenRecords& open) {
  Holds holds;
  const api::DocumentKey running{model::DocumentKind::kRecovery, api::DocumentIndex::kOpen};
  state.documents.list_indexed(running, "", [&](const std::string& uuid, const std::string& document) {
    const auto recovery = api::decode_recovery(document);
    const model::Table* table = recovery && recovery->on() ? state.find(recovery->table) : nullptr;
    if (recovery && table != nullptr && table->uuid == uuid)
      holds.hold_changes(table->id, std::max(unless_future(recovery->latest), unless_future(recovery->current().since)));
    return true;
  });
  // This region is not told when another one's restore ends, so that holds its moment only until the archive has it.
  for (const model::Restore& granted : open.grants) {
    if (awaits_archive(state, granted)) holds.hold_moments(state, granted.uuid, {granted.time, granted.time});
  }
  for (const api::BackupRecord& backup : open.backups) {
    if (backup.status != api::BackupRecord::Status::kCreating) continue;
    holds.hold_changes(backup.table.id, unless_future(backup.created));
    if (backup.system()) holds.last_backups_.insert(backup.table.uuid);
  }
  for (const api::ExportRecord& record : open.exports)
    holds.hold_moments(state, record.uuid, {record.incremental() ? record.from : record.time, record.time});
  for (const model::Table* table : state.tables.subset(api::TableSubset::kRestoring)) {
    const std::optional<model::Restore>& restore = table->restore;
    if (!restore || restore->imports()) continue;
    if (restore->backup.empty()) {
      holds.hold_moments(state, restore->uuid, {restore->time, restore->time});
    } else {
      holds.backups_.insert(restore->backup);
    }
  }
  return holds;
}

void Holds::hold_changes(model::TableId table, model::Stamp after) {
  model::Stamp& held = changes_.emplace(table, after).first->second;
  held = std::min(held, after);
}

void Holds::hold_moments(const cluster::ClusterState& state, const std::string& uuid, Span span) {
  const auto recovery = recovery_record_of(state, uuid);
  if (!recovery) return;
  Span& held = timelines_.emplace(std::pair(uuid, recovery->timeline_at(span.to).since), span).first->second;
  held = {std::min(held.from, span.from), std::max(held.to, span.to)};
}

std::optional<model::Stamp> Holds::changes_after(model::TableId table) const {
  const auto found = changes_.find(table);
  return found == changes_.end() ? std::nullopt : std::optional(found->second);
}

std::optional<Holds::Span> Holds::reads_timeline(const std::string& uuid, model::Stamp since) const {
  const auto found = timelines_.find({uuid, since});
  return found == timelines_.end() ? std::nullopt : std::optional(found->second);
}

}  // namespace stator::actors
