// Making pieces of a partition's rows, and rows of pieces.
#include "storage/items/snapshot_stream.h"

#define XXH_STATIC_LINKING_ONLY  // the streaming state, by value
#include <xxhash.h>

#include <algorithm>
#include <bit>
#include <cstring>

#include "cluster/log/log_entry.h"
#include "model/assert.h"
#include "model/row_range.h"
#include "storage/items/shared_space.h"

namespace stator::storage {

namespace {

static_assert(std::endian::native == std::endian::little, "lengths are written in the machine's order");

constexpr uint8_t kPieceFormat = 1;
constexpr uint8_t kFirst = 1;
constexpr uint8_t kLast = 2;
constexpr size_t kChecksumAt = 24;
constexpr uint64_t kPiecesPerIterator = 32;

// The first kind from `at` on of which a snapshot has the rows of items/; the end: there is none.
size_t next_shipped(size_t at, bool request_blocks) {
  const auto is_sent = [&](const model::RowKindTraits& traits) {
    const bool block = traits.kind == RowKind::kRequestBlock || traits.kind == RowKind::kRequestAnswers;
    return traits.shipped && (request_blocks || !block);
  };
  while (at < std::size(model::kRowKinds) && !is_sent(model::kRowKinds[at])) ++at;
  return at;
}

bool is_shipped(RowKind kind) {
  const model::RowKindTraits* traits = model::traits_of(kind);
  return traits != nullptr && (traits->shipped || kind == RowKind::kRequest || kind == RowKind::kStream);
}

template <class T>
void append(std::string& out, T value) {
  out.append(reinterpret_cast<const char*>(&value), sizeof value);
}
template <class T>
void put(std::string& out, size_t at, T value) {
  std::memcpy(out.data() + at, &value, sizeof value);
}
// Takes a T from the front; false where there is none.
template <class T>
bool take(std::string_view& in, T& value) {
  if (in.size() < sizeof value) return false;
  std::memcpy(&value, in.data(), sizeof value);
  in.remove_prefix(sizeof value);
  return true;
}
bool take(std::string_view& in, size_t size, std::string_view& bytes) {
  if (in.size() < size) return false;
  bytes = in.substr(0, size);
  in.remove_prefix(size);
  return true;
}

uint64_t checksum_of(std::string_view piece) {
  XXH3_state_t state;
  XXH3_64bits_reset(&state);
  XXH3_64bits_update(&state, piece.data(), kChecksumAt);
  XXH3_64bits_update(&state, piece.data() + kSnapshotPieceHeader, piece.size() - kSnapshotPieceHeader);
  return XXH3_64bits_digest(&state);
}

void append_row(std::string& piece, RowKind kind, std::string_view key, std::string_view value) {
  append(piece, static_cast<uint8_t>(kind));
  append(piece, static_cast<uint32_t>(key.size()));
  append(piece, static_cast<uint32_t>(value.size()));
  piece.append(key);
  piece.append(value);
}

struct Header {
  uint8_t flags = 0;
  uint32_t rows = 0;
  uint64_t rows_before = 0;
  uint64_t offset = 0;
};

// Takes the header off a piece whose checksum holds; nullopt for anything else.
std::optional<Header> take_header(std::string_view& piece) {
  if (piece.size() < kSnapshotPieceHeader) return std::nullopt;
  const uint64_t sum = checksum_of(piece);
  Header header;
  uint8_t format = 0;
  uint16_t zero = 0;
  uint64_t stored = 0;
  const bool whole = take(piece, format) && take(piece, header.flags) && take(piece, zero) &&
                     take(piece, header.rows) && take(piece, header.rows_before) &&
                     take(piece, header.offset) && take(piece, stored);
  if (!whole || format != kPieceFormat || stored != sum || (header.flags & ~(kFirst | kLast)) != 0 || zero != 0)
    return std::nullopt;
  return header;
}

// False where they are not exactly the body's rows.
bool take_rows(std::string_view body, uint32_t count, std::vector<RowChange>& rows) {
  while (!body.empty()) {
    uint8_t kind = 0;
    uint32_t key_size = 0, value_size = 0;
    std::string_view key, value;
    if (!take(body, kind) || !take(body, key_size) || !take(body, value_size) || !take(body, key_size, key) ||
        !take(body, value_size, value) || !is_shipped(static_cast<RowKind>(kind))) {
      return false;
    }
    rows.push_back({static_cast<RowKind>(kind), std::string(key), std::string(value)});
  }
  return rows.size() == count;
}

}  // namespace

// --- reading
// -----------------------------------------------------------------------------------------------------------

Result<std::unique_ptr<SnapshotReader>> SnapshotReader::open(const ItemStore& items, PartitionId partition,
                                                             size_t piece_bytes, const ChangeLog* changes) {
  Snapshot snapshot = items.snapshot();
  auto state = items.partition_state(partition, &snapshot);
  if (!state) return Failure(std::move(state.error()));
  return std::unique_ptr<SnapshotReader>(
      new SnapshotReader(items, std::move(snapshot), std::move(*state), piece_bytes, changes));
}

SnapshotReader::SnapshotReader(const ItemStore& items, Snapshot snapshot, PartitionState state,
                               size_t piece_bytes, const ChangeLog* changes)
    : items_(items),
      snapshot_(std::move(snapshot)),
      state_(std::move(state)),
      is_awaited_(snapshot_.keep_for("the copy of partition " + std::to_string(state_.partition.value), state_.space,
                                     state_.applied.range)),
      piece_bytes_(piece_bytes),
      changes_(changes) {}

void SnapshotReader::add_request_blocks() { request_blocks_ = true; }

Result<SnapshotPiece> SnapshotReader::read(uint64_t offset) {
  if (const auto known = recent_.find(offset); known != recent_.end()) return known->second;
  if (offset == 0 && snapshot_) rewind();
  if (offset != offset_) {
    return Failure(Error{ErrorCode::kNotFound,
                         "The snapshot of partition " + std::to_string(state_.partition.value) +
                             " has to begin again, because its receiver needs the piece at " + std::to_string(offset),
                         {}});
  }
  auto piece = make_piece();
  const uint64_t stretch = kPiecesPerIterator * piece_bytes_;
  if (offset / stretch != offset_ / stretch) release_files();
  return piece;
}

void SnapshotReader::release_files() {
  // An iterator that has met damage stays, so that find_row() reports it.
  if (iterator_ && iterator_->valid() && iterator_->status()) {
    resume_at_ = std::string(iterator_->key());
    iterator_.reset();
  }
  if (next_change_ != 0) snapshot_ = {};
}

void SnapshotReader::open_iterator(std::optional<std::string> from) {
  const RowKind kind = model::kRowKinds[next_kind_ - 1].kind;
  ScanOptions options;
  options.fill_cache = false;
  model::KeyRange range = model::begins_with_item(kind) ? state_.applied.range : model::KeyRange{};
  if (from) range.from = std::move(*from);
  iterator_ = items_.scan(state_.space, kind, range, options, &snapshot_);
}

void SnapshotReader::rewind() {
  offset_ = rows_ = 0;
  next_extra_ = next_kind_ = 0;
  iterator_.reset();
  resume_at_.reset();
  hold_.reset();
  change_.reset();
  entries_.clear();
  next_entry_ = 0;
  next_change_ = 0;
  recent_.clear();
}

Result<bool> SnapshotReader::find_row() {
  if (next_extra_ < extra_.size()) return true;
  if (resume_at_) open_iterator(std::exchange(resume_at_, std::nullopt));
  while (true) {
    // The other half of a split may have rows between those of this one.
    while (iterator_ && iterator_->valid()) {
      if (own_key(state_, model::kRowKinds[next_kind_ - 1].kind, iterator_->key())) return true;
      iterator_->next_for({&state_.applied.range, 1});
    }
    if (iterator_) {
      if (auto status = iterator_->status(); !status) return Failure(std::move(status.error()));
    }
    iterator_.reset();
    const size_t next = next_shipped(next_kind_, request_blocks_);
    if (next == std::size(model::kRowKinds)) return find_change();
    next_kind_ = next + 1;
    open_iterator(std::nullopt);
  }
}

// Entries are held until they have been read: the receiver's readers would not notice a gap.
Result<bool> SnapshotReader::find_change() {
  if (change_) return true;
  const ChangesId id = changes_of(state_);
  if (!changes_ || changes_->last(id) == 0) return false;
  const auto key_of = [](raft::Index index) {
    std::string key;
    append_u64_be(key, index);
    return key;
  };
  if (next_change_ == 0) {
    hold_ = changes_->hold(id);
    next_change_ = *hold_;
    change_ = RowChange{RowKind::kStream, key_of(next_change_), std::string()};
    return true;
  }
  if (next_entry_ == entries_.size()) {
    *hold_ = next_change_;
    auto read = changes_->read(id, next_change_, piece_bytes_);
    if (!read) return Failure(std::move(read.error()));
    entries_ = std::move(*read);
    next_entry_ = 0;
    if (entries_.empty()) return false;
  }
  const std::string& entry = *entries_[next_entry_];
  const raft::Index index = cluster::place_of(entry).index;
  if (index > state_.applied.index) return false;
  ++next_entry_;
  next_change_ = index + 1;
  change_ = RowChange{RowKind::kStream, key_of(index), entry};
  return true;
}

void SnapshotReader::next_row() {
  ++rows_;
  if (next_extra_ < extra_.size()) {
    ++next_extra_;
  } else if (change_) {
    change_.reset();
  } else {
    iterator_->next();
  }
}

Result<SnapshotPiece> SnapshotReader::make_piece() {
  const uint64_t rows_before = rows_;
  std::string piece(kSnapshotPieceHeader, '\0');
  piece.reserve(piece_bytes_ + piece_bytes_ / 4);
  if (offset_ == 0) {
    const std::string state = encode_partition_state(state_);
    append(piece, static_cast<uint32_t>(state.size()));
    piece += state;
  }
  bool more = true;
  while (true) {
    auto found = find_row();
    if (!found) return Failure(std::move(found.error()));
    more = *found;
    if (!more || piece.size() >= piece_bytes_) break;
    if (next_extra_ < extra_.size()) {
      const RowChange& row = extra_[next_extra_];
      append_row(piece, row.kind, row.key, *row.value);
    } else if (change_) {
      append_row(piece, change_->kind, change_->key, *change_->value);
    } else {
      const RowKind kind = model::kRowKinds[next_kind_ - 1].kind;
      append_row(piece, kind, *own_key(state_, kind, iterator_->key()), iterator_->value());
    }
    next_row();
  }
  put<uint8_t>(piece, 0, kPieceFormat);
  put<uint8_t>(piece, 1, static_cast<uint8_t>((offset_ == 0 ? kFirst : 0) | (more ? 0 : kLast)));
  put<uint32_t>(piece, 4, static_cast<uint32_t>(rows_ - rows_before));
  put<uint64_t>(piece, 8, rows_before);
  put<uint64_t>(piece, 16, offset_);
  put<uint64_t>(piece, kChecksumAt, checksum_of(piece));
  const uint64_t offset = offset_;
  offset_ += piece.size();
  while (!recent_.empty() && recent_.begin()->first + kSnapshotWindowBytesMax <= offset) recent_.erase(recent_.begin());
  return recent_[offset] = {!more, std::make_shared<const std::string>(std::move(piece))};
}

// --- writing
// -----------------------------------------------------------------------------------------------------------

Result<std::unique_ptr<SnapshotWriter>> SnapshotWriter::begin(ItemStore& items, PartitionId partition, ChangeLog* changes) {
  auto space = items.allocate_space();
  if (!space) return Failure(std::move(space.error()));
  return std::unique_ptr<SnapshotWriter>(new SnapshotWriter(items, partition, *space, changes));
}

SnapshotWriter::~SnapshotWriter() {
  if (released_) return;
  items_.abandon_space(space_);
  if (changes_) (void)changes_->remove({partition_, space_.value});
}

Result<void> SnapshotWriter::write(uint64_t offset, std::string_view piece) {
  const auto damaged = [&] {
    return Failure(Error{ErrorCode::kCorruption,
                         "A piece at " + std::to_string(offset) + " of a snapshot of partition " +
                             std::to_string(partition_.value) + " is damaged and is requested again",
                         {}});
  };
  const size_t size = piece.size();
  const auto header = take_header(piece);
  const bool next = header && !complete_ && offset == offset_ && header->offset == offset_ &&
                    header->rows_before == rows_ && ((header->flags & kFirst) != 0) == (offset == 0);
  if (!next) return damaged();
  std::optional<PartitionState> state;
  if (offset == 0) {
    uint32_t length = 0;
    std::string_view bytes;
    if (!take(piece, length) || !take(piece, length, bytes)) return damaged();
    auto decoded = decode_partition_state(partition_, bytes);
    if (!decoded) return Failure(std::move(decoded.error()));
    state = std::move(*decoded);
    state->space = space_;
    state->changes = space_.value;
    senders_extent_ = std::exchange(state->changes_extent, {});
    state->last_change = 0;
  }
  std::vector<RowChange> rows;
  if (!take_rows(piece, header->rows, rows)) return damaged();
  const size_t count = rows.size();
  if (auto written = write_changes(rows); !written) return written;
  const PartitionState& own = state ? *state : *state_;
  for (RowChange& row : rows) row.key = stored_key(own, row.kind, row.key);
  if (auto written = items_.write_rows(space_, rows); !written) return written;
  if (state) state_ = std::move(state);
  offset_ += size;
  rows_ += count;
  // Durable before any state names it: the log that it could be made from is gone then.
  const bool last = (header->flags & kLast) != 0;
  if (last && changes_) {
    if (auto synced = changes_->sync(changes_of(*state_)); !synced) return synced;
    state_->changes_extent = changes_->extent(changes_of(*state_));
    state_->last_change = state_->changes_extent.synced;
  }
  complete_ = (header->flags & kLast) != 0;
  return {};
}

// Takes the rows of the change log out.
Result<void> SnapshotWriter::write_changes(std::vector<RowChange>& rows) {
  const auto first = std::find_if(rows.begin(), rows.end(), [](const RowChange& row) { return row.kind == RowKind::kStream; });
  const ChangesId id{partition_, space_.value};
  std::vector<ChangeLog::EntryBytes> entries;
  for (auto row = first; changes_ && row != rows.end(); ++row) {
    const bool begins = row->value->empty();
    const bool whole = row->kind == RowKind::kStream && row->key.size() == sizeof(uint64_t) &&
                       (begins || cluster::decode_log_header(*row->value).ok());
    if (!whole) {
      return Failure(Error{ErrorCode::kCorruption,
                           "A snapshot of partition " + std::to_string(partition_.value) + " has a damaged change log", {}});
    }
    if (begins) {
      changes_->begin_at(id, read_u64_be(row->key.data()), senders_extent_);
    } else {
      entries.push_back(std::make_shared<const std::string>(std::move(*row->value)));
    }
  }
  rows.erase(first, rows.end());
  return entries.empty() ? Result<void>() : changes_->append(id, entries);
}

const PartitionState& SnapshotWriter::state() const {
  STATOR_ASSERT(complete_, "the snapshot is whole");
  return *state_;
}

Result<std::vector<RowChange>> SnapshotWriter::rows(std::span<const RowKind> kinds) const {
  STATOR_ASSERT(complete_, "the snapshot is whole");
  std::vector<RowChange> rows;
  for (const RowKind kind : kinds) {
    auto scan = items_.scan(space_, kind, {});
    for (; scan.valid(); scan.next()) {
      const auto key = own_key(*state_, kind, scan.key());
      if (key) rows.push_back({kind, std::string(*key), std::string(scan.value())});
    }
    if (auto status = scan.status(); !status) return Failure(std::move(status.error()));
  }
  return rows;
}

SpaceId SnapshotWriter::release() {
  STATOR_ASSERT(complete_ && !released_, "a whole snapshot is handed over once");
  released_ = true;
  return space_;
}

}  // namespace stator::storage
