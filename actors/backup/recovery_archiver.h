// RecoveryArchiver: one visit of a table with recovery to a point in time: what its partitions wrote since the last one goes to
// the archive, now and then its items do, and what is past its period goes. All that is known of the last visit is in the archive
// (archive/catalog.h), so that any node can make the next.
//
// Each version of the progress has a token that group 0 approves after the changes were read and before it is stored. So a data
// folder that knows the stored token also has all changes that the timeline has. Any other begins a timeline of its own, and so
// does one that has become another owner (archive_owner.h).
//
// Requests to a bucket cost money, so there the visit of a table that has not changed only stores an archive::IdleMark.
#pragma once

#include <optional>
#include <string>

#include "actors/backup/archive_owner.h"
#include "actors/backup/repeated_finding.h"
#include "actors/backup/table_copier.h"
#include "api/operations/shared/backup_record.h"

namespace stator::actors {

class RecoveryArchiver {
 public:
  // What a node keeps from one visit to the next while it has the job.
  struct Memory {
    bool visited = false;  // a visit has succeeded
    RepeatedFinding unreadable_progress;
    JobClock::duration last_catch_up{};     // how long the last visit took to read the changes
    std::optional<TableCopy> copy;          // a reading of the items that is to be continued
    model::Stamp copy_began;                // the time in the name of its folder
    std::string base_before;                // the timeline's newest base when that began
    uint64_t first_list = 0;                // and the number of its next list
    std::optional<archive::Progress> idle;  // what the last visit left, if it found no changes
    model::Stamp marked_claim;              // the time of the claim that the last IdleMark followed
  };
  // `table`: as group 0 has it. `read_from`: restores and exports need the moments from there on.
  RecoveryArchiver(ArchiveClient& client, model::Table table, api::RecoveryRecord recovery, ArchiveOwner& owner, Memory& memory,
                   model::Stamp read_from);
  // `awaited`: a restore, an export or a node that stops needs the present moment.
  ArchiveResult<void> run(bool awaited);
  // When all was archived that had been written; 0: it was not.
  model::Stamp archived_until() const { return archived_until_; }
  // The items are being read, and the next visit should follow at once.
  bool has_items_left() const { return memory_.copy && memory_.copy->next_key; }

 private:
  api::ArchiveNews news(api::ArchiveStep step) const;
  ArchiveResult<void> visit();
  // False: the table needs a full visit.
  ArchiveResult<bool> mark_idle(archive::Progress last);
  ArchiveResult<void> report_reach();
  ArchiveResult<void> load();
  ArchiveResult<void> handle_missing_progress();
  ArchiveResult<void> handle_unreadable_progress(const std::string& why);
  ArchiveResult<bool> is_unreported_visit();
  ArchiveResult<bool> log_agrees(model::PartitionId partition, uint64_t last);
  // Fails with `why` unless the timeline goes on.
  ArchiveResult<void> end_timeline(const api::ArchiveNews& end, const std::string& why);
  ArchiveResult<void> begin();
  ArchiveResult<void> read_changes();
  ArchiveResult<void> read_partition(uint64_t id, uint64_t last);
  // The result is that of memory_.
  ArchiveResult<TableCopy*> open_copy();
  ArchiveResult<void> read_items(JobClock::duration turn);
  ArchiveResult<void> expire();
  ArchiveResult<void> save();
  void remove_leftovers();

  ArchiveClient& client_;
  const model::Table table_;
  const api::RecoveryRecord recovery_;
  ArchiveOwner& owner_;
  const uint64_t owner_id_;  // at the start of the visit
  Memory& memory_;
  const model::Stamp read_from_;
  const std::string folder_;
  TableCopier copier_;
  archive::Progress progress_;
  bool may_idle_ = false;
  size_t unsaved_bytes_ = 0;  // of lines that are stored, and that the stored progress does not name yet
  model::Stamp archived_until_;
};

}  // namespace stator::actors
