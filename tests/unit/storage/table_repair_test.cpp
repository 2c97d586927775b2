// Goal: a damaged table file costs only the replicas that had keys in its bad blocks. Their rows are refused until they are gone,
// all others stay, and the file is intact afterwards, wherever a crash comes.
#include "storage/table_repair.h"

#include <set>

#include "storage/files/damage_mark.h"
#include "storage/files/table_seal.h"
#include "storage/scrubber.h"
#include "tests/unit/storage/fixtures.h"

namespace stator::storage {
namespace {

class ObserverWithPeers final : public StorageObserver {
 public:
  [[nodiscard]] bool others_hold_it() const override { return true; }
  void damage_found(const Error& damage) override {
    EXPECT_NE(ErrorCode::kCorruption, damage.code) << "the whole store counts as damaged: " << damage.text();
  }
  void table_damaged(const Error& /*damage*/, const std::string& file) override {
    const os::MutexLock lock(mutex_);
    files_.insert(file);
  }
  std::set<std::string> take_files() {
    const os::MutexLock lock(mutex_);
    return std::exchange(files_, {});
  }

 private:
  os::Mutex mutex_;
  std::set<std::string> files_ GUARDED_BY(mutex_);
};

class TableRepair : public ::testing::Test {
 protected:
  using Replicas = std::vector<ReplicaAddress>;
  static constexpr int kRows = 40;

  static std::string key(int row) { return "A" + std::to_string(100 + row); }  // all are in the third stripe
  static std::string value(ReplicaAddress replica, int row) {
    return "<" + std::to_string(replica.partition.value) + key(row) + ">" + std::string(1'000, 'v');
  }

  Result<void> open() {
    store_.reset();
    observer_.take_files();
    StoreOptions options;
    options.items.compress = false;
    auto opened = Store::open(files_, kFolder, options, observer_);
    if (!opened) return Failure(opened.error());
    store_ = std::move(*opened);
    return {};
  }

  // Three replicas share a table file. Each row has an older value in another one, which must never come back.
  void SetUp() override {
    ASSERT_OK(open());
    for (const ReplicaAddress replica : all_) spaces_[replica] = *store_->items().allocate_space();
    for (const bool old : {true, false}) {
      for (const ReplicaAddress replica : all_) {
        ApplyBatch batch{state_of(replica, spaces_[replica], 1), {}, {}, {}};
        for (int row = 0; row < kRows; ++row) batch.rows.push_back({RowKind::kItem, key(row), old ? "old" : value(replica, row)});
        ASSERT_OK(store_->items().apply(std::vector{batch}));
      }
      ASSERT_OK(store_->items().flush());
    }
    store_.reset();
    for (const std::string& name : files_.files()) {
      if (is_table(name) && files_.contents(name).find(value(middle_, 0)) != std::string::npos) table_ = name;
    }
    ASSERT_FALSE(table_.empty());
  }

  void change_byte(size_t at, char mask) {
    std::string bytes = files_.contents(table_);
    bytes[at] = static_cast<char>(bytes[at] ^ mask);
    files_.overwrite(table_, bytes);
  }
  [[nodiscard]] size_t middle_row() const { return files_.contents(table_).find(value(middle_, kRows / 2)) + 100; }
  [[nodiscard]] size_t footer() const { return files_.contents(table_).size() - kSealBytes - 48; }

  // Returns how many reads were refused.
  int read_rows(ReplicaAddress replica) {
    int refused = 0;
    for (int row = 0; row < kRows; ++row) {
      const auto found = store_->items().get(spaces_[replica], RowKind::kItem, key(row));
      refused += found ? 0 : 1;
      EXPECT_TRUE(!found || *found == value(replica, row)) << row;
    }
    int current = 0;
    auto rows = store_->items().scan(spaces_[replica], RowKind::kItem, {});
    for (; rows.valid(); rows.next()) current += rows.value() == "old" ? 0 : 1;
    EXPECT_TRUE(current == kRows || !rows.status());
    return refused;
  }

  // What a node does until its restart, if the cluster agrees at once. Returns the replicas that it gave up.
  Result<Replicas> give_up_replicas() {
    for (const std::string& file : observer_.take_files()) {
      if (auto examined = store_->lost_rows().examine(file); !examined) return Failure(examined.error());
    }
    auto replicas = replicas_with_lost_rows(*store_);
    if (!replicas) return replicas;
    for (const ReplicaAddress replica : *replicas) {
      if (auto removed = store_->items().remove_partition(replica.partition); !removed) return Failure(removed.error());
    }
    if (auto released = release_damaged_tables(*store_); !released) return Failure(released.error());
    if (auto closed = store_->close(); !closed) return Failure(closed.error());
    return replicas;
  }

  size_t scrub() { return Scrubber(*store_, 0, observer_).pass(); }

  void expect_repaired(const Replicas& gone) {
    EXPECT_EQ(0U, scrub());
    EXPECT_FALSE(files_.FileExists(kFolder + "/stores/0/items/LOST"));
    EXPECT_EQ("stator 3\n", files_.contents(kFolder + "/FORMAT"));
    for (const ReplicaAddress replica : all_) {
      const bool stays = std::ranges::count(gone, replica) == 0;
      EXPECT_EQ(stays, store_->items().holds(replica.partition));
      EXPECT_TRUE(!stays || read_rows(replica) == 0);
    }
    EXPECT_TRUE(observer_.take_files().empty());
  }

  void expect_scrub_costs(const Replicas& expected) {
    ASSERT_OK(open());
    EXPECT_EQ(1U, scrub());
    const auto replicas = give_up_replicas();
    ASSERT_OK(replicas);
    EXPECT_EQ(expected, *replicas);
    ASSERT_OK(open());
    expect_repaired(expected);
    compact();
    expect_repaired(expected);
  }

  // Writes to both ends of the stripe until LevelDB has replaced the file.
  void compact() {
    const SpaceId other = *store_->items().allocate_space();
    for (int round = 0; round < 100 && files_.FileExists(table_); ++round) {
      ASSERT_OK(store_->items().write_rows(other, std::vector<RowChange>{{RowKind::kItem, key(0), "other"}}));
      ASSERT_OK(store_->items().flush());
      store_->items().engine().run_background();
      // LevelDB also compacts a table that reads search in vain.
      for (int i = 0; i < 200; ++i) (void)store_->items().get(spaces_[all_.front()], RowKind::kCollectionSize, key(0));
    }
  }

  const ReplicaAddress middle_ = address(2, 12);
  const Replicas all_{address(1, 11), middle_, address(3, 13)};
  std::map<ReplicaAddress, SpaceId> spaces_;
  std::string table_;
  FaultyFileSystem files_;
  ObserverWithPeers observer_;
  std::unique_ptr<Store> store_;
};

TEST_F(TableRepair, ABadBlockCostsItsReplica) {
  change_byte(middle_row(), 0x3c);
  expect_scrub_costs({middle_});
}

TEST_F(TableRepair, AFlippedBitCostsNoReplica) {
  change_byte(middle_row(), 0x04);
  expect_scrub_costs({});
}

TEST_F(TableRepair, ABadFilterCostsNoReplica) {
  change_byte(files_.contents(table_).rfind("filter.leveldb") - 200, 0x3c);
  expect_scrub_costs({});
}

TEST_F(TableRepair, ABadIndexCostsAllReplicasOfTheFile) {
  change_byte(footer() - 20, 0x3c);
  expect_scrub_costs(all_);
}

TEST_F(TableRepair, TheNewestWriteMarkMayBeLost) {
  ASSERT_OK(open());
  ASSERT_OK(
      store_->items().write_rows(*store_->items().allocate_space(), std::vector<RowChange>{{RowKind::kItem, key(0), "<last>"}}));
  ASSERT_OK(store_->close());
  store_.reset();
  const auto is_newest = [&](const std::string& name) {
    return is_table(name) && files_.contents(name).find("<last>") != std::string::npos;
  };
  const std::vector<std::string> names = files_.files();
  table_ = *std::ranges::find_if(names, is_newest);
  change_byte(3, 0x3c);
  ASSERT_OK(open());
  ASSERT_OK(store_->lost_rows().examine(table_));
  ASSERT_OK(release_damaged_tables(*store_));
  ASSERT_OK(open());
}

TEST_F(TableRepair, AFailedReadNamesTheFile) {
  change_byte(middle_row(), 0x3c);
  ASSERT_OK(open());
  EXPECT_GT(read_rows(middle_), 0);
  EXPECT_EQ(std::set{table_}, observer_.take_files());
}

TEST_F(TableRepair, ACompactionGoesOnAndOldValuesStayHidden) {
  change_byte(middle_row(), 0x3c);
  ASSERT_OK(open());
  compact();
  ASSERT_FALSE(files_.FileExists(table_));
  ASSERT_OK(open());
  EXPECT_GT(read_rows(middle_), 0);
  const auto replicas = give_up_replicas();
  ASSERT_OK(replicas);
  EXPECT_EQ(Replicas{middle_}, *replicas);
  ASSERT_OK(open());
  expect_repaired({middle_});
}

TEST_F(TableRepair, TheFileIsKeptUntilItIsReleased) {
  change_byte(middle_row(), 0x3c);
  const std::string damaged = files_.contents(table_);
  ASSERT_OK(open());
  ASSERT_OK(store_->lost_rows().examine(table_));
  ASSERT_OK(open());
  EXPECT_EQ(std::set{table_}, observer_.take_files());
  EXPECT_TRUE(damaged == files_.contents(table_));
}

TEST_F(TableRepair, DamageThatTheRewriteFindsIsNotForgotten) {
  const size_t row = middle_row();
  change_byte(row, 0x04);
  ASSERT_OK(open());
  scrub();
  ASSERT_OK(give_up_replicas());
  store_.reset();
  change_byte(row + 1, 0x3c);
  ASSERT_OK(open());
  EXPECT_GT(read_rows(middle_), 0);
  EXPECT_EQ(Replicas{middle_}, *replicas_with_lost_rows(*store_));
}

TEST_F(TableRepair, AFileIsNotRepairedTwiceInARow) {
  change_byte(middle_row(), 0x04);
  ASSERT_OK(open());
  scrub();
  ASSERT_OK(give_up_replicas());
  ASSERT_OK(open());
  EXPECT_CODE(ErrorCode::kCorruption, store_->lost_rows().examine(table_));
}

TEST_F(TableRepair, SurvivesACrashAtEveryStep) {
  change_byte(middle_row(), 0x3c);
  std::map<std::string, std::string> damaged;
  for (const std::string& name : files_.files()) damaged[name] = files_.contents(name);
  bool died = true;
  // Most operations are those of opening and closing the eight stripes.
  for (uint64_t die_at = 1; died && !HasFailure(); die_at += 5) {
    SCOPED_TRACE(die_at);
    store_.reset();
    for (const std::string& name : files_.files()) ASSERT_TRUE(files_.RemoveFile(name).ok());
    for (const auto& [name, bytes] : damaged) ASSERT_TRUE(leveldb::WriteStringToFile(&files_, "", name).ok());
    for (const auto& [name, bytes] : damaged) files_.overwrite(name, bytes);
    for (const auto& [name, bytes] : damaged) ASSERT_TRUE(files_.sync_directory(directory_of(name)).ok());
    ASSERT_OK(open());
    scrub();
    files_.plan({.die_at = die_at});
    if (give_up_replicas()) (void)open();
    died = files_.dead();
    files_.plan({.die_at = 1});
    store_.reset();
    files_.crash(die_at % 2 == 0 ? CrashKind::kProcess : CrashKind::kDropAll);

    ASSERT_OK(open());
    if (store_->items().holds(middle_.partition)) EXPECT_GT(read_rows(middle_), 0);
    if (scrub() != 0) {
      ASSERT_OK(give_up_replicas());
      ASSERT_OK(open());
    }
    expect_repaired({middle_});
  }
}

TEST(HasKeysIn, HalvesOfASplitShareOnlyTheRowsThatAreNotOrderedByItem) {
  const SpaceId space(5);
  PartitionState left = state_of(address(1, 11), space, 1);
  PartitionState right = state_of(address(2, 12), space, 1);
  left.applied.range = {"", "\x50"};
  right.applied.range = {"\x50", ""};
  const auto between = [&](RowKind kind, std::string_view first, std::string_view last) {
    return LostRange{"file", row_key(space, kind, first), row_key(space, kind, last)};
  };
  EXPECT_TRUE(has_keys_in(left, between(RowKind::kItem, "\x41", "\x42"), 2, 8));
  EXPECT_FALSE(has_keys_in(right, between(RowKind::kItem, "\x41", "\x42"), 2, 8));
  EXPECT_FALSE(has_keys_in(left, between(RowKind::kLocalIndex, "\x51", "\x52"), 2, 8));
  EXPECT_TRUE(has_keys_in(right, between(RowKind::kLocalIndex, "\x51", "\x52"), 2, 8));
  for (const PartitionState& half : {left, right}) EXPECT_TRUE(has_keys_in(half, between(RowKind::kTtl, "1", "2"), 0, 8));
}

TEST(HasKeysIn, OnlyInTheStripesThatAReplicaUses) {
  const LostRange everything{"file", write_mark_key(), {}};
  const PartitionState metadata = state_of(address(0, 1), SpaceId(1), 1);
  EXPECT_TRUE(has_keys_in(metadata, everything, 0, 8));
  EXPECT_FALSE(has_keys_in(metadata, everything, 1, 8));
  PartitionState low = state_of(address(1, 11), SpaceId(2), 1);
  low.applied.range = {"", "\x30"};
  EXPECT_TRUE(has_keys_in(low, everything, 1, 8));
  EXPECT_FALSE(has_keys_in(low, everything, 2, 8));
}

TEST_F(TableRepair, AMarkCanNameReplicas) {
  const std::vector replicas{ReplicaId(1'001), ReplicaId(7)};
  ASSERT_OK(mark_damaged(files_, kFolder, "a reason", replicas));
  EXPECT_EQ("a reason", damage_mark(files_, kFolder));
  EXPECT_EQ(replicas, marked_replicas(files_, kFolder));
  ASSERT_OK(mark_damaged(files_, kFolder, "another reason"));
  EXPECT_TRUE(marked_replicas(files_, kFolder).empty());
  ASSERT_OK(remove_damage_mark(files_, kFolder));
  EXPECT_FALSE(damage_mark(files_, kFolder));
}

}  // namespace
}  // namespace stator::storage
