// RecoveryArchiver: one visit of a table with recovery to a point in time: what its partitions wrote since the last one goes to
// the archive, now and then its items do, and what is past its period goes. All that is known of the last visit is in the archive
// (archive/catalog.h), so that any node can make the next.
//
// Each version of the progress has a token that group 0 approves after the changes were read and before it is stored. So a data
// folder that knows the stored token also has all changes that the timeline has. Any other begins a timeline of its own, and so
// does one that has become another owner (archive_owner.h).
#pragma once

#include <string>

#include "actors/backup/table_copier.h"
#include "api/operations/shared/backup_record.h"

namespace stator::actors {

class RecoveryArchiver {
 public:
  struct Visit {
    uint64_t owner = 0;
    bool first = false;                                 // of this node since it leads the table
    model::Stamp read_from = model::Stamp{UINT64_MAX};  // restores and exports need the moments from here on
  };
  // `table`: as group 0 has it.
  RecoveryArchiver(ArchiveClient& client, model::Table table, api::RecoveryRecord recovery, const Visit& visit);
  ArchiveResult<void> run();
  // When all was archived that had been written; 0: it was not.
  model::Stamp archived_until() const { return archived_until_; }

 private:
  api::ArchiveNews news(api::ArchiveStep step) const;
  ArchiveResult<void> visit();
  ArchiveResult<void> load();
  ArchiveResult<bool> is_unreported_visit();
  ArchiveResult<bool> log_agrees(model::PartitionId partition);
  // Fails with `why` unless the timeline goes on.
  ArchiveResult<void> end_timeline(const api::ArchiveNews& end, const std::string& why);
  ArchiveResult<void> begin();
  ArchiveResult<void> read_changes();
  ArchiveResult<void> read_partition(const cluster::Partition& partition, model::Stamp& closed, bool& whole);
  ArchiveResult<void> read_items();
  ArchiveResult<void> expire();
  ArchiveResult<void> save();
  void remove_leftovers();

  ArchiveClient& client_;
  const model::Table table_;
  const api::RecoveryRecord recovery_;
  const Visit visit_;
  const std::string folder_;
  TableCopier copier_;
  archive::Progress progress_;
  model::Stamp archived_until_;
};

}  // namespace stator::actors
