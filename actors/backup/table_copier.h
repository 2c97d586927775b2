// TableCopier: reads a table into the archive while writes go on: its items, piece by piece, and what was written from the moment
// on at which the reading began. Both together are the table as of one moment, over all partitions (archive/catalog.h). Both
// readings have an end that later writes do not move.
//
// A moment is over in a partition once its log has a later entry, or its leader was asked late enough: stamps only rise within a
// log, and the clocks of two leaders differ by less than ArchiveServices::clock_margin_micros. But no moment after its oldest
// lock is over: the commit will carry the stamp of the transaction's decision (cluster/transactions/change_stamps.h).
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>

#include "actors/backup/archive_client.h"
#include "archive/catalog.h"

namespace stator::actors {

// Where the logs of a table's partitions ended when they were asked.
struct LogEnds {
  archive::Places last;
  model::Stamp closed;        // no later entry has a change that is stamped up to this; 0: group 0 does not know of a split yet
  model::Stamp highest = {};  // of the last entries
};

// How far the copy of a table has come. It moves only past what is stored, so the next attempt can continue from it.
struct TableCopy {
  std::string folder;
  archive::Base base;                               // base.time: the last write that its items may show
  std::map<std::string, api::ArchiveStart> starts;  // by the first key of each partition that there was at the start
  std::optional<std::string> next_key = "";         // nothing: all items are read
  std::optional<LogEnds> ends = {};                 // of a backup's changes, once they are fixed
  archive::Places next = {};                        // of a backup's changes
  uint32_t resumptions = 0;
};

class TableCopier {
 public:
  // `table`: as group 0 has it, archived.
  TableCopier(ArchiveClient& client, model::Table table) : client_(client), table_(std::move(table)) {}

  // A copy into `folder` that has no items yet. base.from has the first log entries that their reader has to add.
  ArchiveResult<TableCopy> begin(std::string folder);
  // Prepares the copy for another attempt. False: it has stored nothing, or the archive no longer has that.
  ArchiveResult<bool> resume(TableCopy& copy);
  // The remaining items, or those up to the first object that is stored after `until`. In that case copy.next_key is still set.
  ArchiveResult<void> read_items(TableCopy& copy, JobClock::time_point until = JobClock::time_point::max());
  // What was written since the start, up to base.time, into base.changes.
  ArchiveResult<void> read_changes(TableCopy& copy);

  // Waits in each partition until the moment `until` is over. If a clock was set back since, it raises the timestamps instead.
  ArchiveResult<LogEnds> find_ends(model::Stamp until = {});
  // Reads what the partition wrote from entry `next` on, which moves beyond entry `last`. `take` gets the lines of whole entries,
  // and the last of those entries. A lasting error of the reading means that the log does not have them.
  using Take = std::function<ArchiveResult<void>(const std::string& lines, uint64_t through)>;
  ArchiveResult<void> read_partition(model::PartitionId partition, uint64_t& next, uint64_t last, const Take& take);

 private:
  ArchiveResult<api::ArchivePage> read_item_page(const TableCopy& copy, const std::string& from, size_t limit);

  ArchiveClient& client_;
  const model::Table table_;
};

}  // namespace stator::actors
