// Goal: whichever file of a store is flipped, garbled, truncated or deleted, each row and each entry of the change log is either
// read as it was written or refused; a refused open changes nothing; and a salvage reports all that it has lost. The files are
// taken from the disk, so a new kind is tested without an edit.
#include <random>

#include "cluster/log/log_entry.h"
#include "storage/items/snapshot_stream.h"
#include "storage/scrubber.h"
#include "tests/unit/storage/store_workload.h"

namespace stator::storage {
namespace {

constexpr Index kDamagedStoreRows = 60;
const ReplicaAddress kDamagedReplica = address(1, 11);

class DamageCounter final : public StorageObserver {
 public:
  void damage_found(const Error& damage) override {
    ++found;
    if (damage.code == ErrorCode::kLogDamaged) log_end_lost = true;
  }
  void handle_failed(const char* part, const Error& /*why*/) override { failed_part = part; }

  std::atomic<int> found{0};
  std::atomic<bool> log_end_lost{false};
  std::string failed_part;
};

class DamagedStore : public ::testing::Test {
 protected:
  using Files = std::map<std::string, std::string>;

  static StoreOptions options() {
    StoreOptions options = small_store();
    options.items.compress = false;
    options.changes.file_bytes = 20'000;
    return options;
  }
  static std::string value(Index index) { return data_of(1, index, 1); }
  static ChangeLog::EntryBytes change(Index index) {
    cluster::LogHeader header;
    header.kind = cluster::LogKind::kWrite;
    header.partition = kDamagedReplica.partition;
    header.index = index;
    header.stamp = model::Stamp{index};
    return cluster::seal_log_entry(header, value(index));
  }

  // Writes row `index` as a replica would: to the Raft log, then to the change log and the items.
  static void write(Store& store, SpaceId space, Index index) {
    ASSERT_OK(store.log().write(std::vector{append(kDamagedReplica, {entry(index, 1, value(index))})}));
    const std::vector<ApplyBatch> batch{
        {state_of(kDamagedReplica, space, index), {{RowKind::kItem, row_of(index), value(index)}}, {}, {}, {change(index)}}};
    ASSERT_OK(store.changes().keep(batch));
    ASSERT_OK(store.items().apply(batch));
  }

  // Every row has an older value in a table file, which must never come back. The Raft log is cut, and the process is killed.
  void fill() {
    auto store = Store::open(files_, kFolder, options());
    ASSERT_OK(store);
    ItemStore& items = (*store)->items();
    space_ = *items.allocate_space();
    ASSERT_OK((*store)->log().write(std::vector{birth(kDamagedReplica)}));
    std::vector<RowChange> old;
    for (Index index = 1; index <= kDamagedStoreRows; ++index) old.push_back({RowKind::kItem, row_of(index), "old"});
    ASSERT_OK(items.write_rows(space_, old));
    for (Index index = 1; index <= kDamagedStoreRows; ++index) {
      write(**store, space_, index);
      if (index % 10 == 0) ASSERT_OK((*store)->changes().sync());
      if (index % 25 == 1) ASSERT_OK(items.flush());
    }
    ASSERT_OK(items.sync());
    LogUpdate cut;
    cut.replica = kDamagedReplica;
    cut.items_synced = kDamagedStoreRows;
    cut.cut = LogBase{kDamagedStoreRows - 2, 1, {{kDamagedReplica.replica}, {}}};
    ASSERT_OK((*store)->log().write(std::vector{cut}));
    ASSERT_OK((*store)->log().write(std::vector{append(kDamagedReplica, numbered(kDamagedStoreRows + 1, kLastIndex, 1))}));
  }

  [[nodiscard]] Files contents() const {
    Files all;
    for (const std::string& name : files_.files()) {
      if (!name.ends_with("LOCK")) all[name] = files_.contents(name);
    }
    return all;
  }
  void put_back(const Files& all) {
    for (const auto& [name, bytes] : contents()) ASSERT_TRUE(files_.RemoveFile(name).ok());
    for (const auto& [name, bytes] : all) ASSERT_TRUE(leveldb::WriteStringToFile(&files_, bytes, name).ok());
  }

  // Calls `check` once for each file and each kind of damage.
  void for_each_damage(const std::function<void()>& check) {
    fill();
    const Files intact = contents();
    std::mt19937_64 random(intact.size());
    for (const auto& [name, bytes] : intact) {
      for (const std::string kind : {"flip", "garble", "truncate", "delete"}) {
        Files damaged = intact;
        std::string& file = damaged[name];
        const size_t at = random() % std::max<size_t>(file.size(), 1);
        if (kind == "flip" && !file.empty()) file[at] = static_cast<char>(file[at] ^ 4);
        if (kind == "garble") file.replace(at, 40, std::min<size_t>(40, file.size() - at), '\x5a');
        if (kind == "truncate") file.resize(at);
        if (kind == "delete") damaged.erase(name);
        SCOPED_TRACE(::testing::Message() << kind << " " << name << " at " << at);
        put_back(damaged);
        check();
      }
    }
  }

  // Both return how many reads were refused.
  int expect_rows_or_errors(Store& store) const {
    int refused = 0;
    for (Index index = 1; index <= kDamagedStoreRows; ++index) {
      const auto row = store.items().get(space_, RowKind::kItem, row_of(index));
      refused += row ? 0 : 1;
      EXPECT_TRUE(!row || *row == value(index)) << "row " << index;
    }
    Index scanned = 0;
    auto rows = store.items().scan(space_, RowKind::kItem, {});
    for (; rows.valid(); rows.next()) scanned += rows.value() == "old" ? 0 : 1;
    EXPECT_TRUE(scanned == kDamagedStoreRows || !rows.status());
    return refused;
  }
  static int expect_changes_or_errors(Store& store, Index from = 1) {
    int refused = 0;
    for (Index index = from; index <= kDamagedStoreRows; ++index) {
      const auto entries = store.changes().read({kDamagedReplica.partition, 0}, index, 1);
      refused += entries ? 0 : 1;
      EXPECT_TRUE(!entries || (!entries->empty() && *entries->front() == *change(index))) << "entry " << index;
    }
    return refused;
  }

  [[nodiscard]] std::string largest(std::string_view part, std::string_view suffix) const {
    std::string found;
    size_t size = 0;
    for (const auto& [name, bytes] : contents()) {
      if (name.find(part) == std::string::npos || !name.ends_with(suffix) || bytes.size() < size) continue;
      found = name;
      size = bytes.size();
    }
    return found;
  }
  void garble(const std::string& name) {
    std::string bytes = files_.contents(name);
    files_.overwrite(name, bytes.replace(bytes.size() / 2, 40, 40, '\x5a'));
  }

  static constexpr Index kLastIndex = kDamagedStoreRows + 3;
  FaultyFileSystem files_;
  SpaceId space_;
};

TEST_F(DamagedStore, ReturnsWhatWasWrittenOrAnError) {
  for_each_damage([this] {
    const Files before = contents();
    DamageCounter observer;
    const auto store = Store::open(files_, kFolder, options(), observer);
    if (!store) {
      EXPECT_TRUE(before == contents()) << "a refused open changed the folder: " << why(store);
      return;
    }
    EXPECT_EQ(kLastIndex, (*store)->log().state(kDamagedReplica)->last);
    const bool scrub_finds = Scrubber(**store, 0, observer).pass() > 0;
    EXPECT_TRUE(expect_rows_or_errors(**store) + expect_changes_or_errors(**store) == 0 || scrub_finds);
  });
}

TEST_F(DamagedStore, IsSalvagedWithoutAChangeAndWithoutASilentLoss) {
  for_each_damage([this] {
    const Files before = contents();
    DamageCounter observer;
    if (const auto salvaged = Store::salvage(files_, kFolder, observer, options())) {
      Store& store = **salvaged;
      Scrubber(store, 0, observer).pass();
      const auto log = store.log().state(kDamagedReplica);
      EXPECT_TRUE((log && log->last == kLastIndex) || observer.log_end_lost);
      for (Index index = 1; index <= kDamagedStoreRows; ++index) {
        const std::string key = row_key(space_, RowKind::kItem, row_of(index));
        const auto row = store.items().get(space_, RowKind::kItem, row_of(index));
        ASSERT_OK(row);
        const std::string& stripe = store.items().engine().stripe(stripe_of(key, 3)).path();
        EXPECT_TRUE(*row == value(index) || store.lost_rows().find(stripe, key, key)) << "row " << index;
      }
      const auto state = store.items().partition_state(kDamagedReplica.partition);
      if (state)
        EXPECT_EQ(0, expect_changes_or_errors(store, std::max<Index>(store.changes().intact_from(changes_of(*state)), 1)));
    } else {
      EXPECT_TRUE(is_later_data_format(before.at(kFolder + "/FORMAT"))) << why(salvaged);
    }
    EXPECT_TRUE(before == contents());
  });
}

TEST_F(DamagedStore, TakesWritesThroughCompactionsAndStillRefusesTheLostRows) {
  fill();
  garble(largest("/items-1/", ".ldb"));
  StoreOptions compacting = options();
  compacting.items.background = DatabaseEnv::Background::kThread;
  {
    const auto store = Store::open(files_, kFolder, compacting);
    ASSERT_OK(store);
    const SpaceId other = *(*store)->items().allocate_space();
    for (Index round = 0; round < 30; ++round) {
      ASSERT_OK((*store)->items().write_rows(other, std::vector<RowChange>{{RowKind::kItem, row_of(1), value(round)}}));
      ASSERT_OK((*store)->items().flush());
    }
    (*store)->items().engine().run_background();
    ASSERT_TRUE(files_.FileExists(kFolder + "/stores/0/items/LOST")) << "no compaction has met the damage";
  }
  if (const auto store = Store::open(files_, kFolder, compacting)) {
    const int refused = expect_rows_or_errors(**store);
    EXPECT_TRUE(refused > 0 && refused < 10) << refused;
  } else {
    ADD_FAILURE() << why(store);
  }
  EXPECT_EQ("stator 3 with lost rows\n", files_.contents(kFolder + "/FORMAT"));
  ASSERT_TRUE(files_.RemoveFile(kFolder + "/stores/0/items/LOST").ok());
  EXPECT_CODE(ErrorCode::kCorruption, Store::open(files_, kFolder, compacting));
}

TEST_F(DamagedStore, SendsNoSnapshotWithAGap) {
  fill();
  garble(largest("/changes/", ""));
  const auto store = Store::open(files_, kFolder, options());
  ASSERT_OK(store);
  auto reader = SnapshotReader::open((*store)->items(), kDamagedReplica.partition, 10'000'000, &(*store)->changes());
  ASSERT_OK(reader);
  EXPECT_CODE(ErrorCode::kCorruption, (*reader)->read(0));
}

TEST_F(DamagedStore, IsNotWhatTrimmingLeavesAtAnyMomentOfACrash) {
  fill();
  const Files intact = contents();
  for (uint64_t die_at = 1, trimmed = 0; trimmed == 0; ++die_at) {
    put_back(intact);
    DamageCounter observer;
    ASSERT_OK(Store::open(files_, kFolder, options()));
    for (const auto& [name, bytes] : contents()) files_.overwrite(name, bytes);  // durable
    if (const auto store = Store::open(files_, kFolder, options())) {
      files_.plan({.die_at = die_at});
      trimmed = (*store)->changes().trim(model::Stamp{35}, {}) && !files_.dead() ? 1 : 0;
      files_.plan({.die_at = 1});
    }
    files_.crash(CrashKind::kProcess);
    const auto store = Store::open(files_, kFolder, options(), observer);
    ASSERT_OK(store);
    const Index begin = (*store)->changes().begin({kDamagedReplica.partition, 0});
    EXPECT_EQ(0, expect_changes_or_errors(**store, std::max<Index>(begin, 1)));
    EXPECT_TRUE(trimmed == 0 || begin == 31) << begin;
    EXPECT_EQ(0, observer.found);
  }
}

// An older version deletes temporary files when it starts, and may trim a log without writing its state.
TEST_F(DamagedStore, IsNotWhatAnOlderVersionsTrimLeaves) {
  fill();
  ASSERT_TRUE(files_.RemoveFile(kFolder + "/stores/0/items/EXTENTS-RECORDED.dbtmp").ok());
  ASSERT_TRUE(files_.RemoveFile(kFolder + "/stores/0/changes/1-0-00000000000000000001").ok());
  for (int start = 0; start < 2; ++start) {
    DamageCounter observer;
    const auto store = Store::open(files_, kFolder, options(), observer);
    ASSERT_OK(store);
    EXPECT_EQ(0, expect_changes_or_errors(**store, (*store)->changes().begin({kDamagedReplica.partition, 0})));
    EXPECT_EQ(0, observer.found);
  }
}

TEST_F(DamagedStore, IsNotWhatATrimOnAFullDiskLeaves) {
  struct Full : FaultyFileSystem {
    [[nodiscard]] uint64_t free_bytes(const std::string& /*directory*/) const override { return 0; }
  } full;
  const ChangesId id{kDamagedReplica.partition, 0};
  if (const auto store = Store::open(full, kFolder, options())) {
    const SpaceId space = *(*store)->items().allocate_space();
    ASSERT_OK((*store)->log().write(std::vector{birth(kDamagedReplica)}));
    for (Index index = 1; index <= kDamagedStoreRows; ++index) {
      write(**store, space, index);
      ASSERT_OK((*store)->changes().sync());
    }
    ASSERT_OK((*store)->items().sync());
    full.plan({.capacity_bytes = 1});
    ASSERT_OK((*store)->changes().trim(model::Stamp{35}, {}));
  }
  full.crash(CrashKind::kProcess);
  DamageCounter observer;
  const auto store = Store::open(full, kFolder, options(), observer);
  ASSERT_OK(store);
  EXPECT_GT((*store)->changes().begin(id), 20U);
  EXPECT_EQ(0, expect_changes_or_errors(**store, (*store)->changes().begin(id)));
  EXPECT_EQ(0, observer.found);
}

TEST_F(DamagedStore, ReportsAFailedWriteOfAChangeLog) {
  fill();
  DamageCounter observer;
  const auto store = Store::open(files_, kFolder, options(), observer);
  ASSERT_OK(store);
  ASSERT_OK((*store)->changes().append({kDamagedReplica.partition, 0}, std::vector{change(kLastIndex)}));
  files_.plan({.capacity_bytes = 1});
  EXPECT_CODE(ErrorCode::kNoSpace, (*store)->changes().sync());
  EXPECT_EQ("changes", observer.failed_part);
}

}  // namespace
}  // namespace stator::storage
