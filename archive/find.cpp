// The sources in an archive, and the choice among them.
#include "archive/find.h"

#include <algorithm>
#include <map>
#include <set>

#include "archive/lines.h"

namespace stator::archive {
namespace {

using Sources = std::vector<Source>;

constexpr std::string_view kLastBackupSuffix = "-00000000";  // of the id (api::last_backup)
constexpr uint64_t kLastBackupLife = 35 * 86'400'000'000ULL;
constexpr uint64_t kMicrosPerSecond = 1'000'000;
constexpr uint64_t kDefaultIntervalSeconds = 60;  // of --archive-interval

Failure not_found(std::string what) { return Failure(storage::Error{storage::ErrorCode::kNotFound, std::move(what), {}}); }

// Damage, or encryption under another cluster's master key: the other sources can still be read.
bool is_of_one_source(const storage::Error& error) {
  return error.code == storage::ErrorCode::kCorruption || error.code == storage::ErrorCode::kNotFound ||
         error.code == storage::ErrorCode::kPermission;
}

// Whether the timeline only waits for its deletion. If two copies of a data folder shared it, the other one still needs it.
bool is_retired(const ObjectStore& store, const std::string& folder, const Progress& progress) {
  const auto mark = read_manifest<Claim>(store, {folder + std::string(kRetiredName)});
  return mark && mark->token == progress.token && confirm_absent(store, shared_claim_name(progress.owner));
}

// The write of `entry` may have arrived after its attempt was withdrawn. The attempt that replaced it then has a copy of the
// right entry in its folder (backup_attempts.h). That folder's name may be the earlier one: attempts of two nodes
// overlap, and clocks are set back.
Result<BackupEntry> latest_entry(const ObjectStore& store, const ListedBackup& backup, BackupEntry entry) {
  if (backup.bases.size() == 1 && backup.bases.front() == entry.base.name) return entry;
  for (auto base = backup.bases.rbegin(); base != backup.bases.rend(); ++base) {
    const std::string name = base->substr(0, base->size() - kBaseName.size()) + std::string(kEntryName);
    const auto found = find_manifest<BackupEntry>(store, name);
    if (!found) return Failure(found.error());
    const std::optional<BackupEntry>& copy = *found;
    if (auto absent = copy ? Result<void>() : confirm_absent(store, name); !absent) return Failure(absent.error());
    if (copy && copy->owner == entry.owner) return *copy;
  }
  return entry;
}

// `unread` gets a timeline whose items were not stored yet.
Result<void> add_timeline(const ObjectStore& store, const std::string& folder, Sources& sources, Sources& unread) {
  const auto found = read_progress(store, folder);
  if (!found) return Failure(found.error());
  const std::optional<Progress>& progress = *found;
  if (!progress) return damaged_object(folder, "its " + std::string(kProgressName) + " is missing");
  if (is_retired(store, folder, *progress)) return {};
  if (progress->earliest == model::Stamp{} || progress->last_moment() < progress->earliest) {
    if (progress->table) unread.push_back({timeline_id(folder), *progress->table, {}, {}, {}, folder, progress->days});
    return {};
  }
  if (progress->bases.empty()) return damaged_object(folder, "its items are missing");
  Source source{
      timeline_id(folder), progress->table.value_or(model::Table{}), progress->earliest, progress->last_moment(), {}, folder,
      progress->days};
  if (!progress->table) {
    auto base = read_manifest<Base>(store, progress->bases.back().manifest);
    if (!base) return Failure(base.error());
    source.table = std::move(base->table);
  }
  source.history = progress->branch == model::Stamp{} ? folder : recovery_folder(source.table.uuid, progress->branch);
  source.owner = progress->owner;
  source.repeated = progress->repeated;
  source.ends_open = source.latest > progress->time;
  sources.push_back(std::move(source));
  return {};
}

Result<Sources> read_timelines(const ObjectStore& store, std::vector<std::string>& problems, Sources& unread) {
  Sources sources;
  const auto recoveries = list_recoveries(store);
  if (!recoveries) return Failure(recoveries.error());
  for (const std::string& folder : *recoveries) {
    const auto added = add_timeline(store, folder, sources, unread);
    if (!added && !is_of_one_source(added.error())) return Failure(added.error());
    if (!added) problems.push_back(added.error().text());
  }
  return sources;
}

Result<Sources> list_sources(const ObjectStore& store, std::vector<std::string>& problems, Sources& unread) {
  auto timelines = read_timelines(store, problems, unread);
  if (!timelines) return timelines;
  Sources sources = std::move(*timelines);
  const auto backups = list_backups(store);
  if (!backups) return Failure(backups.error());
  std::map<std::string, model::Stamp> deleted;  // by uuid: when
  for (const ListedBackup& listed : *backups) {
    if (!listed.has_entry && listed.bases.empty()) continue;
    const auto backup = open_listed_backup(store, listed);
    if (!backup && !is_of_one_source(backup.error())) return Failure(backup.error());
    if (!backup) {
      problems.push_back(backup.error().text());
      continue;
    }
    const Base& base = backup->snapshot.base;
    const uint64_t owner = backup->entry.owner;
    sources.push_back({listed.id, base.table, base.time, base.time, base.table.uuid + (owner == 0 ? "" : padded_digits(owner))});
    sources.back().owner = owner;
    // Group 0's stamps never go back, so this is after the table's earlier backups even if the clock was set back since.
    sources.back().latest = std::max(base.time, backup->entry.created);
    if (backup->entry.expires == model::Stamp{}) continue;
    sources.back().table_ended = backup->entry.created;
    deleted[base.table.uuid] = std::max(deleted[base.table.uuid], sources.back().latest);
  }
  // A table lives on after its last backup if the data folder was put back.
  for (Source& source : sources) {
    const auto found = deleted.find(source.table.uuid);
    source.deleted = found != deleted.end() && source.latest <= found->second;
  }
  return sources;
}

Result<uint64_t> count_changes(const ObjectStore& store, const Snapshot& snapshot) {
  uint64_t count = 0;
  const auto read = read_changes(store, snapshot, [&](const Line&) {
    ++count;
    return Result<void>();
  });
  return read ? Result<uint64_t>(count) : Failure(read.error());
}

// Whether a timeline that ends before the backup's moment is the later of the two all the same, because the backup was made while
// a clock was ahead. Both follow the same logs, so the later one has more of the changes since the backup began.
Result<bool> continues_beyond(const ObjectStore& store, const Source& timeline, const Source& backup) {
  if (timeline.recovery > recovery_folder(backup.table.uuid, backup.latest)) return true;  // it was begun afterwards
  const auto found = find_backup(store, backup.id);
  if (!found) return Failure(found.error());
  const auto read = read_progress(store, timeline.recovery);
  if (!read) return Failure(read.error());
  const std::optional<Progress>& progress = *read;
  if (!progress || progress->bases.empty()) return false;
  auto since = open_timeline(store, timeline.recovery, *progress, timeline.latest, progress->bases.front().time);
  if (!since) return Failure(since.error());
  since->base.from = found->snapshot.base.from;
  std::erase_if(since->changes, [&](const ObjectInfo& object) {
    const auto range = parse_changes_name(object.name);
    return !range || range->last < since->base.from[range->partition];
  });
  if (since->changes.empty()) return false;
  const auto in_timeline = count_changes(store, *since), in_backup = count_changes(store, found->snapshot);
  if (!in_timeline || !in_backup) return Failure(in_timeline ? in_backup.error() : in_timeline.error());
  return *in_timeline > *in_backup;
}

// Such a backup would pass for the table's latest state. It stays if the person names it.
Result<void> drop_misdated_backups(const ObjectStore& store, const Wanted& wanted, Sources& sources) {
  std::multimap<std::string, const Source*> timelines;  // by uuid
  for (const Source& one : sources) {
    if (!one.recovery.empty() && (wanted.table.empty() || one.table.name == wanted.table))
      timelines.emplace(one.table.uuid, &one);
  }
  std::set<std::string> misdated;  // ids
  for (const Source& one : sources) {
    if (!one.recovery.empty() || one.table_ended != model::Stamp{} || std::ranges::count(wanted.ids, one.id) != 0) continue;
    for (auto [at, end] = timelines.equal_range(one.table.uuid); at != end; ++at) {
      const Source& timeline = *at->second;
      if (one.owner == 0 || timeline.owner != one.owner || timeline.latest >= one.latest) continue;
      const auto later = continues_beyond(store, timeline, one);
      if (!later && !is_of_one_source(later.error())) return Failure(later.error());
      if (later && *later) misdated.insert(one.id);
    }
  }
  std::erase_if(sources, [&](const Source& one) { return misdated.contains(one.id); });
  return {};
}

std::string describe_sources(const Sources& sources) {
  std::string text;
  for (const Source& one : sources) {
    text += "\n  " + one.id + "  " +
            (one.recovery.empty() ? "backup as of " : "any moment from " + text_of(one.earliest) + " to ") + text_of(one.latest) +
            " (UTC), table created " + text_of(one.table.created) + (one.deleted ? ", deleted" : "");
  }
  return text;
}

// The latest source of each history. A backup counts only if it is later than all timelines of its table. It then continues the
// timeline of its owner, if there is one. Backups without an owner belong to any history of their table.
Sources latest_of_histories(Sources sources) {
  std::ranges::stable_sort(sources, std::ranges::greater(), &Source::latest);
  std::map<std::string, std::vector<const Source*>> timelines;  // by uuid, the latest first
  std::map<std::string, const Source*> owned_backups;           // by uuid, the latest
  for (const Source& one : sources) {
    if (!one.recovery.empty()) timelines[one.table.uuid].push_back(&one);
    if (one.recovery.empty() && one.owner != 0) owned_backups.emplace(one.table.uuid, &one);
  }
  std::map<std::string, Source> latest;
  for (Source one : sources) {
    if (one.recovery.empty()) {
      const std::vector<const Source*>& of_table = timelines[one.table.uuid];
      if (!of_table.empty() && one.latest <= of_table.front()->latest) continue;
      // It may be the latest, if it has lost the entry that names its owner.
      if (const auto owned = owned_backups.find(one.table.uuid); one.owner == 0 && owned != owned_backups.end()) {
        one.history = owned->second->history;
        one.owner = owned->second->owner;
      }
      const auto continued = std::ranges::find_if(of_table, [&](const Source* timeline) {
        return timeline->owner == one.owner || timeline->owner == 0 || one.owner == 0;
      });
      if (continued != of_table.end()) {
        one.history = (*continued)->history;
        one.recovery_days = (*continued)->recovery_days;
      }
    }
    latest.try_emplace(one.history, one);
  }
  Sources found;
  for (auto& [history, one] : latest) found.push_back(std::move(one));
  return found;
}

// Times are printed in milliseconds, and the printed first moment has to be accepted.
bool has_begun_at(const Source& source, model::Stamp time) {
  return time >= source.earliest || time.micros == source.earliest.micros / 1000 * 1000;
}

// Those among the sources of one name that the person may mean.
Sources candidates_of(Sources sources, const Wanted& wanted) {
  const auto named = [&](const Source& one) { return std::ranges::find(wanted.ids, one.id) != wanted.ids.end(); };
  if (std::ranges::any_of(sources, named)) std::erase_if(sources, [&](const Source& one) { return !named(one); });
  if (const auto time = wanted.time)
    std::erase_if(sources,
                  [&](const Source& one) { return one.recovery.empty() || !has_begun_at(one, *time) || *time > one.latest; });
  return latest_of_histories(sources);
}

// The sources of one table's chosen history: the latest, and then its other timelines.
Sources history_of(const Source& latest, const Sources& of_name) {
  Sources history{latest};
  for (const Source& one : of_name) {
    if (!one.recovery.empty() && one.history == latest.history && one.latest <= latest.latest && one.id != latest.id)
      history.push_back(one);
  }
  return history;
}

bool has_timeline(const Sources& history) {
  return std::ranges::any_of(history, [](const Source& one) { return !one.recovery.empty(); });
}

const Source* source_at(const Sources& history, model::Stamp time) {
  const auto found = std::ranges::find_if(
      history, [&](const Source& one) { return one.earliest <= time && time <= one.latest && !one.repeated.around(time); });
  return found == history.end() ? nullptr : &*found;
}

// Timelines that were being extended when the cluster was lost end within this time of each other.
uint64_t lag_micros_max(const ObjectStore& store) {
  uint64_t interval = kDefaultIntervalSeconds;
  if (const auto names = store.list(std::string(kOwnersFolder))) {
    for (const std::string& name : *names) {
      if (const auto claim = read_manifest<Claim>(store, {name})) interval = std::max(interval, claim->period_seconds);
    }
  }
  return 2 * interval * kMicrosPerSecond;
}

// The latest of the moments that most tables with a timeline have; null if there is no such table. Backups do not count, nor do
// timelines that have ended or stalled long before the newest, or one of those would take all other tables back to its time.
const Source* end_of_common_moment(const std::vector<Sources>& tables, uint64_t lag_max) {
  model::Stamp newest;
  for (const Sources& history : tables) {
    for (const Source& one : history) {
      // Stamps from the future do not make the other timelines stalled.
      const model::Stamp visited = one.repeated.visit.to == model::Stamp{} ? one.latest : one.repeated.visit.to;
      if (!one.recovery.empty()) newest = std::max(newest, std::min(one.latest, visited));
    }
  }
  const Source* best = nullptr;
  std::pair<ptrdiff_t, model::Stamp> best_rank;
  for (const Sources& history : tables) {
    if (!has_timeline(history)) continue;
    for (const Source& one : history) {
      if (one.latest.micros + lag_max < newest.micros) continue;
      const auto reaches = [&](const Sources& other) { return has_timeline(other) && source_at(other, one.latest) != nullptr; };
      const std::pair rank(std::ranges::count_if(tables, reaches), one.latest);
      if (rank <= best_rank) continue;
      best = &one;
      best_rank = rank;
    }
  }
  return best;
}

// A table that lacks the common moment is named, and comes back in its latest state: after the loss of a cluster that is better
// than no table.
void choose_common_moment(const std::vector<Sources>& tables, uint64_t lag_max, bool all, Chosen& chosen) {
  const Source* end = end_of_common_moment(tables, lag_max);
  model::Stamp newest;
  for (const Sources& history : tables) {
    const Source* common = end != nullptr ? source_at(history, end->latest) : nullptr;
    Source one = common != nullptr ? *common : history.front();
    one.moment = common != nullptr ? end->latest : one.latest;
    const std::string apart = "as of " + text_of(one.moment) + " (UTC), so transactions with other tables may be there in part";
    if (one.ends_open && one.moment == one.latest) {
      (all ? chosen.problems : chosen.notes)
          .push_back("Table '" + one.table.name + "' has stamps from a clock that was ahead. It is restored with " +
                     "all archived writes, so transactions may be there in part");
    } else if (common != nullptr) {
      newest = std::max(newest, history.front().latest);
    } else if (has_timeline(history)) {
      chosen.problems.push_back("Table '" + one.table.name + "' cannot reach the other tables' moment, " + text_of(end->latest) +
                                ": it is restored " + apart);
    } else if (tables.size() > 1 && one.recovery_days == 0) {
      chosen.notes.push_back("Table '" + one.table.name + "' has no point-in-time recovery: it comes from a backup " + apart);
    }
    chosen.sources.push_back(std::move(one));
  }
  if (end != nullptr && newest.micros > end->latest.micros + kMicrosPerSecond) {
    chosen.notes.push_back("The tables are restored as of " + text_of(end->latest) + " (UTC), where the archive of table '" +
                           end->table.name + "' ends. Others reach to " + text_of(newest) + ": --at chooses another moment");
  }
}

// A table whose only timeline has no items yet comes from a backup, with recovery turned on, or not at all.
void name_unread_tables(const Sources& unread, Sources& sources, Chosen& chosen) {
  std::set<std::string> settled;                // uuids
  std::multimap<std::string, Source*> backups;  // by uuid
  for (Source& one : sources) {
    if (one.recovery.empty()) backups.emplace(one.table.uuid, &one);
    if (!one.recovery.empty() || one.deleted) settled.insert(one.table.uuid);
  }
  for (const Source& one : unread) {
    if (!settled.insert(one.table.uuid).second) continue;
    const auto [first, last] = backups.equal_range(one.table.uuid);
    for (auto backup = first; backup != last; ++backup) backup->second->recovery_days = one.recovery_days;
    chosen.problems.push_back("Table '" + one.table.name + (first == last ? "' cannot be restored" : "' has only its backups") +
                              ": its items had not been read for recovery yet (" + one.id + ")");
  }
}

// Deleted tables are left out of a restore of all tables. One that existed at the wanted time must not go missing silently.
void name_tables_deleted_since(const Sources& sources, const Wanted& wanted, Chosen& chosen) {
  if (!wanted.table.empty() || !wanted.time) return;
  const model::Stamp time = *wanted.time;
  std::set<std::string> considered;  // uuids
  for (const Source& one : sources) {
    if (!one.deleted || std::ranges::count(wanted.ids, one.id) != 0) considered.insert(one.table.uuid);
  }
  for (const Source& one : sources) {
    if (time < one.table.created || time >= one.table_ended || !considered.insert(one.table.uuid).second) continue;
    const auto timeline = std::ranges::find_if(sources, [&](const Source& other) {
      return other.table.uuid == one.table.uuid && !other.recovery.empty() && has_begun_at(other, time) && time <= other.latest;
    });
    chosen.problems.push_back("Table '" + one.table.name + "' existed at that time, and is left out: it was deleted at " +
                              text_of(one.table_ended) + " (UTC), and its final backup (" + one.id +
                              ") has the changes until then" +
                              (timeline == sources.end() ? "" : ". To restore it as of that time, give --id " + timeline->id));
  }
}

// The archive has only a table's latest settings. A time to live from after the moment would delete the restored items, and may
// be the very reason for the restore.
void leave_later_expiry_off(Chosen& chosen) {
  for (Source& one : chosen.sources) {
    model::TimeToLive& expiry = one.table.time_to_live;
    if (one.recovery.empty() || expiry.changed <= one.moment) continue;
    chosen.notes.push_back("Table '" + one.table.name + "' gets no time to live: that was turned " +
                           (expiry.enabled ? "on" : "off") + " at " + text_of(expiry.changed) +
                           " (UTC), after the restored moment");
    expiry = {};
  }
}

}  // namespace

std::string timeline_id(const std::string& recovery) {
  const size_t begin = recovery.find('/') + 1;
  return recovery.substr(begin, recovery.size() - begin - 1);
}

Result<FoundBackup> open_listed_backup(const ObjectStore& store, const ListedBackup& backup) {
  BackupEntry entry;
  if (backup.has_entry) {
    auto read = read_manifest<BackupEntry>(store, {backup_folder(backup.id) + std::string(kEntryName)});
    if (read) read = latest_entry(store, backup, std::move(*read));
    if (!read) return Failure(read.error());
    entry = std::move(*read);
  } else if (!backup.bases.empty()) {
    entry.base.name = backup.bases.back();
  } else {
    return not_found("Backup '" + backup.id + "' is not finished");
  }
  auto snapshot = open_backup(store, entry.base);
  if (!snapshot) return Failure(snapshot.error());
  if (!backup.has_entry) {
    const Base& base = snapshot->base;
    const bool last = backup.id.ends_with(kLastBackupSuffix);
    entry.name = base.table.name + (last ? "$DeletedTableBackup" : "");
    entry.created = base.time;
    entry.expires = last ? model::Stamp{base.time.micros + kLastBackupLife} : model::Stamp{};
    entry.counts.items = base.items;
  }
  return FoundBackup{std::move(entry), std::move(*snapshot)};
}

Result<FoundBackup> find_backup(const ObjectStore& store, const std::string& id) {
  const std::string bare = id.substr(id.rfind('/') + 1);
  const auto listed = list_backups(store, bare);
  if (!listed) return Failure(listed.error());
  if (bare.empty() || listed->empty())
    return not_found("The archive has no backup '" + id + "': `stator backup verify` lists what it has");
  return open_listed_backup(store, listed->front());
}

Result<Chosen> list_timelines(const ObjectStore& store) {
  Chosen found;
  Sources unread;
  auto timelines = read_timelines(store, found.problems, unread);
  if (!timelines) return Failure(timelines.error());
  found.sources = std::move(*timelines);
  return found;
}

Result<Source> choose_period(const Chosen& timelines, const Period& period) {
  Sources of_table = timelines.sources;
  std::erase_if(of_table, [&](const Source& one) { return one.table.uuid != period.uuid; });
  if (of_table.empty() && !timelines.problems.empty()) return not_found(timelines.problems.front());
  if (of_table.empty()) return not_found("The archive has no history of this table: give the server's archive with --archive");
  Sources whole = of_table;
  std::erase_if(whole, [&](const Source& one) {
    return !has_begun_at(one, period.from) || one.latest < period.to || (!period.id.empty() && one.id != period.id);
  });
  if (whole.size() == 1) return whole.front();
  if (!whole.empty())
    return not_found("The archive has several histories of that period: choose with --id" + describe_sources(whole));
  return not_found(
      "The table's history has a gap in that period, or does not reach that far. Choose a period within one of these:" +
      describe_sources(of_table));
}

Result<Chosen> choose_sources(const ObjectStore& store, const Wanted& wanted) {
  Chosen chosen;
  Sources unread;
  auto sources = list_sources(store, chosen.problems, unread);
  if (!sources) return Failure(sources.error());
  const bool unreadable = !chosen.problems.empty();
  if (auto dropped = drop_misdated_backups(store, wanted, *sources); !dropped) return Failure(dropped.error());
  std::erase_if(unread, [&](const Source& one) { return !wanted.table.empty() && one.table.name != wanted.table; });
  name_unread_tables(unread, *sources, chosen);
  name_tables_deleted_since(*sources, wanted, chosen);
  const bool all = wanted.table.empty();
  std::map<std::string, Sources> by_name;
  std::set<std::string> unknown(wanted.ids.begin(), wanted.ids.end());
  for (const Source& one : *sources) {
    if (!all && one.table.name != wanted.table) continue;
    const bool named = unknown.erase(one.id) != 0;
    if (!all || !one.deleted || named) by_name[one.table.name].push_back(one);
  }
  // What is asked for may be in the part that cannot be read, as without the master key.
  if (unreadable && (by_name.empty() || !unknown.empty())) return not_found(chosen.problems.front());
  if (!unknown.empty())
    return not_found("The archive has no such id: '" + *unknown.begin() + "'; `stator backup verify` lists what it has");
  if (by_name.empty())
    return not_found("The archive has no table" + (all ? "" : " '" + wanted.table + "'") + ": " +
                     (chosen.problems.empty() ? "`stator backup verify` lists what it has" : chosen.problems.front()));
  std::string ambiguous;
  std::vector<Sources> histories;
  for (const auto& [name, of_name] : by_name) {
    Sources candidates = candidates_of(of_name, wanted);
    if (candidates.size() == 1 && !wanted.time) {
      histories.push_back(history_of(candidates.front(), of_name));
    } else if (candidates.size() == 1) {
      candidates.front().moment = std::max(*wanted.time, candidates.front().earliest);
      chosen.sources.push_back(std::move(candidates.front()));
    } else if (!candidates.empty()) {
      ambiguous += "\nTable '" + name + "':" + describe_sources(candidates);
    } else {
      std::string why = "The archive has table '" + name + "' as follows; choose a time in there, or none for the latest:";
      why += describe_sources(of_name);
      if (!all) return not_found(std::move(why));
      chosen.problems.push_back(std::move(why));
    }
  }
  if (!ambiguous.empty()) {
    const std::string how = all ? "choose with --id, repeated for each of these tables" : "choose with --id";
    return not_found("The archive has several histories under one name: " + how + ambiguous);
  }
  choose_common_moment(histories, histories.size() > 1 ? lag_micros_max(store) : 0, all, chosen);
  if (all) leave_later_expiry_off(chosen);
  return chosen;
}

Result<Snapshot> open_source(const ObjectStore& store, const Source& source) {
  if (!source.recovery.empty()) return open_recovery(store, source.recovery, source.moment);
  auto backup = find_backup(store, source.id);
  if (!backup) return Failure(backup.error());
  return std::move(backup->snapshot);
}

}  // namespace stator::archive
