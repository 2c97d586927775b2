// Entries from the bytes of a file (change_file.h).
#include "storage/items/change_file.h"

#include <algorithm>
#include <cstring>

#include "storage/files/status.h"

namespace stator::storage {
namespace {

constexpr size_t kChangeFilePiece = size_t{256} << 10U;
constexpr size_t kPartitionInHeader = 8;  // the offset of that field

}  // namespace

Result<std::string_view> ChangeFileReader::bytes_at(uint64_t offset, size_t size) {
  if (offset >= size_ || size > size_ - offset) return std::string_view();
  if (offset < piece_offset_ || offset + size > piece_offset_ + piece_.size()) {
    leveldb::Status status;
    if (!file_) {
      leveldb::RandomAccessFile* raw = nullptr;
      status = files_.NewRandomAccessFile(path_, &raw);
      file_.reset(raw);
    }
    scratch_.resize(std::min<uint64_t>(std::max(size, kChangeFilePiece), size_ - offset));
    leveldb::Slice piece;
    if (status.ok()) status = file_->Read(offset, scratch_.size(), &piece, scratch_.data());
    if (!status.ok() && !status.IsNotFound() && !is_damage(status))
      return Failure(to_error(status, "A file of a change log cannot be read", path_));
    piece_ = status.ok() ? std::string_view(piece.data(), piece.size()) : std::string_view();
    piece_offset_ = offset;
    if (piece_.size() < scratch_.size()) size_ = offset + piece_.size();
  }
  return piece_.substr(offset - piece_offset_, size);
}

Result<std::optional<ChangeFileReader::Entry>> ChangeFileReader::entry_at(uint64_t offset) {
  const std::optional<Entry> none;
  auto bytes = bytes_at(offset, cluster::kLogHeaderSize);
  if (!bytes) return Failure(std::move(bytes.error()));
  if (bytes->size() < cluster::kLogHeaderSize) return none;
  claimed_size_ = cluster::entry_size(*bytes);
  if (std::memcmp(&(*bytes)[kPartitionInHeader], &partition_.value, sizeof partition_.value) != 0) return none;
  if (claimed_size_ > cluster::kLogHeaderSize + cluster::kLogBodyMax) return none;
  bytes = bytes_at(offset, claimed_size_);
  if (!bytes) return Failure(std::move(bytes.error()));
  const auto header = cluster::decode_log_header(*bytes);
  if (!header || header->index < next_index_) return none;
  return std::optional(Entry{*bytes, {header->index, header->stamp}, offset, offset != offset_});
}

Result<std::optional<ChangeFileReader::Entry>> ChangeFileReader::next() {
  auto entry = entry_at(offset_);
  // The length in a damaged entry's header is tried before the search, because an item may hold bytes that look like an entry.
  if (entry && !*entry) entry = entry_at(offset_ + claimed_size_);
  for (uint64_t at = offset_ + 1; entry && !*entry && at + cluster::kLogHeaderSize <= size_; ++at) entry = entry_at(at);
  if (!entry) return entry;
  if (const std::optional<Entry>& found = *entry) {
    offset_ = found->offset + found->bytes.size();
    next_index_ = found->place.index + 1;
  }
  return entry;
}

}  // namespace stator::storage
