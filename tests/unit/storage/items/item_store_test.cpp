// Goal: items/ keeps each partition's rows and state together, spaces apart, and forgets spaces that nobody
// uses; states keep their bytes.
#include "storage/items/item_store.h"

#include <future>
#include <map>
#include <random>

#include "model/expiry.h"
#include "tests/unit/storage/fixtures.h"

namespace stator::storage {
namespace {

RowChange put(std::string key, std::string value, RowKind kind = RowKind::kItem) {
  return {kind, std::move(key), std::move(value)};
}
RowChange erase(std::string key, RowKind kind = RowKind::kItem) {
  return {kind, std::move(key), std::nullopt};
}

class ItemStoreTest : public testing::Test {
 protected:
  void SetUp() override {
    ASSERT_TRUE(files_.CreateDir("/items").ok());
    ASSERT_TRUE(files_.sync_directory("/").ok());
    reopen();
  }
  void reopen() {
    items_.reset();
    auto engine = StripedEngine::open(files_, "/items", items_engine_options(), {});
    ASSERT_OK(engine);
    auto items = ItemStore::open(std::move(*engine));
    ASSERT_OK(items);
    items_ = std::move(*items);
  }
  SpaceId space() {
    auto allocated = items_->allocate_space();
    EXPECT_TRUE(allocated.ok()) << why(allocated);
    return *allocated;
  }
  void apply(ReplicaAddress replica, SpaceId space, Index index, std::vector<RowChange> rows) {
    ASSERT_OK(
        items_->apply(std::vector<ApplyBatch>{{state_of(replica, space, index), std::move(rows), {}, {}}}));
  }
  std::string scan(SpaceId space, RowKind kind, const model::KeyRange& range = {},
                   const ScanOptions& options = {}, const Snapshot* snapshot = nullptr) {
    std::string out;
    auto rows = items_->scan(space, kind, range, options, snapshot);
    for (; rows.valid(); rows.next()) {
      out += (out.empty() ? "" : " ") + std::string(rows.key()) + "=" + std::string(rows.value());
    }
    EXPECT_TRUE(rows.status().ok());
    return out;
  }
  void delete_dropped() {
    for (int i = 0; i < 1000; ++i) {
      auto more = items_->delete_dropped_rows(7);
      ASSERT_OK(more);
      if (!*more) return;
    }
    FAIL() << "deletion does not end";
  }
  FaultyFileSystem files_;
  std::unique_ptr<ItemStore> items_;
  const ReplicaAddress a_ = address(1, 11);
  const ReplicaAddress b_ = address(2, 12);
};

TEST_F(ItemStoreTest, RowsAndStateAreThereAfterAReopen) {
  const SpaceId s = space();
  apply(a_, s, 5, {put("k1", "v1"), put("k2", "v2"), erase("k1"), put("idx", "x", RowKind::kLocalIndex)});
  reopen();
  EXPECT_EQ("k2=v2", scan(s, RowKind::kItem));
  EXPECT_EQ("idx=x", scan(s, RowKind::kLocalIndex));
  const auto states = items_->partition_states();
  ASSERT_OK(states);
  ASSERT_EQ(1U, states->size());
  EXPECT_EQ(state_of(a_, s, 5), states->front());
  EXPECT_EQ("v2", items_->get(s, RowKind::kItem, "k2").value().value());
  EXPECT_FALSE(items_->get(s, RowKind::kItem, "k1").value().has_value());
  EXPECT_FALSE(items_->get(s, RowKind::kDirty, "k2").value().has_value());
  EXPECT_CODE(ErrorCode::kNotFound, items_->partition_state(b_.partition));
}

TEST_F(ItemStoreTest, ScansWithinTheirBoundsBothWays) {
  const SpaceId s = space();
  const SpaceId other = space();
  apply(a_, s, 1,
        {put("a", "1"), put("b", "2"), put("c", "3"), put("d", "4"), put("a", "x", RowKind::kLocalIndex)});
  apply(b_, other, 1, {put("0", "no"), put("zz", "no")});
  const ScanOptions back{.forward = false, .fill_cache = false};
  EXPECT_EQ("a=1 b=2 c=3 d=4", scan(s, RowKind::kItem));
  EXPECT_EQ("d=4 c=3 b=2 a=1", scan(s, RowKind::kItem, {}, back));
  EXPECT_EQ("b=2 c=3", scan(s, RowKind::kItem, {"b", "d"}));
  EXPECT_EQ("c=3 b=2", scan(s, RowKind::kItem, {"b", "d"}, back));
  EXPECT_EQ("", scan(s, RowKind::kItem, {"bb", "c"}));
  EXPECT_EQ("", scan(s, RowKind::kItem, {"e", ""}, back));
  EXPECT_EQ("zz=no 0=no", scan(other, RowKind::kItem, {}, back));  // at the database's end
  EXPECT_EQ("", scan(s, RowKind::kCollectionSize));
  EXPECT_EQ("", scan(s, RowKind::kCollectionSize, {}, back));
}

TEST_F(ItemStoreTest, ScansAndDeletionCrossAllStripes) {
  std::mt19937_64 random(7);
  const auto any_key = [&] { return std::string(1 + random() % 2, static_cast<char>(random() % 16 * 16 + random() % 2 * 15)); };
  const SpaceId before = space(), s = space(), after = space();
  std::map<std::string, std::string> rows;
  for (Index index = 1; index <= 200; ++index) {
    const std::string key = any_key(), value = std::to_string(index);
    const bool erases = random() % 3 == 0;
    apply(a_, s, index, {erases ? erase(key) : put(key, value), put(key, "entry", RowKind::kLocalIndex)});
    apply(b_, before, index, {put(key, "before")});
    apply(address(3, 13), after, index, {put(key, "after")});
    erases ? (void)rows.erase(key) : (void)(rows[key] = value);
    if (index % 3 == 0) ASSERT_OK(items_->write_back());

    const model::KeyRange range{index % 4 == 0 ? "" : any_key(), index % 5 == 0 ? "" : any_key()};
    std::string forward, backward;
    for (const auto& [name, content] : rows) {
      if (!range.contains(name)) continue;
      forward += (forward.empty() ? "" : " ") + name + "=" + content;
      backward = name + "=" + content + (backward.empty() ? "" : " ") + backward;
    }
    ASSERT_EQ(forward, scan(s, RowKind::kItem, range));
    ASSERT_EQ(backward, scan(s, RowKind::kItem, range, {.forward = false}));
  }
  const std::string neighbours = scan(before, RowKind::kItem) + scan(after, RowKind::kItem);
  ASSERT_OK(items_->remove_partition(a_.partition));
  delete_dropped();
  EXPECT_EQ("", scan(s, RowKind::kItem) + scan(s, RowKind::kLocalIndex));
  EXPECT_EQ(neighbours, scan(before, RowKind::kItem) + scan(after, RowKind::kItem));
}

TEST_F(ItemStoreTest, ASnapshotSeesOneMoment) {
  const SpaceId s = space();
  apply(a_, s, 1, {put("a", "1")});
  Snapshot before = items_->snapshot();
  apply(a_, s, 2, {put("a", "2"), put("b", "2")});
  Snapshot moved = std::move(before);
  EXPECT_FALSE(before);
  EXPECT_EQ("a=1", scan(s, RowKind::kItem, {}, {}, &moved));
  EXPECT_EQ(1U, items_->partition_state(a_.partition, &moved)->applied.index);
  EXPECT_EQ(2U, items_->partition_state(a_.partition)->applied.index);
  EXPECT_EQ("1", items_->get(s, RowKind::kItem, "a", &moved).value().value());
  moved = Snapshot();
  EXPECT_EQ("a=2 b=2", scan(s, RowKind::kItem));
}

// Against a map: rows that are in memory, on their way and in LevelDB are read as one.
TEST_F(ItemStoreTest, ScansReadWhatIsNotWrittenYet) {
  const SpaceId s = space();
  std::mt19937_64 random(testing::UnitTest::GetInstance()->random_seed() + 1);
  std::map<std::string, std::string> rows;
  struct Seen {
    Snapshot snapshot;
    std::map<std::string, std::string> rows;
  };
  std::vector<Seen> seen;
  const auto text = [](auto begin, auto end) {
    std::string out;
    for (; begin != end; ++begin) out += (out.empty() ? "" : " ") + begin->first + "=" + begin->second;
    return out;
  };
  for (Index index = 1; index <= 2000; ++index) {
    const std::string key = std::to_string(10 + random() % 60);
    if (random() % 3 == 0) {
      apply(a_, s, index, {erase(key)});
      rows.erase(key);
    } else {
      apply(a_, s, index, {put(key, std::to_string(index))});
      rows[key] = std::to_string(index);
    }
    if (random() % 10 == 0) ASSERT_OK(items_->write_back());
    if (random() % 5 == 0) seen.push_back({items_->snapshot(), rows});
    if (seen.size() > 20) seen.erase(seen.begin() + static_cast<std::ptrdiff_t>(random() % seen.size()));
    const Seen* then = seen.empty() || random() % 2 == 0 ? nullptr : &seen[random() % seen.size()];
    const auto& expected = then ? then->rows : rows;
    model::KeyRange range{std::to_string(10 + random() % 60), std::to_string(10 + random() % 60)};
    if (range.to < range.from) std::swap(range.from, range.to);
    const auto from = expected.lower_bound(range.from), to = expected.lower_bound(range.to);
    const Snapshot* snapshot = then ? &then->snapshot : nullptr;
    ASSERT_EQ(text(from, to), scan(s, RowKind::kItem, range, {}, snapshot)) << index;
    ASSERT_EQ(text(std::make_reverse_iterator(to), std::make_reverse_iterator(from)),
              scan(s, RowKind::kItem, range, {.forward = false}, snapshot))
        << index;
    const auto row = items_->get(s, RowKind::kItem, key, snapshot);
    ASSERT_OK(row);
    ASSERT_EQ(expected.contains(key) ? std::optional(expected.at(key)) : std::nullopt, *row) << index;
  }
}

TEST_F(ItemStoreTest, AllIsReadThoughNothingCanBeWritten) {
  const SpaceId s = space();
  apply(a_, s, 1, {put("a", "1"), put("b", "1")});
  ASSERT_OK(items_->write_back());
  apply(a_, s, 2, {put("a", "2"), put("c", "2")});
  files_.plan({.fail_append_at = 1});
  EXPECT_FALSE(items_->write_back().ok());
  EXPECT_EQ("a=2 b=1 c=2", scan(s, RowKind::kItem));
  EXPECT_EQ(2U, items_->partition_state(a_.partition)->applied.index);
}

TEST_F(ItemStoreTest, SyncSaysWhatSurvivesAndItDoes) {
  const SpaceId s = space();
  const SpaceId t = space();
  apply(a_, s, 7, {put("a", "1")});
  apply(b_, t, 3, {put("b", "1")});
  auto synced = items_->sync();
  ASSERT_OK(synced);
  ASSERT_EQ(2U, synced->size());
  for (const SyncedIndex& index : *synced) EXPECT_EQ(index.replica == a_ ? 7U : 3U, index.index);
  apply(a_, s, 8, {put("a", "2")});
  files_.plan({.die_at = 1});
  items_.reset();
  files_.crash(CrashKind::kDropAll);
  ASSERT_OK(check_write_ahead_logs(files_, "/items", WalPolicy::kCutAtFirstBad));
  reopen();
  EXPECT_EQ(7U, items_->partition_state(a_.partition)->applied.index);
  EXPECT_EQ("a=1", scan(s, RowKind::kItem));
}

TEST_F(ItemStoreTest, BatchesOfManyPartitionsAreOneWrite) {
  const SpaceId s = space();
  const SpaceId t = space();
  ASSERT_OK(items_->apply(std::vector<ApplyBatch>{{state_of(a_, s, 1), {put("x", "1")}, {}, {}},
                                                  {state_of(b_, t, 1), {put("x", "b")}, {}, {}},
                                                  {state_of(a_, s, 2), {put("x", "2")}, {}, {}}}));
  EXPECT_EQ(2U, items_->partition_state(a_.partition)->applied.index);
  EXPECT_EQ("x=2", scan(s, RowKind::kItem));
  EXPECT_EQ("x=b", scan(t, RowKind::kItem));
}

TEST_F(ItemStoreTest, ASnapshotInstallSwitchesSpacesAndTheOldOneGoes) {
  const SpaceId old = space();
  apply(a_, old, 5, {put("stale", "1"), put("k", "old")});
  const SpaceId fresh = space();
  EXPECT_NE(old, fresh);
  ASSERT_OK(items_->write_rows(fresh, std::vector<RowChange>{put("k", "new")}));
  apply(a_, fresh, 3, {});  // the index may be any: its rows are others
  EXPECT_EQ("k=new", scan(fresh, RowKind::kItem));
  EXPECT_TRUE(items_->has_dropped_rows());
  delete_dropped();
  EXPECT_FALSE(items_->has_dropped_rows());
  EXPECT_EQ("", scan(old, RowKind::kItem));
  reopen();
  EXPECT_FALSE(items_->has_dropped_rows());
  EXPECT_GT(space(), fresh) << "space numbers are never used again";
}

TEST_F(ItemStoreTest, OthersApplyWhileAPieceOfASnapshotIsWritten) {
  const SpaceId own = space(), fresh = space();
  std::promise<void> writes, applied;
  bool is_first = true;
  files_.set_filter([&](FileCall call, const std::string& /*name*/) -> const char* {
    if (call != FileCall::kAppend || !std::exchange(is_first, false)) return nullptr;
    writes.set_value();
    EXPECT_EQ(applied.get_future().wait_for(std::chrono::seconds(60)), std::future_status::ready);
    return nullptr;
  });
  const std::vector<RowChange> piece{put("k", std::string(256 * 1024, 'x'))};
  auto written = std::async(std::launch::async, [&] { return items_->write_rows(fresh, piece); });
  writes.get_future().wait();
  apply(a_, own, 1, {put("k", "1")});
  applied.set_value();
  EXPECT_TRUE(written.get().ok());
  files_.set_filter(nullptr);
}

// A replica that was removed, and came back to this node as another one, is removed once more (what a start finds on disk is
// looked through again): its successor keeps everything, and the first one's space is not counted down twice.
TEST_F(ItemStoreTest, WhatIsGoneIsNotRemovedAgainWithItsSuccessor) {
  const SpaceId old = space();
  apply(a_, old, 5, {put("k", "old")});
  ApplyBatch removal{state_of(a_, old, 5), {}, {}, {a_.partition}};
  ASSERT_OK(items_->apply(std::vector{removal}));
  EXPECT_FALSE(items_->is_live(a_.partition, old));
  ASSERT_OK(items_->apply(std::vector{removal}));
  const ReplicaAddress successor{a_.partition, model::ReplicaId(a_.replica.value + 100)};
  const SpaceId fresh = space();
  apply(successor, fresh, 2, {put("k", "new")});
  ASSERT_OK(items_->apply(std::vector{removal}));
  EXPECT_TRUE(items_->is_live(a_.partition, fresh));
  apply(successor, fresh, 3, {put("l", "new")});
  delete_dropped();
  reopen();
  EXPECT_EQ("k=new l=new", scan(fresh, RowKind::kItem));
  ASSERT_EQ(items_->partition_states()->size(), 1u);
  EXPECT_EQ(items_->partition_states()->front().replica, successor.replica);
}

TEST_F(ItemStoreTest, AHalfInstalledSnapshotLeavesNothingAfterARestart) {
  const SpaceId half = space();
  ASSERT_OK(items_->write_rows(half, std::vector<RowChange>{put("k", "half"), put("l", "half")}));
  reopen();
  EXPECT_TRUE(items_->has_dropped_rows());
  delete_dropped();
  EXPECT_EQ("", scan(half, RowKind::kItem));
  EXPECT_GT(space(), half);
}

TEST_F(ItemStoreTest, AnAbandonedSpaceGoes) {
  const SpaceId half = space();
  ASSERT_OK(items_->write_rows(half, std::vector<RowChange>{put("k", "half")}));
  items_->abandon_space(half);
  delete_dropped();
  EXPECT_EQ("", scan(half, RowKind::kItem));
}

TEST_F(ItemStoreTest, BothHalvesOfASplitShareASpaceUntilTheLastLeaves) {
  const auto expires = [](const std::string& item) { return model::encode_expiry_key(9, item + std::string(20, '.')); };
  const SpaceId s = space();
  apply(a_, s, 5, {put("k", "1"), put("l", "1"), put("l", "1", RowKind::kDirty), put("m", "2"), put("n", "2"),
                   put("x", "2", RowKind::kLocalIndex), put(expires("l"), "t", RowKind::kTtl), put(expires("z"), "t", RowKind::kTtl)});
  ApplyBatch split{state_of(a_, s, 6), {}, {state_of(b_, s, 6)}, {}};
  split.state.applied.range = {"", "m"};
  split.created[0].applied.range = {"m", ""};
  split.created[0].lineage = {a_.partition, 6};
  ASSERT_OK(items_->apply(std::vector<ApplyBatch>{split}));
  reopen();
  EXPECT_EQ(split.created[0], *items_->partition_state(b_.partition));
  delete_dropped();
  EXPECT_EQ("k=1 l=1 m=2 n=2", scan(s, RowKind::kItem)) << "both are there";
  ASSERT_OK(items_->remove_partition(a_.partition));
  EXPECT_FALSE(items_->is_live(a_.partition, s));
  EXPECT_TRUE(items_->is_live(b_.partition, s));
  for (int i = 0; i < 20 && scan(s, RowKind::kItem) == "k=1 l=1 m=2 n=2"; ++i) ASSERT_OK(items_->delete_dropped_rows(1));
  EXPECT_EQ("l=1 m=2 n=2", scan(s, RowKind::kItem));
  EXPECT_EQ("", scan(s, RowKind::kDirty)) << "an item goes after all that belongs to it";
  EXPECT_EQ(expires("z") + "=t", scan(s, RowKind::kTtl));
  reopen();
  delete_dropped();
  EXPECT_EQ("m=2 n=2", scan(s, RowKind::kItem)) << "what the left half had is gone";
  EXPECT_EQ("", scan(s, RowKind::kDirty));
  EXPECT_EQ("x=2", scan(s, RowKind::kLocalIndex));
  EXPECT_EQ(expires("z") + "=t", scan(s, RowKind::kTtl));
  ASSERT_OK(items_->remove_partition(b_.partition));
  EXPECT_TRUE(items_->has_dropped_rows());
  delete_dropped();
  EXPECT_EQ("", scan(s, RowKind::kItem));
  EXPECT_TRUE(items_->partition_states()->empty());
}

// Another one leaves while the first one's rows are being deleted, and its times to live were passed already.
TEST_F(ItemStoreTest, WhoLeavesMeanwhileLeavesNothingEither) {
  const auto expires = [](const std::string& item) { return model::encode_expiry_key(9, item + std::string(20, '.')); };
  const SpaceId s = space();
  std::vector<RowChange> rows;
  for (const std::string item : {"a", "b", "g", "h", "s", "t"}) {
    rows.push_back(put(item, "1"));
    rows.push_back(put(expires(item), "t", RowKind::kTtl));
  }
  apply(a_, s, 5, std::move(rows));
  const ReplicaAddress c{PartitionId(77), ReplicaId(78)};
  ApplyBatch split{state_of(a_, s, 6), {}, {state_of(b_, s, 6), state_of(c, s, 6)}, {}};
  split.state.applied.range = {"", "g"};
  split.created[0].applied.range = {"g", "s"};
  split.created[1].applied.range = {"s", ""};
  ASSERT_OK(items_->apply(std::vector<ApplyBatch>{split}));
  delete_dropped();
  ASSERT_OK(items_->remove_partition(a_.partition));
  for (int i = 0; i < 20 && scan(s, RowKind::kItem).starts_with("a=1"); ++i) ASSERT_OK(items_->delete_dropped_rows(1));
  EXPECT_TRUE(scan(s, RowKind::kItem).starts_with("b=1 g=1"));
  ASSERT_OK(items_->remove_partition(b_.partition));
  delete_dropped();
  EXPECT_EQ("s=1 t=1", scan(s, RowKind::kItem));
  EXPECT_EQ(expires("s") + "=t " + expires("t") + "=t", scan(s, RowKind::kTtl));
}

// Times to live are not in the order of items: that all of them are looked at is for where a half has left, not for each start.
TEST_F(ItemStoreTest, AStartOfATableOfSeveralPartitionsLooksForLeftItemsOnly) {
  const SpaceId s = space();
  ApplyBatch batch{state_of(a_, s, 5), {put("n", "1")}, {}, {}};
  batch.state.applied.range = {"m", ""};
  batch.state.applied.range_epoch = 2;
  for (int i = 0; i < 100; ++i)
    batch.rows.push_back(put(model::encode_expiry_key(i, "n" + std::string(20, '.')), "t", RowKind::kTtl));
  ASSERT_OK(items_->apply(std::vector<ApplyBatch>{batch}));
  reopen();
  ASSERT_TRUE(items_->has_dropped_rows());
  const auto more = items_->delete_dropped_rows(10);
  ASSERT_OK(more);
  EXPECT_FALSE(*more);
}

TEST_F(ItemStoreTest, DeletionOfADroppedSpaceGoesOnAfterARestart) {
  const SpaceId s = space();
  std::vector<RowChange> rows;
  for (int i = 0; i < 100; ++i) rows.push_back(put("key" + std::to_string(1000 + i), "v"));
  apply(a_, s, 1, std::move(rows));
  ASSERT_OK(items_->remove_partition(a_.partition));
  auto more = items_->delete_dropped_rows(30);
  ASSERT_OK(more);
  EXPECT_TRUE(*more);
  reopen();
  EXPECT_TRUE(items_->has_dropped_rows());
  delete_dropped();
  EXPECT_EQ("", scan(s, RowKind::kItem));
}

// The regression: one read that failed ended all writes, at each start anew.
TEST_F(ItemStoreTest, ADroppedSpaceThatCannotBeReadWaitsForTheNextStart) {
  const SpaceId s = space(), t = space();
  std::vector<RowChange> rows;
  for (int i = 0; i < 100; ++i) rows.push_back(put("key" + std::to_string(1000 + i), std::string(1000, 'v')));
  apply(a_, s, 1, rows);
  apply(b_, t, 1, rows);
  ASSERT_OK(items_->flush());
  reopen();  // nothing is cached
  ASSERT_OK(items_->remove_partition(a_.partition));
  ASSERT_OK(items_->remove_partition(b_.partition));
  files_.plan({.call = {.call = FileCall::kRead, .folder = "/items-3/", .file = ".ldb", .nth = 1}});  // the stripe of "key"
  delete_dropped();
  EXPECT_TRUE(files_.call_failed());
  files_.plan({});
  EXPECT_FALSE(items_->has_dropped_rows());
  EXPECT_NE("", scan(s, RowKind::kItem));
  EXPECT_EQ("", scan(t, RowKind::kItem)) << "the others do not wait for it";
  const auto empty = items_->empty_spaces();
  ASSERT_EQ(1U, empty.size());
  EXPECT_EQ(t, empty[0].first);
  apply(b_, space(), 1, {put("k", "v")});
  reopen();
  delete_dropped();
  EXPECT_EQ("", scan(s, RowKind::kItem));
}

TEST_F(ItemStoreTest, ADamagedStateNamesItsPartition) {
  apply(a_, space(), 5, {});
  ASSERT_OK(items_->write_back());
  StripedBatch batch(items_->engine().stripes());
  batch.put(partition_state_key(a_.partition), std::string("\x01", 1) + std::string(63, 'x'));
  ASSERT_OK(items_->engine().write(batch));
  EXPECT_CODE(ErrorCode::kCorruption, items_->partition_state(a_.partition));
  items_.reset();
  auto engine = StripedEngine::open(files_, "/items", items_engine_options(), {});
  ASSERT_OK(engine);
  const auto opened = ItemStore::open(std::move(*engine));
  EXPECT_CODE(ErrorCode::kCorruption, opened);
  EXPECT_NE(std::string::npos, opened.error().what.find("partition 1"));
}

PartitionState full_state() {
  PartitionState state;
  state.partition = PartitionId(7);
  state.table = model::TableId(3);
  state.space = SpaceId(9);
  state.replica = ReplicaId(21);
  state.applied.range = {std::string("\x10\x00", 2), "\x20"};
  state.applied.range_epoch = 2;
  state.configuration_epoch = 4;
  state.applied.membership = {{ReplicaId(21), ReplicaId(22)}, {ReplicaId(23)}};
  state.applied.index = 100;
  state.applied.term = 5;
  state.applied.stamp = {1'700'000'000'000'000};
  state.highest_deletion_stamp = {1'600'000'000'000'000};
  state.applied.schema_version = 6;
  state.applied.items = 10;
  state.applied.bytes = 1000;
  state.applied.counts_approximate = true;
  state.applied.splits = {{5, 1}, {9, 2}};
  state.shards = {{1, 0, 1, 50, {5}, "label"}, {2, 1, 51, 0, {6}, ""}};
  state.trim_index = 33;
  state.lineage = {PartitionId(6), 44};
  state.applied.checksum = 0x1234;
  state.request_ids = "digest";
  state.extension = std::string("\0ext", 4);
  return state;
}

TEST(PartitionStateCodec, KeepsEveryField) {
  for (const PartitionState& state : {PartitionState{}, full_state()}) {
    auto decoded = decode_partition_state(state.partition, encode_partition_state(state));
    ASSERT_OK(decoded);
    EXPECT_EQ(state, *decoded);
  }
}

TEST(PartitionStateCodec, LargeStatesToo) {
  PartitionState state = full_state();
  state.request_ids = std::string(100'000, 'r');
  for (uint64_t id = 0; id < 1000; ++id) state.shards.push_back({id, 0, id, id, {id}, "shard"});
  EXPECT_EQ(state, decode_partition_state(state.partition, encode_partition_state(state)).value());
}

TEST(PartitionStateCodec, EveryFlippedByteAndEveryLengthIsRefused) {
  const PartitionState state = full_state();
  const std::string good = encode_partition_state(state);
  EXPECT_CODE(ErrorCode::kCorruption, decode_partition_state(PartitionId(8), good));
  for (size_t at = 0; at < good.size(); ++at) {
    if (at >= 1 && at < 8) continue;  // reserved bytes: not read yet
    std::string bad = good;
    bad[at] = static_cast<char>(bad[at] ^ 0x20);
    EXPECT_CODE(at == 0 ? ErrorCode::kFormat : ErrorCode::kCorruption,
                decode_partition_state(state.partition, bad));
  }
  for (size_t size = 0; size < good.size(); ++size) {
    EXPECT_FALSE(decode_partition_state(state.partition, std::string_view(good).substr(0, size)).ok());
  }
}

TEST(PartitionStateCodec, ReadsUnalignedBytes) {
  const std::string shifted = "x" + encode_partition_state(full_state());
  EXPECT_EQ(full_state(),
            decode_partition_state(PartitionId(7), std::string_view(shifted).substr(1)).value());
}

TEST_F(ItemStoreTest, WhatIsAppliedDuringASyncIsLeftForTheNextOne) {
  const SpaceId rows = space();
  apply(address(1, 1), rows, 1, {put("a", "1")});
  const auto first = items_->sync([&] { apply(address(1, 1), rows, 2, {put("a", "2")}); });
  EXPECT_EQ(1U, first.value().at(0).index);
  bool waited_for_disk = false;
  const auto second = items_->sync([&] { waited_for_disk = true; });
  EXPECT_EQ(2U, second.value().at(0).index);
  EXPECT_TRUE(waited_for_disk);
}

}  // namespace
}  // namespace stator::storage
