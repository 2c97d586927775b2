// A partition's state as a stream of pieces: what a leader sends to a member whose log entries are cut, and
// what that one writes into a fresh space. The reader holds one moment of the store open and walks it once,
// so that a snapshot of any size takes the memory of a window; the writer shows nothing of it until its space
// is named by an applied state.
//
//   piece:  format u8 = 1 | flags u8 (1: the first, 2: the last) | 0 u16 | rows u32 | rows of the pieces
//   before u64 |
//           offset u64 (bytes of the pieces before) | checksum u64 (XXH3 over all before it, and the body) |
//           body
//   body:   in the first piece: length u32, the sender's partition state (partition_state.h)
//           then each row: kind u8 | key length u32 | value length u32 | key | value         all
//           little-endian
//
// Behind the rows of items/ comes the change log, as rows of kind stream: key index u64 big-endian, value the entry; an empty
// value says where it begins. So a member that is new has all that streams may be read from, at the same moment as the rows.
//
// Rows of kind request are the sender's own memory
// of an earlier install: the ones that go with this snapshot come from its replica (cluster/replica/replica.h,
// request_rows).
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "storage/items/change_log.h"
#include "storage/items/item_store.h"

namespace stator::storage {

// A piece ends with the row that crosses this: a row has a few hundred KB at most.
inline constexpr size_t kSnapshotPieceBytes = 256 * 1024;
inline constexpr size_t kSnapshotPieceHeader = 32;
// No receiver allows more than this to be unacknowledged. It carries 200 MB/s over a round trip of 20 ms.
inline constexpr size_t kSnapshotWindowBytesMax = 4 * 1024 * 1024;

struct SnapshotPiece {
  bool last = false;
  std::shared_ptr<const std::string> bytes;
};

// The sender's side. Any thread, one at a time; must not outlive its store. Keeps old versions of rows on
// disk until it has read the rows, and then the part of the change log that it has yet to read.
class SnapshotReader {
 public:
  // The partition as of now. kNotFound where nothing of it was applied yet.
  // With `changes`: its change log goes with it, up to the same entry.
  static Result<std::unique_ptr<SnapshotReader>> open(const ItemStore& items, PartitionId partition,
                                                      size_t piece_bytes = kSnapshotPieceBytes,
                                                      const ChangeLog* changes = nullptr);

  // As of the snapshot.
  const PartitionState& state() const { return state_; }
  // Rows that go with it but do not lie in items/. Before the first read().
  void add_rows(std::vector<RowChange> rows) { extra_ = std::move(rows); }
  // Blocks of answered requests go too: the receiver knows such rows. Before the first read().
  void add_request_blocks();
  // The piece that begins at `offset`: where the newest one ended, one within a window before that one, or 0 for all
  // of it again. kNotFound for any other, and for 0 once the rows have been released.
  Result<SnapshotPiece> read(uint64_t offset);
  // Lets LevelDB delete the files that compactions have replaced, and releases the rows if all have been read. read() does this
  // now and then by itself.
  void release_files();
  // Whether the freeing of disk space waits for this reader's end. Any thread may ask at any time.
  bool holds_up_freeing() const { return *is_awaited_; }

 private:
  SnapshotReader(const ItemStore& items, Snapshot snapshot, PartitionState state, size_t piece_bytes,
                 const ChangeLog* changes);
  void rewind();
  void open_iterator(std::optional<std::string> from);  // of the kind before next_kind_
  Result<bool> find_row();  // false: there is no more
  Result<bool> find_change();
  void next_row();
  Result<SnapshotPiece> make_piece();

  const ItemStore& items_;
  Snapshot snapshot_;  // empty once the rows have been released
  const PartitionState state_;
  const SnapshotIsAwaited is_awaited_;
  const size_t piece_bytes_;
  const ChangeLog* const changes_;
  std::vector<RowChange> extra_;
  bool request_blocks_ = false;

  // Where the next piece begins.
  uint64_t offset_ = 0;
  uint64_t rows_ = 0;
  size_t next_extra_ = 0;
  size_t next_kind_ = 0;
  std::optional<RowIterator> iterator_;  // of the kind before next_kind_
  std::optional<std::string> resume_at_;  // the key at which release_files() closed it
  std::optional<RowChange> change_;      // behind all kinds: the next row of the change log
  std::vector<ChangeLog::EntryBytes> entries_;  // read, from ...
  size_t next_entry_ = 0;                       // ... this one on not sent yet
  raft::Index next_change_ = 0;                 // what is read then
  ChangeLog::Hold hold_;
  std::map<uint64_t, SnapshotPiece> recent_;    // by offset: the pieces that may have to be sent again
};

// The receiver's side. Any thread, one at a time; must not outlive its store. Destroyed before release(), it
// gives its space up.
class SnapshotWriter {
 public:
  // Without `changes`, what comes of a change log is passed over.
  static Result<std::unique_ptr<SnapshotWriter>> begin(ItemStore& items, PartitionId partition, ChangeLog* changes = nullptr);
  ~SnapshotWriter();
  SnapshotWriter(const SnapshotWriter&) = delete;

  // kCorruption where the bytes are damaged, or not the piece that comes next; then nothing of it is written.
  Result<void> write(uint64_t offset, std::string_view piece);
  // The last piece is written.
  bool complete() const { return complete_; }

  // REQUIRES of the rest: complete().
  // The sender's; with the space that the rows are in now.
  const PartitionState& state() const;
  // The rows of these kinds, each kind in order of its keys.
  Result<std::vector<RowChange>> rows(std::span<const RowKind> kinds) const;
  // The space is the caller's: the next applied state names it.
  SpaceId release();

 private:
  SnapshotWriter(ItemStore& items, PartitionId partition, SpaceId space, ChangeLog* changes)
      : items_(items), changes_(changes), partition_(partition), space_(space) {}
  Result<void> write_changes(std::vector<RowChange>& rows);

  ItemStore& items_;
  ChangeLog* const changes_;
  const PartitionId partition_;
  const SpaceId space_;
  ChangesExtent senders_extent_;
  std::optional<PartitionState> state_;
  uint64_t offset_ = 0;
  uint64_t rows_ = 0;
  bool complete_ = false;
  bool released_ = false;
};

}  // namespace stator::storage
