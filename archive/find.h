// Find: the snapshot that a person means, in an archive without its cluster: a backup by its id, a table by its name, or all
// tables. A name can stand for several histories: tables that had it one after the other, or the timelines of a data folder that
// was copied or put back. None of them is guessed; the error lists them with their ids.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "archive/snapshot.h"

namespace stator::archive {

struct FoundBackup {
  BackupEntry entry;  // made up from the id and the base where format 1 has none
  Snapshot snapshot;
};
Result<FoundBackup> open_listed_backup(const ObjectStore& store, const ListedBackup& backup);
// `id`: or the backup's ARN. kNotFound, here and below, says what there is.
Result<FoundBackup> find_backup(const ObjectStore& store, const std::string& id);

// By which people name the timeline in that folder: "UUID/SINCE".
std::string timeline_id(const std::string& recovery);

// A backup, or one timeline of a table with point-in-time recovery.
struct Source {
  std::string id;
  model::Table table;  // its latest definition there
  model::Stamp earliest;
  model::Stamp latest;
  std::string history;        // equal among the sources of one history
  std::string recovery = {};  // the timeline's folder; empty: a backup
  uint32_t recovery_days = 0;
  bool deleted = false;           // the table has a last backup that is not older
  uint64_t owner = 0;             // 0: unknown
  model::Stamp moment = {};       // of a chosen one: as of which it is restored
  model::Stamp table_ended = {};  // of a last backup: when its table was deleted
  RepeatedTimes repeated = {};    // of a timeline
  bool ends_open = false;         // `latest` is ahead of the clock, so a partition may have written more before it
};

struct Wanted {
  std::string table;                 // empty: all that were not deleted
  std::optional<model::Stamp> time;  // nothing: the latest moment that the tables have in common
  std::vector<std::string> ids;      // settle names that are ambiguous
};
struct Chosen {
  std::vector<Source> sources;        // one for each name
  std::vector<std::string> problems;  // sentences: what cannot be read, and of all tables, those that cannot be had at the time
  std::vector<std::string> notes;     // sentences: what the person should know, although nothing is wrong
};
Result<Chosen> choose_sources(const ObjectStore& store, const Wanted& wanted);
Result<Snapshot> open_source(const ObjectStore& store, const Source& source);

// The timelines of all tables, and what cannot be read.
Result<Chosen> list_timelines(const ObjectStore& store);
struct Period {
  std::string uuid;  // of a table
  model::Stamp from;
  model::Stamp to;
  std::string id;  // of a timeline; empty: any
};
// The one timeline that has the whole period. Its first moment may be later than `from` by less than a millisecond.
Result<Source> choose_period(const Chosen& timelines, const Period& period);

}  // namespace stator::archive
