// TableExporter: one attempt at an export: from the archive into a bucket, without a word to the table's partitions. Reads and
// writes in pieces, each when the node has time for it.
#pragma once

#include <string>

#include "actors/backup/archive_client.h"
#include "api/operations/shared/backup_record.h"
#include "api/operations/shared/export_record.h"
#include "archive/export_files.h"

namespace stator::actors {

class TableExporter {
 public:
  // `first`: the table's first partition, whose leader starts the export; group 0 where the table is gone. `failures`: of
  // attempts before this one.
  TableExporter(ArchiveClient& client, api::ExportRecord record, const api::Timeline& timeline, model::PartitionId first,
                uint32_t failures)
      : client_(client), record_(std::move(record)), timeline_(timeline), first_(first), failures_(failures) {}

  // The export is over once this returns, in whichever way; or it is to be tried again.
  ArchiveResult<void> run();

 private:
  // Whether another node has begun the export again, or is about to.
  bool is_superseded(uint32_t attempt) const;
  archive::Result<api::ExportOutcome> write(uint32_t attempt);
  archive::Result<api::ExportOutcome> write_files(archive::ExportFiles& files, model::Stamp time, uint32_t attempt);
  archive::Result<archive::Snapshot> open(const archive::ObjectStore& store, model::Stamp time);
  archive::Result<void> read(const archive::ObjectStore& store, archive::ExportFiles& files, model::Stamp time);

  ArchiveClient& client_;
  const api::ExportRecord record_;
  const api::Timeline timeline_;
  const model::PartitionId first_;
  const uint32_t failures_;
  bool bucket_failed_ = false;  // else the archive did
};

// Tells group 0 how an export ended. `attempt`: 0 where it cannot be done at all.
ArchiveResult<void> end_export(ArchiveClient& client, const std::string& id, uint32_t attempt, const api::ExportOutcome& outcome);

}  // namespace stator::actors
