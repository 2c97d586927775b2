// TableRestorer: fills a table that group 0 has made for a restore (table_filler.h) with what the archive has.
#pragma once

#include <optional>
#include <utility>

#include "actors/backup/restore_place.h"
#include "actors/backup/table_filler.h"

namespace stator::actors {

class TableRestorer {
 public:
  // `table`: with Table::restore.
  // `failures`: attempts that failed before this one.
  TableRestorer(ArchiveClient& client, model::Table table, uint32_t failures)
      : client_(client), table_(std::move(table)), failures_(failures), filler_(client_, table_) {}
  // Once this returns the table is whole, or empty for the next run; or gone, where the archive cannot make it whole.
  ArchiveResult<void> run();

 private:
  // Returns false as TableFiller::begin() does.
  ArchiveResult<bool> load(const model::Restore& restore);
  ArchiveResult<bool> load_from(const archive::ObjectStore& store, ArchiveResult<archive::Snapshot> snapshot);

  ArchiveClient& client_;
  const model::Table table_;
  const uint32_t failures_;
  TableFiller filler_;
  uint64_t archived_bytes_ = 0;  // of the objects that it reads
};

// Group 0 deletes the table that is being filled, and keeps the reason for DescribeTable. Returns the failure, for the log.
ArchiveResult<void> fail_restore(ArchiveClient& client, const model::Table& table, uint32_t attempt, const std::string& reason);

}  // namespace stator::actors
