// Goal: a scan costs what it returns, whatever was overwritten or deleted before, and skipping never hides a row. The cost is
// counted in LevelDB's comparisons.
#include <atomic>
#include <chrono>
#include <deque>
#include <map>
#include <random>
#include <thread>

#include "storage/engine/empty_ranges.h"
#include "storage/engine/internals/counting_comparator.h"
#include "storage/engine/scan_waste.h"
#include "storage/items/compactor.h"
#include "storage/items/record_iterator.h"
#include "tests/unit/storage/fixtures.h"

namespace stator::storage {
namespace {

class DeadEntriesTest : public testing::Test {
 protected:
  using Rows = std::map<std::string, std::string>;

  void SetUp() override {
    ASSERT_TRUE(files_.CreateDir("/items").ok());
    EngineOptions options = items_engine_options();
    options.write_buffer_bytes = 256 * 1024 * 1024;
    auto engine = StripedEngine::open(files_, "/items", options, {});
    ASSERT_OK(engine);
    auto items = ItemStore::open(std::move(*engine));
    ASSERT_OK(items);
    items_ = std::move(*items);
    space_ = *items_->allocate_space();
  }
  // The collections 'a' to 'z' are in one stripe, and 'A' to 'Z' in the one before it.
  static std::string key(char collection, uint64_t number) { return collection + std::to_string(1'000'000 + number); }
  static model::KeyRange all_of(char collection) { return {{collection}, {static_cast<char>(collection + 1)}}; }
  size_t stripe() const { return stripe_of(row_key(space_, RowKind::kItem, "a"), kStripesMax); }

  // Puts the rows [from, to) of a collection, or deletes them.
  void apply(char collection, uint64_t from, uint64_t to, const std::optional<std::string>& value) {
    ApplyBatch batch{state_of(address(1, 1), space_, 1), {}, {}, {}};
    for (uint64_t i = from; i < to; ++i) {
      batch.rows.push_back({RowKind::kItem, key(collection, i), value});
      if (value) {
        model_[key(collection, i)] = *value;
      } else {
        model_.erase(key(collection, i));
      }
    }
    ASSERT_OK(items_->apply(std::span(&batch, 1)));
  }
  void write(char collection, uint64_t from, uint64_t to, const std::optional<std::string>& value) {
    apply(collection, from, to, value);
    ASSERT_OK(items_->write_back());
  }
  Rows scan(const model::KeyRange& range, bool forward = true, const Snapshot* snapshot = nullptr) const {
    Rows found;
    auto rows = items_->scan(space_, RowKind::kItem, range, {.forward = forward}, snapshot);
    for (; rows.valid(); rows.next()) found.emplace(rows.key(), rows.value());
    EXPECT_TRUE(rows.status().ok());
    return found;
  }
  static Rows within(const Rows& rows, const model::KeyRange& range) {
    return {rows.lower_bound(range.from), rows.lower_bound(range.to)};
  }
  uint64_t cost_of_scan(char collection, bool forward = true) const {
    const uint64_t before = comparisons_of_this_thread().all;
    EXPECT_EQ(within(model_, all_of(collection)), scan(all_of(collection), forward));
    return comparisons_of_this_thread().all - before;
  }
  // Scans until the compactor has made that cheap even without the empty ranges.
  bool becomes_cheap(char collection, bool forward, uint64_t cost) {
    const Compactor compactor(*items_, {.tick = std::chrono::hours(1), .scan_rest = {}});
    for (const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(60);
         std::chrono::steady_clock::now() < deadline;) {
      items_->engine().empty_ranges(stripe()).clear();
      if (cost_of_scan(collection, forward) <= cost) return true;
    }
    return false;
  }

  FaultyFileSystem files_;
  std::unique_ptr<ItemStore> items_;
  SpaceId space_;
  Rows model_;
};

TEST_F(DeadEntriesTest, TheHeadOfAQueueCostsTheSameHoweverManyItemsWentThrough) {
  write('q', 0, 20, "item");
  for (uint64_t head = 0; head < 20'000; head += 10) {
    write('q', head + 20, head + 30, "item");
    write('q', head, head + 10, std::nullopt);
    ASSERT_LT(cost_of_scan('q'), 300U) << "after " << head;
  }
  EXPECT_LT(items_->engine().empty_ranges(stripe()).bytes(), 2000U) << "the ranges are joined";
}

TEST_F(DeadEntriesTest, AScanDoesNotPayForTheDeletionsAfterItsRange) {
  write('b', 0, 20'000, "item");
  write('b', 0, 20'000, std::nullopt);
  ASSERT_GE(cost_of_scan('a'), 20'000U);
  EXPECT_LT(cost_of_scan('a'), 300U);
  write('a', 0, 3, "item");
  EXPECT_LT(cost_of_scan('a'), 300U);
  write('a', 0, 3, std::nullopt);
  EXPECT_LT(cost_of_scan('a'), 300U);
  // Many puts into an empty range dissolve it. Then the rewrite has to help.
  write('a', 0, 30, "item");
  EXPECT_TRUE(becomes_cheap('a', true, 300));
}

TEST_F(DeadEntriesTest, OldVersionsAreSkippedAndThenCompactedAway) {
  for (int version = 0; version < 500; ++version) write('a', 0, 100, std::to_string(version));
  EXPECT_GT(cost_of_scan('a'), 40'000U);
  EXPECT_LT(cost_of_scan('a'), 10'000U);
  EXPECT_TRUE(becomes_cheap('a', true, 300));
}

TEST_F(DeadEntriesTest, ARewriteIsRepeatedAfterMoreOverwritesWithoutAScan) {
  ScanWaste& waste = items_->engine().scan_waste(stripe());
  const std::string place = row_key(space_, RowKind::kItem, key('a', 10));
  waste.add(ScanWaste::kEntriesPerRewrite, place, place);
  waste.rewritten(0);
  for (int version = 0; version < 20; ++version) write('a', 0, 100, std::string(1000, 'v'));
  // LevelDB's own iterator reports no waste.
  const auto versions = [&] {
    const auto rows = items_->engine().stripe(stripe()).iterate();
    rows->Seek(place);
    const uint64_t before = comparisons_of_this_thread().equal;
    rows->Next();
    return comparisons_of_this_thread().equal - before;
  };
  ASSERT_GE(versions(), 19U);
  const Compactor compactor(*items_, {.tick = std::chrono::milliseconds(1)});
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(60);
  while (versions() > 1) ASSERT_LT(std::chrono::steady_clock::now(), deadline);
}

TEST_F(DeadEntriesTest, AFewOldVersionsWithinABlockAreCompactedAwayToo) {
  for (int version = 0; version < 12; ++version) write('a', 0, 20, "v");
  EXPECT_TRUE(becomes_cheap('a', true, 100));
}

TEST_F(DeadEntriesTest, SoAreTheVersionsOfTheLastRowOfAStripe) {
  for (int version = 0; version < 2000; ++version) write('a', 0, 1, "v");
  EXPECT_TRUE(becomes_cheap('a', true, 100));
}

// Damage to a file that reaches beyond them would condemn the replicas that get later spaces.
TEST_F(DeadEntriesTest, ProbesStayWithinTheSpacesThatExist) {
  write('a', 0, 100, "v");
  const std::string next_space = space_prefix(SpaceId(space_.value + 1));
  for (const std::string& last : {next_space, std::string(9, '\xff')}) {
    RangeRewrite rewrite(items_->engine(), stripe(), row_key(space_, RowKind::kItem, "a"), last);
    while (rewrite.step() == RangeRewrite::Progress::kMore) {
      const auto tables = items_->engine().stripe(stripe()).tables();
      for (const Engine::Table& table : tables.value()) ASSERT_LT(table.last, next_space);
    }
  }
}

TEST_F(DeadEntriesTest, ScansBackwardsLeadToACompaction) {
  write('a', 0, 10'000, "item");
  ASSERT_OK(items_->flush());
  write('a', 10, 10'000, std::nullopt);
  EXPECT_TRUE(becomes_cheap('a', false, 300));
}

TEST_F(DeadEntriesTest, ScansBackwardsSkipDeletionsWithinAndAroundTheirRange) {
  for (const char collection : {'a', 'b', 'c'}) write(collection, 0, 3000, "item");
  write('a', 1, 3000, std::nullopt);
  write('b', 2, 2998, std::nullopt);
  write('c', 0, 3000, std::nullopt);
  ASSERT_GE(cost_of_scan('b', false), 9000U);
  EXPECT_LT(cost_of_scan('b', false), 500U);
  write('b', 3000, 3001, "item");
  EXPECT_LT(cost_of_scan('b', false), 500U);
}

TEST_F(DeadEntriesTest, AFewVersionsOfALargeRowCountByTheirBytesAndAreSkipped) {
  const std::string large(50 * ScanWaste::kPassedBytesPerEntry, 'v');
  const ScanWaste& waste = items_->engine().scan_waste(stripe());
  for (const bool forward : {false, true}) {
    const char collection = forward ? 'f' : 'b';
    const auto waste_after_updates = [&] {
      for (int version = 0; version < 12; ++version) write(collection, 1, 2, large + std::to_string(version));
      const uint64_t before = waste.entries();
      cost_of_scan(collection, forward);
      return waste.entries() - before;
    };
    write(collection, 0, 4, "small");
    EXPECT_GE(waste_after_updates(), 10 * 50U);
    EXPECT_LT(waste_after_updates(), 150U);
  }
}

TEST_F(DeadEntriesTest, RecordsAreItemsAndTombstonesInOrder) {
  const ApplyBatch batch{state_of(address(1, 1), space_, 1),
                         {{RowKind::kTombstone, "A", "1"},
                          {RowKind::kItem, "a", "2"},
                          {RowKind::kTombstone, "b", "3"},
                          {RowKind::kItem, "c", "4"},
                          {RowKind::kTombstone, "d", "5"}},
                         {},
                         {}};
  ASSERT_OK(items_->apply(std::span(&batch, 1)));
  ASSERT_OK(items_->write_back());
  std::string found;
  for (RecordIterator rows(*items_, space_, {"", "d"}); rows.valid(); rows.next()) found.append(rows.key()).append(rows.value());
  EXPECT_EQ("A1a2b3c4", found);
}

TEST_F(DeadEntriesTest, ScansOfLiveRowsAskForNoCompaction) {
  write('a' - 1, 0, 2, "item");  // before these rows are the old versions of the stripe's write mark
  for (uint64_t table = 0; table < 4; ++table) {
    ASSERT_OK(items_->flush());
    for (uint64_t i = table; i < 8000; i += 4) write('a', i, i + 1, "item");
  }
  cost_of_scan('a');
  cost_of_scan('a', false);
  EXPECT_LT(items_->engine().scan_waste(stripe()).entries(), 80U);
}

TEST_F(DeadEntriesTest, DeletionsThatAreOnlyAppliedAreWrittenOnceScansHavePaidForIt) {
  apply('q', 0, 500, std::nullopt);
  EXPECT_FALSE(items_->wants_write_back());
  for (int i = 0; i < 10; ++i) cost_of_scan('q');
  EXPECT_TRUE(items_->wants_write_back());
  write('q', 0, 1, "item");
  apply('q', 0, 1, "item");
  EXPECT_FALSE(items_->wants_write_back());
}

TEST_F(DeadEntriesTest, RandomScansOfOldAndNewSnapshotsAgreeWithAModel) {
  std::mt19937_64 random(51);
  const auto collection = [&] { return "Zab"[random() % 3]; };
  std::deque<std::pair<Snapshot, Rows>> snapshots;
  int steps_with_ranges = 0;
  for (int step = 0; step < 2000; ++step) {
    const uint64_t from = random() % 100, kind = random() % 4;
    const uint64_t to = from + 1 + (kind < 2 ? 0 : random() % 40);
    apply(collection(), from, to, kind % 2 == 0 ? std::optional(std::to_string(step)) : std::nullopt);
    if (random() % 4 != 0) ASSERT_OK(items_->write_back());
    if (random() % 500 == 0) ASSERT_OK(items_->flush());
    snapshots.emplace_front(items_->snapshot(), model_);
    snapshots.resize(std::min<size_t>(snapshots.size(), 12));
    for (const size_t age : {size_t{0}, random() % snapshots.size()}) {
      model::KeyRange range{key(collection(), random() % 140), key(collection(), random() % 140)};
      if (range.from > range.to) std::swap(range.from, range.to);
      ASSERT_EQ(within(snapshots[age].second, range), scan(range, random() % 4 != 0, &snapshots[age].first)) << "step " << step;
    }
    steps_with_ranges += items_->engine().empty_ranges(stripe()).bytes() != 0 ? 1 : 0;
  }
  EXPECT_GT(steps_with_ranges, 1000);
}

// One row moves about among the deletions, and is put at its new place before it is deleted at the old one.
TEST_F(DeadEntriesTest, ScansBesideWritesAndRewritesNeverMissARow) {
  write('a', 0, 1, "token");
  const Compactor compactor(*items_, {.scan_rest = {}});
  const auto read = [this](const std::stop_token& stop, bool forward) {
    while (!stop.stop_requested()) {
      const size_t rows = scan(all_of('a'), forward).size();
      ASSERT_TRUE(rows == 1 || rows == 2) << rows;
    }
  };
  const std::jthread first(read, true), second(read, false);
  std::mt19937_64 random(51);
  for (uint64_t step = 0, place = 0; step < 5000; ++step) {
    const uint64_t previous = std::exchange(place, (place + 1 + random() % 49) % 50);
    write('a', place, place + 1, "token");
    write('a', previous, previous + 1, std::nullopt);
  }
}

TEST(EmptyRangesTest, WhatWasSeenBeforeOrDuringAWriteIsNotKept) {
  EmptyRanges ranges;
  const uint64_t before = ranges.version();
  ranges.begin_write({});
  ranges.add("a", "c", 1000, ranges.version());
  ranges.end_write(true);
  ranges.add("a", "c", 1000, before);
  EXPECT_EQ(0U, ranges.bytes());
}

TEST(EmptyRangesTest, MemoryIsBoundedAndTheMostUsefulRangeStays) {
  EmptyRanges ranges;
  ranges.add("a", "b", 1'000'000, 0);
  for (int i = 10'000; i < 20'000; ++i) {
    ranges.add("c" + std::to_string(i), "c" + std::to_string(i) + std::string(3000, 'x'), 100, 0);
    ASSERT_LE(ranges.bytes(), EmptyRanges::kBytesMax);
  }
  std::string key = "a";
  EXPECT_TRUE(ranges.skip(key, 0).moved);
  EXPECT_EQ("b", key);
}

TEST(ScanWasteTest, ARepetitionHasToBeNeededAndPaidForByWrites) {
  ScanWaste waste;
  const auto is_due_after = [&](uint64_t bytes, bool needed) {
    waste.add_written(bytes);
    waste.repeat_if([needed](const ScanWaste::Keys& /*keys*/) { return needed; });
    return waste.due().has_value();
  };
  const uint64_t price = ScanWaste::kWrittenBytesPerRepetition + 1000;
  EXPECT_FALSE(is_due_after(price, true)) << "nothing was scanned";
  waste.add(ScanWaste::kEntriesPerRewrite, "a", "b");
  waste.rewritten(1000 * ScanWaste::kRewrittenBytesPerWrittenByte);
  EXPECT_FALSE(is_due_after(price, false));
  EXPECT_FALSE(is_due_after(price - 1, true));
  EXPECT_TRUE(is_due_after(1, true));
}

TEST(ScanWasteTest, ALargeRewriteHasToBePaidForBeforeTheNext) {
  ScanWaste waste;
  waste.rewritten(1000 * ScanWaste::kRewrittenBytesPerEntry);
  waste.add(ScanWaste::kEntriesPerRewrite + 999, "a", "b");
  EXPECT_FALSE(waste.due());
  waste.add(1, "c", "d");
  EXPECT_EQ("c", waste.due().value().first);
}

}  // namespace
}  // namespace stator::storage
