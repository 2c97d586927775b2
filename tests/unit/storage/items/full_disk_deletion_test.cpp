// Goal: freeing unused rows needs room only for the rows that stay. Without that room it writes nothing, and holds up no later
// deletion. Deleting a table once copied its rows of level 0, and so filled the disk.
#include <atomic>
#include <random>
#include <thread>

#include "storage/engine/internals/range_rewrite.h"
#include "storage/items/snapshot_stream.h"
#include "tests/unit/storage/fixtures.h"

namespace stator::storage {
namespace {

constexpr uint64_t kDiskMib = uint64_t{1} << 20U;

// Its files may exceed the capacity, but it remembers that they did. They are largest just before one is removed. Until it has
// a capacity it reports no free space, so that no compaction disturbs the levels that a test sets up.
class MeasuredDisk final : public FaultyFileSystem {
 public:
  uint64_t used_bytes() {
    uint64_t total = 0;
    for (const std::string& name : files()) {
      if (uint64_t size = 0; GetFileSize(name, &size).ok()) total += size;
    }
    return total;
  }
  void leave_free(uint64_t bytes) { capacity_ = used_bytes() + bytes; }
  int checks() const { return checks_; }
  bool has_overflowed() { return overflowed_ || used_bytes() > capacity_; }

  uint64_t free_bytes(const std::string& /*directory*/) const override {
    ++checks_;
    return capacity_ == UINT64_MAX ? 0 : capacity_ - std::min<uint64_t>(capacity_, self_.used_bytes());
  }
  leveldb::Status RemoveFile(const std::string& name) override {
    if (used_bytes() > capacity_) overflowed_ = true;
    return FaultyFileSystem::RemoveFile(name);
  }

 private:
  MeasuredDisk& self_ = *this;  // FaultyFileSystem measures its files only through functions that are not const.
  std::atomic<uint64_t> capacity_{UINT64_MAX};
  std::atomic<bool> overflowed_{false};
  mutable std::atomic<int> checks_{0};  // of the free space
};

// The parameter is the size of a row.
class FullDiskDeletion : public testing::TestWithParam<size_t> {
 protected:
  static constexpr uint64_t kFlushBytes = 12 * kDiskMib;  // of each of the two stripes

  void SetUp() override {
    ASSERT_TRUE(disk_.CreateDir("/items").ok());
    reopen();
  }
  void reopen() {
    items_.reset();
    auto engine = StripedEngine::open(disk_, "/items", {.write_buffer_bytes = 256 * kDiskMib, .compress = false}, {.count = 2});
    ASSERT_OK(engine);
    items_ = std::move(ItemStore::open(std::move(*engine)).value());
  }
  // Each stripe gets a file in each of the levels 2 and 1, and three at level 0. Level 1 is then over its size. Every file
  // has rows of all partitions, which have a space each, between those of two small partitions that stay.
  void fill(uint64_t partitions, int flushes = 5) {
    for (uint64_t partition = 0; partition <= partitions + 1; ++partition) spaces_.push_back(items_->allocate_space().value());
    for (int flush = 0; flush < flushes; ++flush) {
      put_rows(0, 10, 100);
      put_rows(partitions + 1, 10, 100);
      for (uint64_t partition = 1; partition <= partitions; ++partition)
        put_rows(partition, 2 * kFlushBytes / partitions / GetParam(), GetParam());
      ASSERT_OK(items_->flush());
    }
    full_bytes_ = disk_.used_bytes();
  }
  void put_rows(uint64_t partition, uint64_t rows, size_t row_bytes) {
    ApplyBatch batch{state_of(address(partition + 100, 1), spaces_[partition], 1)};
    for (uint64_t row = 0; row < rows; ++row) {
      std::string key(1, static_cast<char>(row % 2 * 128));  // The stripes take turns.
      append_u64_be(key, random_());
      batch.rows.push_back({RowKind::kItem, std::move(key), std::string(row_bytes, 'v')});
    }
    ASSERT_OK(items_->apply(std::span(&batch, 1)));
    ASSERT_OK(items_->write_back());
  }
  void drop(uint64_t partition) { ASSERT_OK(items_->remove_partition(PartitionId(partition + 100))); }
  // Returns false if it stops for lack of room.
  bool delete_all() {
    while (items_->delete_dropped_rows(500).value() && !items_->deletion_lacks_room()) continue;
    return !items_->deletion_lacks_room();
  }
  int rows_of(uint64_t partition) const {
    int count = 0;
    auto rows = items_->scan(spaces_[partition], RowKind::kItem, {}, {.fill_cache = false});
    for (; rows.valid(); rows.next()) ++count;
    EXPECT_TRUE(rows.status().ok());
    return count;
  }
  void expect_freed() {
    EXPECT_EQ(items_->awaited_reader(), "");
    items_->engine().change_compaction_demand(1);
    items_->engine().run_background();
    items_->engine().change_compaction_demand(-1);
    EXPECT_LT(disk_.used_bytes(), full_bytes_ / 10);
    EXPECT_FALSE(disk_.has_overflowed());
    EXPECT_EQ(rows_of(0) + rows_of(spaces_.size() - 1), 100);
  }

  MeasuredDisk disk_;
  std::unique_ptr<ItemStore> items_;
  std::vector<SpaceId> spaces_;
  std::mt19937_64 random_{1};
  uint64_t full_bytes_ = 0;
};
INSTANTIATE_TEST_SUITE_P(RowSizes, FullDiskDeletion, testing::Values(1'000, 300'000));

TEST_P(FullDiskDeletion, ATableOfSeveralPartitionsNeedsNoRoomForItsRows) {
  fill(8);
  disk_.leave_free(5 * kDiskMib);
  for (uint64_t partition = 1; partition <= 8; ++partition) drop(partition);
  ASSERT_TRUE(delete_all());
  expect_freed();
}

// The start writes one more file to level 0, which makes its compaction due before anything is discarded.
TEST_P(FullDiskDeletion, ARestartCopiesNoDeadRowsEither) {
  fill(1);
  drop(1);
  items_.reset();  // Closing releases the compactions that were held back, and abandons them a moment later.
  disk_.leave_free(5 * kDiskMib);
  reopen();
  for (const int checks = disk_.checks(); disk_.checks() < checks + 2 && !disk_.has_overflowed();) std::this_thread::yield();
  ASSERT_TRUE(delete_all());
  expect_freed();
}

TEST_P(FullDiskDeletion, ADeletionWithoutRoomWritesNoTableAndALaterOneFreesBoth) {
  fill(2);
  disk_.leave_free(5 * kDiskMib);
  drop(1);
  for (int attempt = 0; attempt < 10; ++attempt) ASSERT_FALSE(delete_all());
  EXPECT_LT(disk_.used_bytes(), full_bytes_ + 4096);
  drop(2);
  ASSERT_TRUE(delete_all());
  expect_freed();
}

TEST_P(FullDiskDeletion, ADiskThatFillsUpHalfwayHoldsUpNoLaterDeletion) {
  fill(2);
  disk_.leave_free(45 * kDiskMib);
  drop(1);
  ASSERT_TRUE(items_->delete_dropped_rows(500).value());
  disk_.leave_free(5 * kDiskMib);
  ASSERT_FALSE(delete_all());
  drop(2);
  ASSERT_TRUE(delete_all());
  expect_freed();
}

TEST_P(FullDiskDeletion, ADeletionThatWaitsForAReaderLetsOthersPass) {
  fill(2);
  disk_.leave_free(45 * kDiskMib);
  const int rows = rows_of(1);
  auto transfer = SnapshotReader::open(*items_, PartitionId(101));
  drop(1);
  drop(2);
  while (items_->empty_spaces().empty()) ASSERT_TRUE(items_->delete_dropped_rows(500).value());
  ASSERT_TRUE(items_->delete_dropped_rows(500).value());
  EXPECT_EQ(rows_of(1), rows);
  EXPECT_EQ(items_->awaited_reader(), "the copy of partition 101");
  EXPECT_TRUE((*transfer)->holds_up_freeing());
  EXPECT_LT(items_->approximate_bytes(spaces_[2]), full_bytes_ / 10);
  transfer->reset();
  ASSERT_TRUE(delete_all());
  expect_freed();
}

// LevelDB removes such files only when it next writes a table, and a full disk refuses the writes that would lead to one.
TEST_P(FullDiskDeletion, FreesFilesThatWereReadDuringTheirCompaction) {
  fill(1, 1);
  disk_.leave_free(5 * kDiskMib);
  auto reader = items_->engine().stripe(1).iterate(nullptr, false);
  drop(1);
  // The last stripe is probed first.
  while (items_->engine().stripe(0).approximate_bytes("", "\xff") > kFlushBytes / 2) {
    ASSERT_TRUE(items_->delete_dropped_rows(500).value());
    ASSERT_FALSE(items_->deletion_lacks_room());
  }
  ASSERT_LT(items_->approximate_bytes(spaces_[1]), full_bytes_ / 10);
  reader.reset();
  ASSERT_TRUE(delete_all());
  EXPECT_LT(disk_.used_bytes(), full_bytes_ / 10);
}

TEST_P(FullDiskDeletion, ACopyOfAnotherPartitionHoldsUpOnlyRewrites) {
  fill(1);
  disk_.leave_free(5 * kDiskMib);
  const auto transfer = SnapshotReader::open(*items_, PartitionId(100));
  drop(1);
  ASSERT_TRUE(delete_all());
  expect_freed();
  EXPECT_FALSE((*transfer)->holds_up_freeing());
  RangeRewrite rewrite(items_->engine(), {{space_prefix(spaces_[1]), space_prefix(spaces_[2])}});
  EXPECT_EQ(rewrite.step(), RangeRewrite::Progress::kWaiting);
  EXPECT_EQ(rewrite.awaited_snapshot(), "the copy of partition 100");
  EXPECT_TRUE((*transfer)->holds_up_freeing());
}

// A flush once let LevelDB begin the compaction that the scheduler was holding back.
TEST_P(FullDiskDeletion, AFlushStartsNoCompaction) {
  fill(1);
  for (size_t stripe = 0; stripe < 2; ++stripe) {
    EXPECT_TRUE(items_->engine().stripe(stripe).is_over_size());
    EXPECT_EQ(items_->engine().stripe(stripe).tables().value().size(), 5U);
  }
}

}  // namespace
}  // namespace stator::storage
