// The backup actor runs the work behind backups, restores, exports, imports and point-in-time recovery (docs/operate/backups.md).
// Group 0's records say what is to be done, and BackupPlanner turns them into jobs. Their steps block, so they run in pools; they
// read and write as a client would (archive_client.h), and no client's write ever waits for the archive.
#pragma once

#include "actors/backup/archive_client.h"
#include "actors/runtime/job_actor.h"

namespace stator::actors {

// It takes the messages of JobProtocol (protocol.h). Any thread.
class BackupActor final : public JobActor {
 public:
  // Blocks on the disk, to delete the temporary files of an earlier process.
  void start(const JobRuntime& runtime, ArchiveServices services);
};

}  // namespace stator::actors
