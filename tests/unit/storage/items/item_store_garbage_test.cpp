// Goal: the room of rows that are deleted from a space in use goes back to the disk, but only if they are a fifth of it.
#include <chrono>
#include <thread>

#include "storage/items/compactor.h"
#include "tests/unit/storage/fixtures.h"

namespace stator::storage {
namespace {

class GarbageTest : public testing::Test {
 protected:
  static constexpr CompactorLimits kQuick{.tick = std::chrono::milliseconds(10), .rest = std::chrono::milliseconds(0)};

  void SetUp() override {
    ASSERT_TRUE(files_.CreateDir("/items").ok());
    reopen();
    state_ = state_of(address(1, 1), *items_->allocate_space(), 1);
    apply({});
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
  void apply(std::vector<RowChange> rows) {
    ++state_.applied.index;
    const ApplyBatch batch{state_, std::move(rows), {}, {}};
    ASSERT_OK(items_->apply(std::span(&batch, 1)));
    ASSERT_OK(items_->write_back());
  }
  std::string key_of(int number) const {
    std::string key = collection_;
    append_u64_be(key, collection_.empty() ? number * 0x9e3779b97f4a7c15ULL : number);
    return key;
  }
  // Puts or deletes the items with the numbers in [from, to).
  void change(int from, int to, bool put) {
    std::vector<RowChange> rows;
    for (int i = from; i < to; ++i) {
      rows.push_back({RowKind::kItem, key_of(i), put ? std::optional(std::string(item_bytes_, 'v')) : std::nullopt});
      state_.applied.items += put ? 1 : -1;
      state_.applied.bytes += put ? item_bytes_ : -item_bytes_;
      if (rows.size() * item_bytes_ >= 100'000 || i + 1 == to) apply(std::exchange(rows, {}));
    }
  }
  uint64_t bytes_in_files() {
    uint64_t total = 0;
    for (const std::string& name : files_.files()) {
      uint64_t size = 0;
      if (files_.GetFileSize(name, &size).ok()) total += size;
    }
    return total;
  }
  bool garbage_goes(std::chrono::milliseconds timeout = std::chrono::seconds(60)) {
    const auto deadline = std::chrono::steady_clock::now() + timeout;
    while (!items_->garbage(1).empty()) {
      if (std::chrono::steady_clock::now() >= deadline) return false;
      std::this_thread::sleep_for(std::chrono::milliseconds(5));
    }
    return true;
  }
  // Deletes nine tenths of the items.
  void expect_a_fifth(int count, size_t item_bytes, bool restart) {
    item_bytes_ = item_bytes;
    change(0, count, true);
    const uint64_t full = count * item_bytes;
    change(count / 10, count, false);
    if (restart) reopen();
    Compactor compactor(*items_, kQuick);
    ASSERT_TRUE(garbage_goes());
    EXPECT_LT(bytes_in_files(), full / 5);
    int left = 0;
    for (auto rows = items_->scan(state_.space, RowKind::kItem, {}); rows.valid(); rows.next()) ++left;
    EXPECT_EQ(count / 10, left);
  }

  FaultyFileSystem files_;
  std::unique_ptr<ItemStore> items_;
  PartitionState state_;
  size_t item_bytes_ = 4096;
  std::string collection_;  // all keys begin with it
};

TEST_F(GarbageTest, SmallItemsAreFreed) { expect_a_fifth(60'000, 100, false); }

TEST_F(GarbageTest, LargeItemsAreFreedAfterARestart) { expect_a_fifth(100, 400'000, true); }

TEST_F(GarbageTest, ItemsAndTheirDeletionsInOneTableAreFreed) {
  reopen(256 * 1024 * 1024);
  expect_a_fifth(4000, 4096, false);
}

TEST_F(GarbageTest, TheEndOfOneItemCollectionIsFreed) {
  collection_ = std::string(60, 'c');
  expect_a_fifth(8000, 4096, false);
}

TEST_F(GarbageTest, AFewDeletionsRewriteNothing) {
  change(0, 4000, true);
  change(0, 600, false);
  const Compactor compactor(*items_, kQuick);
  EXPECT_FALSE(garbage_goes(std::chrono::milliseconds(500)));
}

TEST_F(GarbageTest, WaitsForASnapshotThatSeesTheItems) {
  change(0, 2000, true);
  Snapshot snapshot = items_->snapshot();
  change(0, 2000, false);
  const Compactor compactor(*items_, kQuick);
  EXPECT_FALSE(garbage_goes(std::chrono::milliseconds(500)));
  snapshot = Snapshot();
  ASSERT_TRUE(garbage_goes());
  EXPECT_LT(bytes_in_files(), 2000 * item_bytes_ / 10);
}

TEST_F(GarbageTest, WhatWasFreedIsNotRewrittenAfterARestart) {
  expect_a_fifth(2000, 4096, false);
  reopen();
  EXPECT_TRUE(items_->garbage(1).empty());
}

TEST_F(GarbageTest, ASplitAndItsRecountAreNoDeletions) {
  change(0, 100, true);
  ++state_.applied.range_epoch;
  for (const bool approximate : {true, false}) {
    state_.applied.counts_approximate = approximate;
    state_.applied.bytes /= 2;
    apply({});
  }
  EXPECT_TRUE(items_->garbage(1).empty());
}

TEST_F(GarbageTest, APutDoesNotHideTheDeletionBesideIt) {
  change(0, 1, true);
  apply({{RowKind::kItem, key_of(0), std::nullopt}, {RowKind::kItem, key_of(1), std::string(item_bytes_, 'v')}});
  EXPECT_EQ(1U, items_->garbage(item_bytes_).size());
}

}  // namespace
}  // namespace stator::storage
