// Goal: unused rows go by whole table files without being read, and no split, move, snapshot or crash lets that touch a live row.
#include <atomic>
#include <chrono>
#include <random>

#include "model/table_record.h"
#include "storage/items/snapshot_stream.h"
#include "tests/seed.h"
#include "tests/unit/storage/fixtures.h"
#include "tests/unit/storage/long_run.h"

namespace stator::storage {
namespace {

class DiscardedTables : public testing::Test {
 protected:
  static constexpr size_t kRowBytes = size_t{32} * 1024;  // so each row is a block of its own
  static constexpr int kRowsPerHash = 6;
  static constexpr int kRows = 256 * kRowsPerHash;
  static constexpr uint64_t kBytes = kRows * kRowBytes;

  // A large space of partition 1 between two small ones.
  void fill(size_t stripes, uint64_t seed = 1) {
    items_.reset();
    files_ = std::make_unique<FaultyFileSystem>(seed);
    ASSERT_TRUE(files_->CreateDir("/items").ok() && files_->sync_directory("/").ok());
    stripes_ = stripes;
    reopen();
    for (SpaceId* space : {&before_, &large_, &after_}) *space = items_->allocate_space().value();
    apply({state_of(address(100, 1), before_, 1), {{RowKind::kItem, "\xff", "before"}}});
    apply({state_of(address(101, 1), after_, 1), {{RowKind::kItem, "\x01", "after"}}});
    for (int row = 0; row < kRows; ++row) {
      const int hash = row * 37 % 256;
      const std::string key = hash_byte(hash) + std::string(model::kHashSize, '.') + std::to_string(row);
      apply({state_of(address(1, 1), large_, 1),
             {{RowKind::kItem, key, std::string(kRowBytes, static_cast<char>(hash))}, {RowKind::kTtl, "time" + key, ""}}});
      if (row % 16 != 0) continue;
      ASSERT_OK(items_->write_back());
      await_compactions();
    }
    ASSERT_OK(items_->flush());
    await_compactions();
  }
  // Otherwise the threads' speed decides which levels hold the rows, and the load's compactions read beside the deletion.
  void await_compactions() {
    engine_->change_compaction_demand(1);
    for (size_t stripe = 0; stripe < stripes_; ++stripe) engine_->stripe(stripe).env().run_background();
    engine_->change_compaction_demand(-1);
  }
  void TearDown() override { items_.reset(); }

  void reopen() {
    items_.reset();
    const EngineOptions options{.write_buffer_bytes = size_t{1024} * 1024 * stripes_, .compress = false};
    auto engine = StripedEngine::open(*files_, "/items", options, {.count = stripes_});
    ASSERT_OK(engine);
    engine_ = engine->get();
    items_ = std::move(ItemStore::open(std::move(*engine)).value());
  }
  static std::string hash_byte(int hash) { return {static_cast<char>(hash)}; }
  void apply(const ApplyBatch& batch) { ASSERT_OK(items_->apply(std::span(&batch, 1))); }

  void split(uint64_t partition, int hash, uint64_t new_partition) {
    PartitionState left = items_->partition_state(PartitionId(partition)).value();
    ++left.applied.range_epoch;
    PartitionState right = left;
    right.partition = PartitionId(new_partition);
    right.lineage.parent = left.partition;
    right.applied.range.from = left.applied.range.to = hash_byte(hash);
    apply({left, {}, {right}});
  }
  // Returns false if the files have failed.
  bool delete_all() {
    while (true) {
      const auto more = items_->delete_dropped_rows(500);
      if (!more || !*more) return more.ok();
    }
  }

  int rows_of(SpaceId space, const model::KeyRange& range = {}, RowKind kind = RowKind::kItem) const {
    int count = 0;
    auto rows = items_->scan(space, kind, range, {.fill_cache = false});
    for (; rows.valid(); rows.next(), ++count) {
      const bool is_large = space == large_ && kind == RowKind::kItem;
      EXPECT_TRUE(!is_large || rows.value() == std::string(kRowBytes, rows.key().front()));
    }
    EXPECT_TRUE(rows.status().ok());
    return count;
  }
  static std::pair<int, int> hashes_of(const model::KeyRange& range) {
    return {range.from.empty() ? 0 : static_cast<uint8_t>(range.from[0]),
            range.to.empty() ? 256 : static_cast<uint8_t>(range.to[0])};
  }
  std::vector<PartitionState> holders() const {
    std::vector<PartitionState> states = items_->partition_states().value();
    std::erase_if(states, [this](const PartitionState& state) { return state.space != large_; });
    return states;
  }
  // Returns the number of rows that the partitions of the large space have.
  int expect_partitions_whole() const {
    EXPECT_EQ(rows_of(before_) + rows_of(after_), 2);
    int total = 0;
    for (const PartitionState& state : holders()) {
      const auto [first, end] = hashes_of(state.applied.range);
      EXPECT_EQ(rows_of(large_, state.applied.range), (end - first) * kRowsPerHash) << "partition " << state.partition.value;
      total += (end - first) * kRowsPerHash;
    }
    return total;
  }
  // Only a rewrite, which these tests do not run, would free rows that were deleted one by one.
  uint64_t stored_bytes() const { return items_->approximate_bytes(large_); }

  std::unique_ptr<FaultyFileSystem> files_;
  std::unique_ptr<ItemStore> items_;
  StripedEngine* engine_ = nullptr;  // owned by items_
  size_t stripes_ = 1;
  SpaceId before_, large_, after_;
};

TEST_F(DiscardedTables, MostRowsOfADroppedSpaceAreNeverRead) {
  fill(1);
  std::atomic<int> reads = 0;
  files_->set_filter([&](FileCall call, const std::string& name) -> const char* {
    reads += call == FileCall::kRead && name.ends_with(".ldb") ? 1 : 0;
    return nullptr;
  });
  ASSERT_OK(items_->remove_partition(PartitionId(1)));
  ASSERT_TRUE(delete_all());
  files_->set_filter(nullptr);
  EXPECT_LT(reads, kRows / 2);
  EXPECT_LT(stored_bytes(), kBytes / 4);
  EXPECT_EQ(rows_of(large_), expect_partitions_whole());
}

TEST_F(DiscardedTables, AHalfThatHasMovedAwayGoesWithItsExpiryRows) {
  fill(2);
  split(1, 100, 2);
  ASSERT_OK(items_->remove_partition(PartitionId(2)));
  ASSERT_TRUE(delete_all());
  EXPECT_LT(stored_bytes(), kBytes * 3 / 4);
  EXPECT_EQ(rows_of(large_), expect_partitions_whole());
  EXPECT_EQ(rows_of(large_, {}, RowKind::kTtl), 100 * kRowsPerHash);
}

TEST_F(DiscardedTables, ADeletedTableKeepsWhatItsStreamNeeds) {
  fill(1);
  const PartitionState state = holders().front();
  model::Table table;
  table.name = "table";
  table.key.partition_key.name = "pk";
  table.deleted = model::Stamp{1};
  apply({state, {{RowKind::kSchema, "", model::encode_table_record(table)}, {RowKind::kShard, "shard", "kept"}}});
  for (int check = 0; check < 2; ++check) items_->drop_items_of_deleted_tables();
  ASSERT_TRUE(delete_all());
  EXPECT_LT(stored_bytes(), kBytes / 4);
  EXPECT_EQ(rows_of(large_), 0);
  EXPECT_EQ(rows_of(large_, {}, RowKind::kShard), 1);
}

TEST_F(DiscardedTables, OnlySnapshotsThatMayReadTheRowsDelayIt) {
  fill(1);
  split(1, 32, 2);
  const auto of_other_half = SnapshotReader::open(*items_, PartitionId(1));
  for (const bool is_transfer : {false, true}) {
    const uint64_t partition = is_transfer ? 2 : 3;
    if (!is_transfer) split(2, 144, 3);
    auto transfer = SnapshotReader::open(*items_, PartitionId(is_transfer ? partition : 1));
    Snapshot page = is_transfer ? Snapshot() : items_->snapshot();
    ASSERT_OK(items_->remove_partition(PartitionId(partition)));
    const uint64_t full = stored_bytes();
    for (int i = 0; i < 200; ++i) ASSERT_TRUE(items_->delete_dropped_rows(500).value());
    EXPECT_EQ(rows_of(large_), (is_transfer ? 144 : 256) * kRowsPerHash);
    transfer->reset();
    page = {};
    ASSERT_TRUE(delete_all());
    EXPECT_LT(stored_bytes(), full - kBytes / 6);
  }
  EXPECT_EQ(rows_of(large_), expect_partitions_whole());
}

// A removal that a crash undoes brings the partition back, and then it must have all its rows.
TEST_F(DiscardedTables, SplitsMovesAndCrashesLeaveEveryPartitionWhole) {
  const uint64_t first_seed = chosen_seed().value_or(1);
  for (uint64_t seed = first_seed; seed < first_seed + (long_run() ? 100 : 4) && !HasFailure(); ++seed) {
    SCOPED_TRACE("STATOR_SEED=" + std::to_string(seed));
    std::mt19937_64 random(seed);
    fill(1 + seed % 2, seed);
    for (uint64_t next = 2; next < 14 && !holders().empty() && !HasFailure(); ++next) {
      std::vector<PartitionState> states = holders();
      const PartitionState chosen = states[random() % states.size()];
      const auto [first, end] = hashes_of(chosen.applied.range);
      const bool splits = end - first > 96;
      if (splits) split(chosen.partition.value, first + 24 + static_cast<int>(random() % (end - first - 48)), next);
      ASSERT_OK(items_->remove_partition(splits && random() % 2 == 0 ? PartitionId(next) : chosen.partition));
      files_->plan({.die_at = 1 + random() % (uint64_t{8} << random() % 6)});
      delete_all();
      files_->plan({.die_at = 1});
      items_.reset();
      files_->crash(std::array{CrashKind::kProcess, CrashKind::kDropAll, CrashKind::kTorn}[random() % 3]);
      reopen();
      expect_partitions_whole();
    }
    ASSERT_TRUE(delete_all());
    EXPECT_EQ(rows_of(large_), expect_partitions_whole());
  }
}

}  // namespace
}  // namespace stator::storage
