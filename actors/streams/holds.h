// Holds: what the readers of the change log and of the archive still need. Whoever deletes from either asks here first. Holds are
// derived from group 0's records, so every node knows them, they survive restarts, and they end with their jobs. A new kind of
// reader adds its own in Holds::of(). A plain value; pure.
//
// Streams are read by clients that nobody knows, so they hold their tables' changes for the retention (stream_retention.h).
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "actors/streams/open_records.h"
#include "api/operations/shared/backup_record.h"
#include "cluster/metadata/cluster_state.h"

namespace stator::actors {

// Also that of a recovery that is off, or whose table is gone.
std::optional<api::RecoveryRecord> recovery_record_of(const cluster::ClusterState& state, const std::string& uuid);
// Whether the restore has to wait until the archive has its moment.
bool awaits_archive(const cluster::ClusterState& state, const model::Restore& restore);

class Holds {
 public:
  static Holds of(const cluster::ClusterState& state, const OpenRecords& open);

  // The change log: entries stamped after this are still to be read. Nothing: no job reads the table's.
  std::optional<model::Stamp> changes_after(model::TableId table) const;

  // The archive.
  bool reads_backup(const std::string& id) const { return backups_.contains(id); }
  // The table was deleted. Until its last backup is complete, its timelines are all that the archive has of it.
  bool awaits_last_backup(const std::string& uuid) const { return last_backups_.contains(uuid); }
  struct Span {
    model::Stamp from;
    model::Stamp to;  // a reader waits until the timeline reaches this
  };
  // The moments that restores and exports read of a table's timeline; nothing: none.
  std::optional<Span> reads_timeline(const std::string& uuid, model::Stamp since) const;

 private:
  void hold_changes(model::TableId table, model::Stamp after);
  void hold_moments(const cluster::ClusterState& state, const std::string& uuid, Span span);

  std::map<model::TableId, model::Stamp> changes_;
  std::set<std::string> backups_;
  std::set<std::string> last_backups_;  // by the table's uuid
  std::map<std::pair<std::string, model::Stamp>, Span> timelines_;
};

}  // namespace stator::actors
