// LevelDB divides its edits into fragments by the offset that it believes the file to have. That offset is wrong once the file
// has been replaced, so each edit is taken out of its fragments and framed again.
#include "storage/files/manifest_writer.h"

#include <cstdint>
#include <utility>

#include "model/assert.h"
#include "storage/files/durable_file.h"
#include "storage/files/manifest.h"

namespace stator::storage {
namespace {

class ManifestWriter final : public leveldb::WritableFile {
 public:
  ManifestWriter(DatabaseEnv& env, const FileSystem& files, std::string path, std::unique_ptr<leveldb::WritableFile> file)
      : env_(env), files_(files), path_(std::move(path)), file_(std::move(file)) {}

  leveldb::Status Append(const leveldb::Slice& data) override {
    fragments_.append(data.data(), data.size());
    return leveldb::Status::OK();
  }
  // LevelDB flushes after each fragment, and syncs after each whole edit.
  leveldb::Status Flush() override { return leveldb::Status::OK(); }

  leveldb::Status Sync() override {
    leveldb::Status status = env_.finish_log_switch();  // an edit must not name a log that does not exist
    if (status.ok()) status = write_edits();
    if (status.ok()) status = file_->Sync();
    if (folded_bytes_ == 0) folded_bytes_ = bytes_;  // LevelDB begins with the state of the whole database.
    const bool is_due = status.ok() && is_manifest_worth_folding(bytes_, folded_bytes_) && !files_.is_staging();
    return is_due ? fold() : status;
  }

  leveldb::Status Close() override {
    const leveldb::Status status = write_edits();
    return status.ok() ? file_->Close() : status;
  }

 private:
  leveldb::Status write_edits() {
    std::string records;
    const auto frame = [&](std::string_view edit) {
      frame_wal_record(bytes_ + records.size(), edit, records);
      return std::string();
    };
    const WalScan scan = scan_wal(fragments_, frame, block_offset_);
    STATOR_ASSERT(scan.good_end == fragments_.size(), "LevelDB syncs only whole edits");
    block_offset_ = fragments_.size() % kWalBlock;
    fragments_ = std::string(block_offset_, '\0');
    bytes_ += records.size();
    return records.empty() ? leveldb::Status::OK() : file_->Append(records);
  }

  // Both files describe the same state and are durable, so a crash may leave either. A failure before the rename only postpones
  // the next attempt. If the cause is damage, the scrubber reports it.
  leveldb::Status fold() {
    folded_bytes_ = bytes_;
    ManifestState state;
    RecordFileScan scan;
    if (!scan_manifest(env_, path_, 0, state, scan).ok() || !scan.clean() || scan.good_end != bytes_)
      return leveldb::Status::OK();
    const std::string contents = folded_manifest(state);
    const std::string temporary = path_ + std::string(kTemporaryFile);
    if (!write_synced_file(env_, temporary, contents).ok()) {
      (void)env_.RemoveFile(temporary);
      return leveldb::Status::OK();
    }
    leveldb::Status status = env_.RenameFile(temporary, path_);
    // The old file stays open until then. Otherwise the renewal of encryption keys could take the name for a closed file's.
    leveldb::WritableFile* reopened = nullptr;
    if (status.ok()) status = env_.NewAppendableFile(path_, &reopened);
    if (!status.ok()) return status;  // After that, LevelDB neither writes nor removes anything.
    file_.reset(reopened);
    bytes_ = folded_bytes_ = contents.size();
    return status;
  }

  DatabaseEnv& env_;
  const FileSystem& files_;
  const std::string path_;
  std::unique_ptr<leveldb::WritableFile> file_;
  uint64_t bytes_ = 0;         // of file_
  uint64_t folded_bytes_ = 0;  // what it had at the start, or after the last attempt to fold it
  // What LevelDB has appended since the last sync. It follows so many zeros as place it correctly within a block.
  std::string fragments_;
  size_t block_offset_ = 0;
};

}  // namespace

std::unique_ptr<leveldb::WritableFile> new_manifest_writer(DatabaseEnv& env, const FileSystem& files, std::string path,
                                                           std::unique_ptr<leveldb::WritableFile> file) {
  return std::make_unique<ManifestWriter>(env, files, std::move(path), std::move(file));
}

}  // namespace stator::storage
