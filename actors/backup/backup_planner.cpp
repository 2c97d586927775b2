// Which node does which of the archive's work, and when.
#include "actors/backup/backup_planner.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <utility>

#include "actors/backup/archive_flush.h"
#include "actors/backup/backup_maker.h"
#include "actors/backup/bulk_putter.h"
#include "actors/backup/recovery_archiver.h"
#include "actors/backup/restore_place.h"
#include "actors/backup/table_exporter.h"
#include "actors/backup/table_importer.h"
#include "actors/backup/table_restorer.h"
#include "actors/runtime/clock.h"
#include "api/operations/shared/load_state.h"
#include "api/regions/restore_grant.h"

namespace stator::actors {
namespace {

constexpr std::chrono::seconds kIdlePlanInterval{60};  // backups also expire while nothing changes
constexpr std::chrono::seconds kCancelledBackupInterval{2};
constexpr char kUnusedObjectPrefix[] = "none/";

size_t stored_objects(const BackupAttempt& attempt) {
  return attempt.copy ? attempt.copy->base.objects.size() + attempt.copy->base.changes.size() : 0;
}

// Only running processes know where the clock has landed, so the archive has to learn of it before they end.
bool was_just_set_back(const std::vector<model::TimeSpan>& runs) {
  const model::TimeSpan& run = runs.back();
  return runs.size() > 1 && run.from < runs[runs.size() - 2].to && run.to.micros < run.from.micros + model::kClockJumpMicros;
}

// The names of the exports and restores whose time the archive of the table `uuid` does not have yet.
std::vector<std::string> jobs_awaiting_recovery(const cluster::ClusterState& state, const OpenRecords& open,
                                                const std::string& uuid, const api::RecoveryRecord& recovery) {
  std::vector<std::string> names;
  for (const api::ExportRecord& record : open.exports) {
    if (record.uuid == uuid && recovery.awaits(record.time)) names.push_back("export/" + record.id);
  }
  for (const model::Table* table : state.tables.subset(api::TableSubset::kRestoring)) {
    if (table->restore && table->restore->uuid == uuid && awaits_archive(state, *table->restore))
      names.push_back("restore/" + table->uuid);
  }
  return names;
}

// REQUIRES: the recovery is off. If the table's deletion ended it, the last backup was created at that moment.
bool has_available_last_backup(const cluster::ClusterState& state, const std::string& uuid, const api::RecoveryRecord& recovery) {
  const std::string id_then = api::backup_id({}, recovery.disabled);
  bool available = false;
  state.documents.list_indexed(api::backup_listing("SYSTEM", recovery.table), id_then.substr(0, id_then.find('-')),
                               [&](const std::string& id, const std::string& document) {
                                 const auto backup = api::decode_backup(id, document);
                                 if (!backup || backup->table.uuid != uuid)
                                   return !backup || backup->created <= recovery.disabled;
                                 available = backup->status == api::BackupRecord::Status::kAvailable;
                                 return false;
                               });
  return available;
}

}  // namespace

void BackupPlanner::plan(const JobStep& step) {
  const auto state = client_.node().state();
  now_ = step.started();
  if (state && (has_work_ || jobs_.winding_down() || now_ >= idle_until_ || has_keys_to_seal())) {
    if (state != planned_) {
      open_ = OpenRecords::of(*state);
      holds_ = Holds::of(*state, open_);
      archive_ = api::decode_archive_record(state->documents.find(api::archive_record_id()));
    }
    planned_ = state;
    has_work_ = false;
    idle_until_ = now_ + kIdlePlanInterval;
    unreadable_.clear();
    if (now_ >= kept_histories_until_) {
      kept_histories_.clear();
      kept_histories_until_ = idle_until_;
    }
    plan_archive(*state);
    for (const std::string& name : open_.unreadable) note_unreadable(name);
    for (const api::BackupRecord& backup : open_.backups) plan_backup(*state, backup);
    if (leads_metadata()) plan_expiries(*state);
    state->documents.list(model::DocumentKind::kRecovery, "", [&](const std::string& uuid, const std::string& document) {
      if (!kept_histories_.contains(uuid)) plan_recovery(*state, uuid, document);
      return true;
    });
    for (const api::ExportRecord& record : open_.exports) plan_export(*state, record);
    for (const api::BulkRecord& record : open_.bulk_puts) plan_bulk_put(*state, record);
    for (const model::Table* table : state->tables.subset(api::TableSubset::kRestoring)) {
      if (table->restore) plan_restore(*state, *table, *table->restore);
    }
    jobs_.end_plan();
  }
  if (const auto leases = client_.services().leases->end_round()) client_.services().announce_leases(*leases);
  if (!unreadable_.empty()) step.fail(*unreadable_.begin() + ": its record cannot be read, so it is skipped");
}

bool BackupPlanner::has_keys_to_seal() const {
  return client_.services().store && client_.store().has_new_master_key() && leads_metadata();
}

bool BackupPlanner::leads(const cluster::ClusterState& state, const model::Table* table) const {
  if (table == nullptr) return leads_metadata();
  const auto partitions = state.partitions_of(table->id);
  return !partitions.empty() && client_.node().leads(partitions.front()->id);
}

bool BackupPlanner::owns(const cluster::ClusterState& state, const model::Table* table, const std::string& job) {
  const ArchiveServices& services = client_.services();
  const bool can_keep = jobs_.has_progress(job) && services.can_keep_jobs();
  return services.leases->should_run(job, {.leads = leads(state, table), .can_keep = can_keep});
}

ArchiveJob::Work BackupPlanner::with_archive(Access access, ArchiveJob::Work work) {
  return [this, access, work = std::move(work)](ArchiveJobMemory& memory, uint32_t failures) {
    auto attached = access == Access::kRead ? owner_.attach_reader() : owner_.attach();
    return attached.ok() ? work(memory, failures) : attached;
  };
}

void BackupPlanner::note_unreadable(const std::string& name) {
  unreadable_.insert(name);
  if (!logged_unreadable_.insert(name).second) return;
  client_.services().metrics->archive_failures_total.Increment();
  spdlog::error("archive: {}: its record cannot be read, so it is skipped", name);
}

void BackupPlanner::plan_archive(const cluster::ClusterState& state) {
  if (!client_.services().store) return;
  if (!reached_) {
    // So that a wrong address or key shows at the start, and not with the first backup.
    const auto reach = [this](ArchiveJobMemory&, uint32_t) -> ArchiveResult<void> {
      if (const auto listed = client_.store().list(kUnusedObjectPrefix); !listed) return archive_failure(listed.error());
      reached_ = true;
      return {};
    };
    has_work_ = true;
    return jobs_.want({.kind = "archive_check", .work = reach});
  }
  if (!leads_metadata()) return;
  if (!adopted_) {
    const auto adopt = [this](ArchiveJobMemory&, uint32_t) {
      auto done = owner_.adopt_backups();
      adopted_ = done.ok();
      return done;
    };
    has_work_ = true;
    jobs_.want({.kind = "archive_adoption", .work = adopt});
  }
  // A cluster that has only read the archive needs its keys too, once the old master key is gone.
  if (has_keys_to_seal()) {
    const auto seal = [this](ArchiveJobMemory&, uint32_t) -> ArchiveResult<void> {
      const auto sealed = client_.store().seal_keys();
      if (!sealed) return archive_failure(sealed.error());
      if (*sealed != 0) spdlog::info("archive: its keys are sealed with the current master key keys={}", *sealed);
      return {};
    };
    has_work_ = true;
    jobs_.want({.kind = "archive_keys", .work = seal});
  }
  // A copy of the data folder that starts an interval later, or more, finds a token that it does not know.
  if (state.documents.find(api::archive_record_id()) == nullptr) return;
  jobs_.want({.kind = "archive_claim",
              .interval = client_.services().interval,
              .work = with_archive(Access::kWrite, [this](ArchiveJobMemory&, uint32_t) { return owner_.claim(); })});
}

void BackupPlanner::plan_expiries(const cluster::ClusterState& state) {
  const model::Stamp now{wall_clock_micros()};
  const auto is_in_use = [this](const std::string& id) { return holds_.reads_backup(id); };
  for (const api::BackupRecord& backup : expired_backups(state, now, is_in_use)) {
    const auto expire = [this, backup, now](ArchiveJobMemory&, uint32_t) -> ArchiveResult<void> {
      const auto told = client_.report({api::ArchiveStep::kBackupExpired, backup.id});
      if (told.ok() && backup.expires > now)
        spdlog::warn("archive: there are too many backups of deleted tables, so the oldest expires early table={} backup={}",
                     backup.table.name, backup.id);
      return told.ok() ? ArchiveResult<void>() : ArchiveFailure(told.error());
    };
    jobs_.want({.kind = "backup_expiry", .subject = backup.id, .table = backup.table.name, .work = expire});
  }
}

void BackupPlanner::plan_backup(const cluster::ClusterState& state, const api::BackupRecord& backup) {
  const bool removable = leads_metadata() && !holds_.reads_backup(backup.id);
  // The deletion has the name of the job that makes the backup, so it waits for an attempt that still runs here.
  ArchiveJob job{.kind = "backup", .subject = backup.id, .table = backup.table.name};
  if (backup.status == api::BackupRecord::Status::kDeleted) {
    has_work_ = true;
    kept_histories_.erase(backup.table.uuid);
    if (!removable) return;
    if (backup.system() && backup.source.empty() && logged_cancelled_.insert(backup.id).second)
      spdlog::warn("archive: the last backup of deleted table {} was given up, and its history goes too", backup.table.name);
    const bool cancelled = backup.source.empty();
    if (cancelled) job.interval = kCancelledBackupInterval;
    job.work = with_archive(Access::kWrite, [this, backup, cancelled](ArchiveJobMemory& memory, uint32_t) {
      return owner_.forget_backup(backup, cancelled ? &memory.emptied : nullptr);
    });
    return jobs_.want(std::move(job));
  }
  has_work_ = true;
  jobs_.keep("backup/" + backup.id);
  const model::Table* table = ArchiveClient::find(state, backup.table.name, backup.table.uuid);
  // A deleted table stays for its last backup.
  if (table == nullptr) table = state.find(model::deleted_table_name(backup.table.name, backup.table.id));
  if (table == nullptr || !owns(state, table, "backup/" + backup.id)) return;
  // Only the deleted table's history can make room for its last backup. The cluster keeps the items meanwhile.
  if (backup.system() && jobs_.found_archive_full("backup/" + backup.id)) {
    const auto recovery = recovery_record_of(state, table->uuid);
    if (recovery) plan_timeline_deletion(table->uuid, *recovery, HistoryUse::kOver);
    if (recovery && logged_full_.insert(backup.id).second)
      spdlog::warn("archive: it is full, so the history of deleted table {} goes before its last backup is complete",
                   backup.table.name);
  }
  job.lane = ArchiveLane::kLong;
  job.work = with_archive(Access::kWrite, [this, backup, table = *table](ArchiveJobMemory& memory, uint32_t) {
    const size_t before = stored_objects(memory.backup);
    auto made = make_backup(client_, backup, table, owner_.id(), memory.backup);
    if (stored_objects(memory.backup) > before) memory.no_room.clear();
    return made;
  });
  jobs_.want(std::move(job));
}

void BackupPlanner::plan_recovery(const cluster::ClusterState& state, const std::string& uuid, const std::string& document) {
  const std::string name = "recovery/" + uuid;
  const auto recovery = api::decode_recovery(document);
  if (!recovery) return note_unreadable(name);
  const HistoryUse use =
      recovery->on() || has_available_last_backup(state, uuid, *recovery) ? HistoryUse::kKept : HistoryUse::kOver;
  if (!recovery->on() && use == HistoryUse::kKept && !next_timeline_to_delete(uuid, *recovery, use)) {
    kept_histories_.insert(uuid);
    return;
  }
  has_work_ = true;
  if (leads_metadata() && !holds_.awaits_last_backup(uuid)) plan_timeline_deletion(uuid, *recovery, use);
  if (!recovery->on()) return;
  jobs_.keep(name);
  const model::Table* table = ArchiveClient::find(state, recovery->table, uuid);
  if (table == nullptr || !owns(state, table, name)) return;
  const auto read = holds_.reads_timeline(uuid, recovery->current().since);
  // Until the table can be restored at all, and while a restore or an export waits for it, visits follow each other at once.
  if (recovery->latest == model::Stamp{} || (read && read->to > recovery->latest)) jobs_.hurry(name, now_);
  const archive::OwnClock clock = client_.services().clock();
  if (was_just_set_back(clock.runs) || (read && clock.is_future(read->to))) jobs_.hurry(name, now_);
  const bool flushes = is_flush_pending(client_.services(), *recovery, archive_.flush);
  // An idle table's mark follows each claim. Readers get a new progress instead.
  const model::Stamp idle_at = jobs_.idle_at_claim(name);
  if (flushes || (idle_at != model::Stamp{} && (read || idle_at < archive_.claimed))) jobs_.hurry(name, now_);
  const bool awaited = flushes || read.has_value();
  const model::Stamp read_from = read ? read->from : model::Stamp{UINT64_MAX};
  const auto visit = with_archive(
      Access::kWrite, [this, table = *table, recovery = *recovery, read_from, awaited](ArchiveJobMemory& memory, uint32_t) {
        RecoveryArchiver archiver(client_, table, recovery, owner_, memory.recovery, read_from);
        const model::Stamp claimed = owner_.claimed_at();
        auto done = archiver.run(awaited);
        memory.idle_at_claim = memory.recovery.idle ? claimed.micros : 0;
        if (archiver.archived_until() != model::Stamp{}) memory.archived_until = archiver.archived_until().micros;
        memory.continues = done.ok() && archiver.has_items_left();
        return done;
      });
  const auto work = [visit, enabled = recovery->enabled](ArchiveJobMemory& memory, uint32_t failures) {
    memory.enabled = enabled.micros;
    if (memory.archived_until == 0) memory.archived_until = wall_clock_micros();  // the lag grows even if no visit succeeds
    return visit(memory, failures);
  };
  ArchiveJob job{"recovery", uuid, table->name, ArchiveLane::kRecovery, client_.services().interval, work};
  if (read) job.dependents = jobs_awaiting_recovery(state, open_, uuid, *recovery);
  jobs_.want(std::move(job));
}

// One at a time. The record goes with its current timeline, so that is the last.
std::optional<api::Timeline> BackupPlanner::next_timeline_to_delete(const std::string& uuid, const api::RecoveryRecord& recovery,
                                                                    HistoryUse use) const {
  const model::Stamp kept_from = recovery.kept_from(model::Stamp{wall_clock_micros()});
  std::vector<api::Timeline> timelines = recovery.earlier;
  if (timelines.empty() && !recovery.on()) timelines.push_back(recovery.current());
  const auto over = std::ranges::find_if(timelines, [&](const api::Timeline& one) {
    // The next timeline's first base has to know that the table had another history (recovery_archiver.cpp).
    if (!one.owned && recovery.on() && recovery.latest == model::Stamp{}) return false;
    const bool retired = one.retired && one.since != recovery.current().since;
    return (retired || use == HistoryUse::kOver || one.latest < kept_from) && !holds_.reads_timeline(uuid, one.since);
  });
  return over == timelines.end() ? std::nullopt : std::optional(*over);
}

void BackupPlanner::plan_timeline_deletion(const std::string& uuid, const api::RecoveryRecord& recovery, HistoryUse use) {
  const auto over = next_timeline_to_delete(uuid, recovery, use);
  if (!over) return;
  // Such a visit may still write to the timeline, which would void its mark or bring back deleted objects.
  if (recovery.on() && jobs_.runs_outdated_visit("recovery/" + uuid, recovery.enabled)) return;
  const auto forget = [this, uuid, recovery, timeline = *over, use](ArchiveJobMemory&, uint32_t) {
    return owner_.forget_timeline(uuid, recovery, timeline, use);
  };
  // Once recovery is off, the deletion takes the name of the visits, so it waits for one that still runs here.
  jobs_.want({.kind = recovery.on() ? "timeline_deletion" : "recovery",
              .subject = uuid,
              .table = recovery.table,
              .work = with_archive(Access::kWrite, forget)});
  if (!recovery.on()) jobs_.hurry("recovery/" + uuid, now_);
}

void BackupPlanner::plan_export(const cluster::ClusterState& state, const api::ExportRecord& record) {
  has_work_ = true;
  jobs_.keep("export/" + record.id);
  ArchiveJob job{.kind = "export", .subject = record.id, .table = record.table};
  const model::Table* table = ArchiveClient::find(state, record.table, record.uuid);
  const auto recovery = recovery_record_of(state, record.uuid);
  const api::Timeline timeline = recovery ? recovery->timeline_at(record.time) : api::Timeline{};
  // Recovery that was turned off and on again knows nothing of the time before.
  if (!recovery || (timeline.latest < record.time && (!recovery->on() || record.time < recovery->enabled))) {
    if (!leads_metadata()) return;
    api::ExportOutcome gone;
    gone.failure_code = table != nullptr ? "PointInTimeRecoveryUnavailable" : "TableNotFound";
    gone.failure_message = table != nullptr ? "Point-in-time recovery was turned off before the archive had the export's time"
                                            : "The table was deleted before the archive had the export's time";
    job.work = [this, id = record.id, gone](ArchiveJobMemory&, uint32_t) { return end_export(client_, id, 0, gone); };
    return jobs_.want(std::move(job));
  }
  const bool finds_own_moment = wants_latest(record) && client_.services().clock().is_future(record.time);
  if ((recovery->awaits(record.time) && !finds_own_moment) || !owns(state, table, "export/" + record.id)) return;
  const model::PartitionId first = table != nullptr ? state.partitions_of(table->id).front()->id : model::PartitionId{};
  job.lane = ArchiveLane::kLong;
  job.work = with_archive(Access::kRead, [this, record, timeline, first](ArchiveJobMemory&, uint32_t failures) {
    return TableExporter(client_, record, timeline, first, failures).run();
  });
  jobs_.want(std::move(job));
}

void BackupPlanner::plan_bulk_put(const cluster::ClusterState& state, const api::BulkRecord& record) {
  has_work_ = true;
  const model::Table* table = ArchiveClient::find(state, record.table, record.uuid);
  if (!leads(state, table)) return;
  // Unlike other jobs it is cancelled when the leadership moves, because the next leader goes on from its last step.
  jobs_.keep("bulk_put/" + record.id);
  ArchiveJob job{"bulk_put", record.id, record.table, ArchiveLane::kBulk};
  if (record.cancelling || table == nullptr) job.lane = ArchiveLane::kLong;  // its end must not wait for other bulk puts
  job.work = [this, id = record.id](ArchiveJobMemory&, uint32_t) { return run_bulk_put(client_, id); };
  jobs_.want(std::move(job));
}

void BackupPlanner::plan_restore(const cluster::ClusterState& state, const model::Table& table, const model::Restore& restore) {
  if (api::is_loaded_by_client(table)) return;
  ArchiveJob job{restore.imports() ? "import" : "restore", table.uuid, table.name, ArchiveLane::kLong};
  has_work_ = true;  // its partitions may have no leader yet
  const std::string name = job.kind + "/" + job.subject;
  jobs_.keep(name);
  if (!owns(state, &table, name)) return;
  if (!restore.imports()) {
    const bool finds_own_moment = wants_latest(table, restore) && client_.services().clock().is_future(restore.time);
    if (awaits_archive(state, restore) && !finds_own_moment) return;
    job.work = [this, table](ArchiveJobMemory&, uint32_t failures) { return TableRestorer(client_, table, failures).run(); };
    if (!api::remote_restore(restore)) job.work = with_archive(Access::kRead, std::move(job.work));
  } else if (const std::string* document = state.documents.find({model::DocumentKind::kImport, restore.backup});
             document != nullptr && api::decode_import(restore.backup, *document)) {
    job.work = [this, table](ArchiveJobMemory&, uint32_t failures) {
      return TableImporter(client_, table, failures).run([this] { return owner_.attach_reader().ok(); });
    };
  } else {
    job.work = [this, table](ArchiveJobMemory&, uint32_t) {
      return fail_restore(client_, table, table.restore->attempt, "The record of its import cannot be read");
    };
  }
  jobs_.want(std::move(job));
}

}  // namespace stator::actors
