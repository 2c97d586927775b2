// LevelDB reads a table's footer and each of its blocks with one call each (its doc/table_format.md), so every call can be
// checked by itself:
//
//   block    contents | compression u8 | masked crc32c u32 of both
//   footer   offset and size of the metaindex block, then of the index block, as varints | zeros up to 40 bytes | magic u64
#include "storage/files/table_salvage.h"

#include <algorithm>
#include <array>
#include <atomic>
#include <bit>
#include <cstring>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <utility>

#include "leveldb/iterator.h"
#include "leveldb/options.h"
#include "leveldb/table.h"
#include "os/mutex.h"
#include "storage/files/crc32c.h"
#include "storage/files/manifest.h"
#include "storage/files/status.h"
#include "storage/files/table_seal.h"

namespace stator::storage {
namespace {

constexpr size_t kTableFooterBytes = 48;
constexpr size_t kBlockTrailerBytes = 5;
constexpr size_t kInternalKeySuffix = 8;  // sequence number and type

bool is_footer(std::string_view bytes, uint64_t offset) {
  if (bytes.size() != kTableFooterBytes || !bytes.ends_with(kTableMagic)) return false;
  std::array<uint64_t, 4> handles{};
  if (!std::ranges::all_of(handles, [&](uint64_t& value) { return take_varint(bytes, value) && value <= offset; })) return false;
  return handles[0] + handles[1] + kBlockTrailerBytes == handles[2] && handles[2] + handles[3] + kBlockTrailerBytes == offset;
}

enum class BlockState : uint8_t { kIntact, kCorrected, kDamaged };

BlockState check_and_correct(std::span<char> bytes, uint64_t offset) {
  const std::string_view all(bytes.data(), bytes.size());
  if (is_footer(all, offset)) return BlockState::kIntact;
  if (all.size() < kBlockTrailerBytes) return BlockState::kDamaged;
  uint32_t stored = 0;
  const std::string_view covered = all.substr(0, all.size() - sizeof stored);
  std::memcpy(&stored, &bytes[covered.size()], sizeof stored);
  const uint32_t computed = masked_crc32c(crc32c(covered));
  if (computed == stored) return BlockState::kIntact;
  if (std::has_single_bit(computed ^ stored)) {
    std::memcpy(&bytes[covered.size()], &computed, sizeof computed);
    return BlockState::kCorrected;
  }
  const auto flip = [&](size_t bit) { bytes[bit / 8] = static_cast<char>(bytes[bit / 8] ^ (1 << bit % 8)); };
  if (const auto bit = flipped_bit(covered, unmasked_crc32c(stored))) {
    flip(*bit);
    return BlockState::kCorrected;
  }
  for (size_t bit = 0; all.size() == kTableFooterBytes && bit < 8 * kTableFooterBytes; ++bit) {
    flip(bit);
    if (is_footer(all, offset)) return BlockState::kCorrected;
    flip(bit);
  }
  return BlockState::kDamaged;
}

// All zeros is an uncompressed block without restart points, which LevelDB takes for an empty one.
void make_empty_block(std::span<char> bytes) {
  std::ranges::fill(bytes, '\0');
  const size_t covered = bytes.size() - sizeof(uint32_t);
  const uint32_t checksum = masked_crc32c(crc32c({bytes.data(), covered}));
  std::memcpy(&bytes[covered], &checksum, sizeof checksum);
}

// Both handles name the smallest empty block.
void make_empty_footer(std::span<char> bytes) {
  std::ranges::fill(bytes, '\0');
  bytes[1] = bytes[3] = sizeof(uint32_t);
  std::ranges::copy(kTableMagic, bytes.last(kTableMagic.size()).begin());
}

std::string user_key_of(std::string_view key) {
  return std::string(key.substr(0, key.size() - std::min(key.size(), kInternalKeySuffix)));
}

class SalvagedTable final : public leveldb::RandomAccessFile {
 public:
  // `file` is null if it could not be opened.
  SalvagedTable(FileSystem& files, std::string path, SalvagePolicy& policy, leveldb::RandomAccessFile* file)
      : files_(files), path_(std::move(path)), policy_(policy), file_(file) {}

  leveldb::Status Read(uint64_t offset, size_t size, leveldb::Slice* result, char* scratch) const override {
    leveldb::Status status = read_checked(offset, size, result, scratch);
    if (!is_damage(status) || size < kBlockTrailerBytes || (file_ && !policy_.applies())) return status;
    const os::MutexLock lock(mutex_);
    // A damaged filter is not among the bad blocks: LevelDB does without it, but would believe an empty one.
    if (!survey_ || !survey_->covers(offset)) survey_ = survey();
    if (!survey_ || !survey_->covers(offset)) return status;
    const bool footer = offset + size == survey_->table_bytes && size == kTableFooterBytes;
    footer ? make_empty_footer({scratch, size}) : make_empty_block({scratch, size});
    *result = {scratch, size};
    return leveldb::Status::OK();
  }

 private:
  struct Survey {
    uint64_t table_bytes = 0;
    bool all_lost = false;
    std::set<uint64_t> bad_offsets;
    bool interrupted = false;  // by an error that is no damage
    [[nodiscard]] bool covers(uint64_t offset) const { return all_lost || bad_offsets.contains(offset); }
  };

  class SurveyedFile final : public leveldb::RandomAccessFile {
   public:
    SurveyedFile(const SalvagedTable& table, Survey& survey) : table_(table), survey_(survey) {}
    leveldb::Status Read(uint64_t offset, size_t size, leveldb::Slice* result, char* scratch) const override {
      leveldb::Status status = table_.read_checked(offset, size, result, scratch);
      if (!status.ok()) survey_.bad_offsets.insert(offset);
      if (!status.ok() && !is_damage(status)) survey_.interrupted = true;
      return status;
    }

   private:
    const SalvagedTable& table_;
    Survey& survey_;
  };

  leveldb::Status read_checked(uint64_t offset, size_t size, leveldb::Slice* result, char* scratch) const {
    if (!file_) return leveldb::Status::Corruption("the file cannot be opened");
    leveldb::Status status = file_->Read(offset, size, result, scratch);
    if (status.IsNotFound() || (status.ok() && result->size() != size)) return leveldb::Status::Corruption("bytes are missing");
    if (!status.ok()) return status;
    if (result->data() != scratch) std::memmove(scratch, result->data(), size);
    *result = {scratch, size};
    const BlockState state = check_and_correct({scratch, size}, offset);
    // Clients may read the block again and again, which is no news.
    if (state == BlockState::kCorrected && (policy_.applies() || !reported_.exchange(true))) policy_.bit_corrected(path_);
    return state == BlockState::kDamaged ? leveldb::Status::Corruption("block checksum mismatch") : status;
  }

  // Reads the whole table, and gives the policy the keys around each run of bad blocks.
  std::optional<Survey> survey() const {
    const auto manifest = read_manifest(files_, directory_of(path_));
    if (!manifest) return std::nullopt;
    const auto listed = std::ranges::find_if(
        manifest->tables, [this](const auto& table) { return path_.ends_with("/" + numbered_file(table.first, ".ldb")); });
    if (listed == manifest->tables.end()) return std::nullopt;  // it was just written
    Survey found;
    found.table_bytes = listed->second.bytes;
    SurveyedFile file(*this, found);
    std::vector<LostRange> ranges;
    std::string previous = listed->second.smallest;
    size_t reported = 0;
    const auto close_range = [&](std::string_view next) {
      if (std::exchange(reported, found.bad_offsets.size()) != found.bad_offsets.size())
        ranges.push_back({path_, user_key_of(previous), user_key_of(next)});
      previous = next;
    };
    leveldb::Table* opened = nullptr;
    found.all_lost = !leveldb::Table::Open({}, &file, found.table_bytes, &opened).ok();
    if (const std::unique_ptr<leveldb::Table> table{opened}) {
      const std::unique_ptr<leveldb::Iterator> rows(table->NewIterator({}));
      for (rows->SeekToFirst(); rows->Valid(); rows->Next()) close_range({rows->key().data(), rows->key().size()});
    }
    close_range(listed->second.largest);
    return !found.interrupted && !ranges.empty() && policy_.accept(ranges) ? std::optional(found) : std::nullopt;
  }

  FileSystem& files_;
  const std::string path_;
  SalvagePolicy& policy_;
  const std::unique_ptr<leveldb::RandomAccessFile> file_;
  mutable std::atomic<bool> reported_{false};
  mutable os::Mutex mutex_;
  mutable std::optional<Survey> survey_ GUARDED_BY(mutex_);
};

}  // namespace

leveldb::Status open_salvaged_table(FileSystem& files, const std::string& path, SalvagePolicy& policy,
                                    leveldb::RandomAccessFile** file) {
  leveldb::RandomAccessFile* inner = nullptr;
  leveldb::Status status = files.NewRandomAccessFile(path, &inner);
  if (!status.ok() && !(policy.applies() && (status.IsNotFound() || is_damage(status)))) return status;
  *file = new SalvagedTable(files, path, policy, status.ok() ? inner : nullptr);
  return leveldb::Status::OK();
}

}  // namespace stator::storage
