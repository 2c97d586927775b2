// ArchiveOwner: the cluster's relation to its archive. It decides whether a place without a label is a new archive or an absent
// one, notices that another copy of the cluster writes there (api/operations/shared/archive_record.h), and deletes only what is
// this cluster's own. Threads of the archive; calls block.
//
// A process cannot know at its start whether its folder is the copy of one that is in use. So it deletes nothing until whoever
// stored the claim before it has had time to find the new one. A running cluster that finds its own claim replaced marks the
// owner as shared, and then both copies leave that owner's objects alone.
#pragma once

#include <atomic>
#include <chrono>
#include <set>
#include <string>

#include "actors/backup/archive_client.h"
#include "actors/backup/repeated_finding.h"
#include "api/operations/shared/archive_record.h"
#include "api/operations/shared/backup_record.h"
#include "archive/manifest.h"
#include "os/mutex.h"

namespace stator::actors {

// Never 0 or kUnreadableToken, and exact in any JSON reader.
uint64_t random_claim_token();
inline constexpr uint64_t kUnreadableToken = 1;

// A table's history is kept for its period while recovery is on, and after the table's deletion while its last backup exists.
enum class HistoryUse : uint8_t { kKept, kOver };

class ArchiveOwner {
 public:
  explicit ArchiveOwner(ArchiveClient& client);

  // Before a job reads the archive. Fails where the node has none, or where it is absent. Needs no right to write.
  ArchiveResult<void> attach_reader();
  // The same before a job writes or deletes: the archive gets its label, and the cluster a claim.
  ArchiveResult<void> attach();
  // Stores a new token. Of two copies of a data folder, the one that does so second becomes another owner.
  ArchiveResult<void> claim();
  // 0 until the first claim.
  uint64_t id() const { return record().owner; }
  model::Stamp started() const { return started_; }  // this process
  // When the cluster last made sure that no copy of it uses the archive.
  model::Stamp claimed_at() const { return record().claimed; }
  // When the cluster last found that it is a copy; 0: never.
  model::Stamp copied_at() const;
  // Whether the claim is confirmed and nobody shares it. Until then, what is to be deleted stays marked in group 0.
  ArchiveResult<bool> may_delete();

  // Makes records of other owners' backups, so that they are listed and can be restored. Writes nothing to the archive.
  ArchiveResult<void> adopt_backups();
  // Both delete the files if they are this owner's, and then tell group 0. They delete nothing unless may_delete().
  // Writes of a backup that was cancelled may still arrive. So with `emptied`, group 0 is told only once that is confirmed.
  ArchiveResult<void> forget_backup(const api::BackupRecord& backup, RepeatedFinding* emptied);
  ArchiveResult<void> forget_timeline(const std::string& uuid, const api::RecoveryRecord& recovery, const api::Timeline& timeline,
                                      HistoryUse use);

 private:
  api::ArchiveRecord record() const;
  bool owns(uint64_t owner) const;
  enum class Place : uint8_t { kLabelled, kFirstFormat, kEmpty };
  ArchiveResult<Place> examine_place() const;
  // Whether group 0 knows of anything in the archive, also what waits for its deletion.
  bool expects_data() const;
  ArchiveResult<void> check_not_left_behind(Place place) const;
  ArchiveResult<void> mark_retired(const std::string& folder);
  ArchiveResult<void> claim_locked() REQUIRES(mutex_);
  // Has the token to show group 0, which is 0 if there is no claim.
  ArchiveResult<archive::Claim> read_claim(uint64_t owner) REQUIRES(mutex_);
  ArchiveResult<void> store_claim(uint64_t owner, uint64_t token, uint64_t serial) REQUIRES(mutex_);
  bool is_confirmed(uint64_t owner) const REQUIRES(mutex_);
  void count_unchallenged_time() REQUIRES(mutex_);

  ArchiveClient& client_;
  const model::Stamp started_;
  os::Mutex mutex_;                                          // one claim at a time
  std::set<std::string> marked_retired_ GUARDED_BY(mutex_);  // folders of timelines, while they may not be deleted
  RepeatedFinding damaged_claim_ GUARDED_BY(mutex_);
  uint64_t held_ GUARDED_BY(mutex_) = 0;                    // the owner as which the running cluster stored its last claim
  std::chrono::seconds longest_period_ GUARDED_BY(mutex_);  // of this process and of those whose claims it found
  std::chrono::steady_clock::duration unchallenged_ GUARDED_BY(mutex_) = {};  // while the archive could be reached
  std::chrono::steady_clock::time_point checked_ GUARDED_BY(mutex_);          // when that was counted last
  std::atomic<bool> attached_{false};
  // From group 0's last answer, which this node's replica may not have yet.
  std::atomic<uint64_t> answered_owner_{0};
  std::atomic<bool> answered_copied_{false};
};

}  // namespace stator::actors
