// Goal: the room of dropped rows goes back to the disk while nothing is written, also that of many small spaces together and of
// what an earlier process left; the rows beside them stay.
#include "storage/items/compactor.h"

#include <atomic>
#include <chrono>
#include <thread>

#include "storage/items/applier.h"
#include "tests/unit/storage/fixtures.h"

namespace stator::storage {
namespace {

constexpr uint64_t kDropped = 16;  // partitions, each of which alone would not be worth it
constexpr int kRows = 128;         // in each
constexpr size_t kRowBytes = 4096;

class CompactorTest : public testing::Test {
 protected:
  void SetUp() override {
    ASSERT_TRUE(files_.CreateDir("/items").ok());
    reopen();
  }
  void reopen(size_t write_buffer_bytes = 1024 * 1024) {
    items_.reset();
    EngineOptions options = items_engine_options();
    options.write_buffer_bytes = write_buffer_bytes;
    options.compress = false;
    auto engine = StripedEngine::open(files_, "/items", options, {});
    ASSERT_OK(engine);
    auto items = ItemStore::open(std::move(*engine));
    ASSERT_OK(items);
    items_ = std::move(*items);
  }
  SpaceId fill(uint64_t partition) {
    const SpaceId space = *items_->allocate_space();
    ApplyBatch batch{state_of(address(partition, partition), space, 1), {}, {}, {}};
    for (int i = 0; i < kRows; ++i) batch.rows.push_back({RowKind::kItem, std::to_string(i), std::string(kRowBytes, 'v')});
    const Result<void> applied = items_->apply(std::span(&batch, 1));
    EXPECT_TRUE(applied.ok()) << why(applied);
    EXPECT_TRUE(items_->write_back().ok());
    return space;
  }
  // Rows of the largest size, the same number in each stripe.
  SpaceId fill_with_large_rows(uint64_t partition, int rows) {
    const SpaceId space = *items_->allocate_space();
    ApplyBatch batch{state_of(address(partition, partition), space, 1), {}, {}, {}};
    for (int i = 0; i < rows; ++i)
      batch.rows.push_back({RowKind::kItem, static_cast<char>(i * 256 / rows) + std::string("key"), std::string(400'000, 'v')});
    EXPECT_TRUE(items_->apply(std::span(&batch, 1)).ok());
    EXPECT_TRUE(items_->write_back().ok());
    return space;
  }
  uint64_t bytes_in_files() {
    uint64_t total = 0;
    for (const std::string& name : files_.files()) {
      uint64_t size = 0;
      if (files_.GetFileSize(name, &size).ok()) total += size;
    }
    return total;
  }
  bool files_shrink_to(uint64_t bytes) {
    const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(60);
    while (bytes_in_files() > bytes) {
      if (std::chrono::steady_clock::now() >= deadline) return false;
      std::this_thread::sleep_for(std::chrono::milliseconds(5));
    }
    return true;
  }
  int rows_in(SpaceId space) const {
    int count = 0;
    for (auto rows = items_->scan(space, RowKind::kItem, {}); rows.valid(); rows.next()) ++count;
    return count;
  }
  // `restart`: between the deletion of the rows and their compaction.
  void drop_and_wait(bool restart) {
    const SpaceId before = fill(100);
    std::vector<SpaceId> dropped;
    for (uint64_t partition = 1; partition <= kDropped; ++partition) dropped.push_back(fill(partition));
    const SpaceId behind = fill(101);
    const auto bytes = [&] {
      return items_->engine().approximate_bytes(space_prefix(dropped.front()), space_prefix(behind));
    };
    const uint64_t full = bytes();
    ASSERT_GT(full, kDropped * kRows * kRowBytes / 2);
    for (uint64_t partition = 1; partition <= kDropped; ++partition)
      ASSERT_OK(items_->remove_partition(PartitionId(partition)));
    if (restart) {
      while (*items_->delete_dropped_rows(500)) {
      }
      reopen();
    }
    Applier applier(*items_);
    const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(60);
    while ((bytes() > full / 4 || items_->has_dropped_rows()) && std::chrono::steady_clock::now() < deadline) {
      std::this_thread::sleep_for(std::chrono::milliseconds(5));
    }
    EXPECT_LE(bytes(), full / 4);
    EXPECT_EQ(kRows, rows_in(before));
    EXPECT_EQ(0, rows_in(dropped.back()));
    EXPECT_EQ(kRows, rows_in(behind));
  }
  struct Disk : FaultyFileSystem {
    uint64_t free_bytes(const std::string& /*directory*/) const override {
      ++asked;
      return room;
    }
    std::atomic<uint64_t> room{UINT64_MAX};
    mutable std::atomic<int> asked{0};
  } files_;
  std::unique_ptr<ItemStore> items_;
};

TEST_F(CompactorTest, GivesBackTheRoomOfDroppedSpaces) { drop_and_wait(false); }

TEST_F(CompactorTest, ARewriteNeedsRoomForWhatItMayCopy) {
  reopen(256 << 20);
  const SpaceId first = fill_with_large_rows(1, 64), second = fill_with_large_rows(2, 64);  // 3 MiB each in every stripe
  ASSERT_OK(items_->flush());
  const auto waits = [&](uint64_t mebibytes, RangeRewrite::Deleted deleted) {
    files_.room = mebibytes << 20;
    RangeRewrite rewrite(items_->engine(), {{space_prefix(first), space_prefix(second)}}, deleted);
    return rewrite.step() == RangeRewrite::Progress::kWaiting;
  };
  EXPECT_TRUE(waits(3, RangeRewrite::Deleted::kAll));
  EXPECT_FALSE(waits(5, RangeRewrite::Deleted::kAll));
  EXPECT_TRUE(waits(5, RangeRewrite::Deleted::kSome));
  EXPECT_FALSE(waits(8, RangeRewrite::Deleted::kSome));
}

// So much in one stripe is divided where its tables begin.
TEST_F(CompactorTest, ARewriteOfALargeRangeFreesWhatWasDeletedInEachTable) {
  constexpr int kLargeRows = 8000;
  reopen(256 << 20);
  const SpaceId space = *items_->allocate_space();
  const auto write = [&](uint64_t index, const auto& value_of) {
    ApplyBatch batch{state_of(address(1, 1), space, index), {}, {}, {}};
    for (int i = 0; i < kLargeRows; ++i) value_of(i, "k" + std::to_string(i), batch.rows);
    ASSERT_OK(items_->apply(std::span(&batch, 1)));
    ASSERT_OK(items_->write_back());
    ASSERT_OK(items_->flush());
  };
  const auto rewrite = [&] {
    RangeRewrite work(items_->engine(), {{space_prefix(space), space_prefix(SpaceId(space.value + 1))}});
    RangeRewrite::Progress progress = RangeRewrite::Progress::kMore;
    while (progress == RangeRewrite::Progress::kMore) progress = work.step();
    EXPECT_EQ(progress, RangeRewrite::Progress::kDone);
    return work.bytes();
  };
  write(1, [](int, const std::string& key, auto& rows) { rows.push_back({RowKind::kItem, key, std::string(kRowBytes, 'v')}); });
  const uint64_t full = rewrite();  // which cuts the one flushed table into many
  ASSERT_GT(full, uint64_t{kLargeRows} * kRowBytes);
  write(2, [](int i, const std::string& key, auto& rows) {
    if (i % 4 != 0) rows.push_back({RowKind::kItem, key, std::nullopt});
  });
  EXPECT_LT(rewrite(), full * 27 / 100);
  EXPECT_EQ(rows_in(space), kLargeRows / 4);
}

TEST_F(CompactorTest, WritesNothingOnAFullDiskAndGoesOnWhenThereIsRoom) {
  reopen(256 << 20);
  fill_with_large_rows(1, 64);
  ASSERT_OK(items_->remove_partition(PartitionId(1)));
  while (*items_->delete_dropped_rows(500)) {
  }
  files_.room = 2 << 20;
  const uint64_t before = bytes_in_files();
  const Compactor compactor(*items_, {.tick = std::chrono::milliseconds(1)});
  while (files_.asked < 20) std::this_thread::yield();
  EXPECT_EQ(before, bytes_in_files());
  files_.room = 5 << 20;
  EXPECT_TRUE(files_shrink_to(before / 4));
}

TEST_F(CompactorTest, OneCallEmptiesSeveralSpacesWithFewRows) {
  fill_with_large_rows(1, 1);
  fill_with_large_rows(2, 1);
  ASSERT_OK(items_->remove_partition(PartitionId(1)));
  ASSERT_OK(items_->remove_partition(PartitionId(2)));
  ASSERT_OK(items_->delete_dropped_rows(500));
  EXPECT_FALSE(items_->has_dropped_rows());
}

// The rewrite of the first space once waited for room to copy the second, even after that was dropped too.
TEST_F(CompactorTest, ARewriteThatLacksRoomDoesNotHoldUpLaterDrops) {
  reopen(256 << 20);
  fill_with_large_rows(1, 16);
  fill_with_large_rows(2, 96);
  ASSERT_OK(items_->flush());
  const auto drop = [this](uint64_t partition) {
    ASSERT_OK(items_->remove_partition(PartitionId(partition)));
    while (*items_->delete_dropped_rows(500)) {
    }
  };
  const uint64_t before = bytes_in_files();
  drop(1);
  files_.room = 3 << 20;
  Compactor compactor(*items_, {.tick = std::chrono::milliseconds(1)});
  while (files_.asked < 20) std::this_thread::yield();
  drop(2);
  compactor.wake();
  EXPECT_TRUE(files_shrink_to(before / 4));
}

TEST_F(CompactorTest, GoesOnWithWhatAnEarlierProcessLeft) { drop_and_wait(true); }

TEST_F(CompactorTest, FreesASpaceThatNeverLeftTheMemoryTables) {
  reopen(256 * 1024 * 1024);
  fill_with_large_rows(1, 48);
  ASSERT_OK(items_->remove_partition(PartitionId(1)));
  const Applier applier(*items_);
  EXPECT_TRUE(files_shrink_to(2'000'000));
}

// The last block of a space that stays looks like a part of the empty one after it, and can never be freed.
TEST_F(CompactorTest, LargeRowsBesideAnEmptySpaceDoNotHoldItUp) {
  reopen(256 * 1024 * 1024);
  const SpaceId first = fill_with_large_rows(1, 8);
  items_->abandon_space(*items_->allocate_space());
  const SpaceId second = fill_with_large_rows(2, 8);
  ASSERT_OK(items_->flush());
  fill_with_large_rows(3, 16);
  ASSERT_OK(items_->flush());
  ASSERT_OK(items_->remove_partition(PartitionId(3)));
  const Applier applier(*items_);
  EXPECT_TRUE(files_shrink_to(8'000'000));
  EXPECT_EQ(8, rows_in(first));
  EXPECT_EQ(8, rows_in(second));
}

TEST_F(CompactorTest, SpacesWithRowsAreNotEmpty) {
  fill(1);
  const SpaceId second = fill(2);
  fill(3);
  const SpaceId last = fill(4);
  ASSERT_OK(items_->remove_partition(PartitionId(2)));
  ASSERT_OK(items_->remove_partition(PartitionId(3)));
  EXPECT_TRUE(items_->empty_spaces().empty()) << "their rows are not deleted yet";
  while (*items_->delete_dropped_rows(500)) {
  }
  const std::vector<std::pair<SpaceId, SpaceId>> empty = items_->empty_spaces();
  ASSERT_EQ(1U, empty.size());
  EXPECT_EQ(second, empty[0].first);
  EXPECT_EQ(last, empty[0].second);
}

}  // namespace
}  // namespace stator::storage
