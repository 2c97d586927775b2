// The file has the number of records and a checksum of it that is seeded with the segment's salt, as two little-endian u64. It is
// not encrypted, so the salt itself stays out of it.
#include "storage/log/synced_mark.h"

#include <xxhash.h>

#include <cstring>

#include "storage/files/overwritten_file.h"

namespace stator::storage {
namespace {

struct SyncedMark {
  uint64_t records = 0;
  uint64_t checksum = 0;
};

uint64_t synced_mark_checksum(uint64_t records, uint64_t salt) { return XXH3_64bits_withSeed(&records, sizeof records, salt); }

}  // namespace

void SyncedMarkWriter::write(uint64_t salt, uint32_t records) {
  if (path_.empty() || !files_.can_overwrite()) return;
  bool created = false;
  if (!file_) {
    leveldb::WritableFile* raw = nullptr;
    created = !files_.overwrite_file(path_, &raw).ok();
    if (created && !files_.NewWritableFile(path_, &raw).ok()) return;
    file_.reset(raw);
  }
  const SyncedMark mark{records, synced_mark_checksum(records, salt)};
  const bool written = file_->Append({reinterpret_cast<const char*>(&mark), sizeof mark}).ok();
  if (written && !created && rewind_overwritten_file(*file_)) return;
  (void)file_->Close();
  file_.reset();
}

uint32_t read_synced_mark(FileSystem& files, const std::string& path, uint64_t salt) {
  std::string bytes;
  SyncedMark mark;
  if (!leveldb::ReadFileToString(&files, path, &bytes).ok() || bytes.size() < sizeof mark) return 0;
  std::memcpy(&mark, bytes.data(), sizeof mark);
  return mark.checksum == synced_mark_checksum(mark.records, salt) ? static_cast<uint32_t>(mark.records) : 0;
}

}  // namespace stator::storage
