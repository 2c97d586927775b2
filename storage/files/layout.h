// The data folder: what lies where, who owns it, and which incarnation it is.
//
//   DIR/LOCK             held by the process that uses the folder
//   DIR/FORMAT           "stator 3\n" (data_format.h): refuses versions that do not know what lies here
//   DIR/INCARNATION      32 hex digits, random: a wiped folder gets a new one, and new replicas (protocol 5)
//   DIR/CLUSTER          which cluster this is a node of (cluster_file.h); none in a cluster of one
//   DIR/FORMER-CLUSTER   the same of before a wipe, until the node is back in its cluster
//   DIR/WIPING           there while wipe_data_folder() is at work; the next open finishes it
//   DIR/stores/0/log     the Raft logs
//   DIR/stores/0/items   the applied rows; in format 3 also items-1 to items-7 (striped_engine.h)
//   DIR/stores/0/changes what streams are read from (change_log.h)
//   DIR/stores/0/vectors the saved graphs of vector indexes, if there are any (graph_files.h)
//   DIR/stores/SYNCED    how much of the Raft log's open segment was synced (synced_mark.h)
//   DIR/stores/SCRUB     where the scrub goes on after a restart (scrubber.h)
//   DIR/master.key       seals secrets where the operator gives no other key (server/settings/master_key_source.h)
//   DIR/audit.log        and audit.log.N: the audit log (monitoring/audit_log.h)
//   DIR/stator.log       what the process printed, where `stator cluster` started it
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "storage/files/data_format.h"
#include "storage/files/env.h"
#include "storage/files/error.h"

namespace stator::storage {

// The names of its older files begin with this too. A folder that has nothing else counts as empty.
inline constexpr std::string_view kAuditLogName = "audit.log";

// An open data folder. The lock is released when this is destroyed. Any thread.
class DataFolder {
 public:
  // Creates what is missing, down to the parents of `path`, and makes it durable. kLocked, kPermission and
  // kFormat say in one sentence what the operator can do.
  static Result<std::unique_ptr<DataFolder>> open(FileSystem& files, const std::string& path);
  ~DataFolder();
  DataFolder(const DataFolder&) = delete;
  DataFolder& operator=(const DataFolder&) = delete;

  const std::string& path() const { return path_; }
  const std::string& incarnation() const { return incarnation_; }
  uint32_t format() const { return format_; }
  // If the folder has no store yet, gives it at least this format, durably.
  Result<void> prepare_for_format(uint32_t format);
  // Whether FORMAT says that the store has a list of lost rows. Both are called by that list alone, one at a time.
  bool has_lost_rows() const { return lost_rows_; }
  Result<void> mark_lost_rows(bool lost = true);
  std::string log_path(uint32_t store = 0) const;
  std::string items_path(uint32_t store = 0) const;
  std::string changes_path(uint32_t store = 0) const;
  std::string vectors_path() const { return path_ + "/stores/0/vectors"; }
  // A new random incarnation, durable.
  Result<void> renew_incarnation();
  // Deletes all data and renews the incarnation. Requires that no database in it is open; it needs a new open
  // afterwards.
  Result<void> wipe();
  FileSystem& files() { return files_; }

 private:
  DataFolder(FileSystem& files, std::string path) : files_(files), path_(std::move(path)) {}
  Result<void> prepare();
  Result<void> lock();
  Result<void> check_format();
  Result<void> read_incarnation();
  Result<void> finish_wipe();

  FileSystem& files_;
  const std::string path_;
  std::string incarnation_;
  uint32_t format_ = kDataFormat;
  bool lost_rows_ = false;
  leveldb::FileLock* lock_ = nullptr;
};

// Whether this is the content of INCARNATION, without its newline.
bool is_incarnation(std::string_view text);

// The format that the files of the store in `folder` have, whatever FORMAT says.
uint32_t format_of_files(FileSystem& files, const std::string& folder);

// Deletes all data of a folder and gives it a new incarnation: what an operator (or a node with a healthy
// quorum elsewhere) does with a store that counts as wiped. Never called by opening. Requires that nobody has
// it open.
Result<void> wipe_data_folder(FileSystem& files, const std::string& path);

}  // namespace stator::storage
