// Goal: a cache follows its partition's rows, stays within its memory, and survives the loss of its file.

#include <atomic>
#include <future>
#include <map>
#include <thread>

#include "storage/scrubber.h"
#include "storage/vectors/vector_cache.h"
#include "tests/eventually.h"
#include "tests/unit/storage/fixtures.h"
#include "tests/unit/storage/vectors/vector_testing.h"

namespace stator::storage {
namespace {

// An entry with the number n has the key "k" and n, and at first the vector (n).
class VectorCacheTest : public testing::Test, protected StorageObserver {
 protected:
  virtual uint32_t dimensions() const { return 1; }
  virtual std::vector<float> vector_of(float value) { return {value}; }

  void SetUp() override {
    table_.global_indexes = {test_vector_index(dimensions(), model::DistanceFunction::kEuclidean)};
    cache_.emplace(services_, totals_, table_, state_.partition, state_.space);
    store_->items().watch([this](const ApplyBatch& batch) { cache_->rows_applied(batch); });
    for (int i = 0; i < 1000; ++i) write("k" + std::to_string(i), i);
    state_.applied.items = 1000;
    write("absent", std::nullopt);
  }
  void damage_mended(const Error&) override { ++repairs_; }

  void write(const std::string& key, std::optional<float> value) {
    ++state_.applied.index;
    ApplyBatch batch{state_, {{RowKind::kItem, key, std::nullopt}}, {}, {}};
    if (value) {
      const std::vector<float> vector = vector_of(*value);
      const model::Item entry{
          {"v", model::AttributeValue::b({reinterpret_cast<const char*>(vector.data()), vector.size() * sizeof(float)})}};
      batch.rows[0].value = model::encode_item_record(key, {}, entry);
    }
    ASSERT_OK(store_->items().apply({&batch, 1}));
  }
  void settle() {
    while (cache_->step()) {
    }
  }
  KeySet nearest(float to, const model::KeyRange& range = {}) {
    const VectorCandidates candidates = cache_->search({range, {vector_of(to), 2, {}}, 2, {}});
    if (candidates.method == VectorSearchMethod::kDisk && !candidates.uncached) return {"disk"};
    KeySet keys;
    if (candidates.uncached) keys.insert("disk");
    for (const auto& row : candidates.rows) keys.insert(row.key);
    return keys;
  }
  uint64_t backlog_after_loading() {
    while (totals_.vectors == 0 && cache_->step()) {
    }
    return totals_.backlog;
  }

  const std::unique_ptr<FileSystem> files_ = memory_file_system();
  const std::unique_ptr<Store> store_ = std::move(*Store::open(*files_, kFolder));
  PartitionState state_ = state_of(address(1, 11), *store_->items().allocate_space(), 0);
  std::vector<std::string> warnings_;
  int repairs_ = 0;
  os::BackgroundBudget budget_;
  VectorServices services_{{.graph_min = 100},
                           store_->items(),
                           {store_->folder(), *this},
                           [](uint64_t) { return true; },
                           [this](const std::string& warning) { warnings_.push_back(warning); },
                           &budget_};
  VectorTotals totals_;
  model::Table table_;
  std::optional<VectorCache> cache_;
};

TEST_F(VectorCacheTest, DefersGraphsOnlyWhileClientsAreLateAndWriteAndNobodySearches) {
  const auto backlog_after_write = [this](int number) {
    write("k" + std::to_string(number), number);
    settle();
    return totals_.backlog.load();
  };
  EXPECT_EQ(backlog_after_write(1000), 0U);
  for (int period = 0; period < 20; ++period) budget_.update({.late = 100, .all = 100});
  EXPECT_EQ(backlog_after_write(1001), 1U);
  EXPECT_TRUE(cache_->defers_graphs());
  const auto burst_has_ended = [this] {
    cache_->step();
    return !cache_->defers_graphs();
  };
  ASSERT_TRUE(tests::eventually(burst_has_ended));
  settle();
  EXPECT_EQ(totals_.backlog, 0U);
  EXPECT_EQ(backlog_after_write(1002), 1U);
  EXPECT_EQ(nearest(1002), (KeySet{"k1001", "k1002"}));
  EXPECT_EQ(backlog_after_write(1003), 0U);
}

TEST_F(VectorCacheTest, ProposesChangedRowsUntilItHasReadThem) {
  EXPECT_EQ(nearest(0), KeySet{"disk"});
  settle();
  write("k0", std::nullopt);
  write("k999", 0.5);
  EXPECT_EQ(nearest(0), (KeySet{"k0", "k999", "k1", "k2"}));
  settle();
  EXPECT_EQ(nearest(0), (KeySet{"k999", "k1"}));
}

TEST_F(VectorCacheTest, SeesWritesBehindTheLoadAndMoreThanItCanList) {
  ASSERT_TRUE(cache_->step() && cache_->step());
  write("k0", 5000);
  settle();
  EXPECT_EQ(nearest(0), (KeySet{"k1", "k2"}));
  for (int i = 0; i < 5000; ++i) write(std::string(2000, 'x') + std::to_string(i), std::nullopt);
  write("k1", 5001);
  EXPECT_EQ(nearest(0), KeySet{"disk"});
  settle();
  EXPECT_EQ(nearest(0), (KeySet{"k2", "k3"}));
}

TEST_F(VectorCacheTest, KeepsItsHalfOfASplit) {
  settle();
  state_.applied.range.to = "k2";
  write("absent", std::nullopt);
  EXPECT_EQ(nearest(999, {"", "k2"}), (KeySet{"absent", "k198", "k199"}));
  settle();
  EXPECT_EQ(nearest(999, {"", "k2"}), (KeySet{"k198", "k199"}));
  EXPECT_EQ(nearest(999), KeySet{"disk"});
  EXPECT_EQ(totals_.vectors, 112U);
}

TEST_F(VectorCacheTest, LeavesOnlyWhatDoesNotFitOnDisk) {
  const auto nearest_within = [&](uint64_t bytes) {
    services_.options.memory_bytes = bytes;
    while (cache_->step()) EXPECT_LE(totals_.bytes, bytes);
    return nearest(0);
  };
  EXPECT_EQ(nearest_within(100'000), KeySet{"disk"});
  EXPECT_EQ(nearest_within(1'000'000), (KeySet{"k0", "k1"}));
  EXPECT_EQ(totals_.backlog, 1000U);
  for (int i = 1000; i < 6000; ++i) write("k" + std::to_string(i), i);
  EXPECT_EQ(nearest_within(1'000'000), (KeySet{"k0", "k1", "disk"}));
  EXPECT_EQ(nearest(0, {"", "k2"}), (KeySet{"k0", "k1"}));
  const model::KeyRange uncached = cache_->search({{}, {{0}, 1, {}}, 1, {}}).uncached.value();
  size_t on_disk = 0;
  for (int i = 0; i < 6000; ++i) on_disk += uncached.contains("k" + std::to_string(i));
  EXPECT_LT(on_disk, 3000U);
  EXPECT_EQ(totals_.vectors + on_disk, 6000U);
  EXPECT_EQ(totals_.partitions_on_disk, 1U);
  EXPECT_EQ(warnings_.size(), 1U);

  write("k999", 0.5);
  EXPECT_EQ(nearest_within(10'000'000), (KeySet{"k0", "k999"}));
  EXPECT_FALSE(cache_->status().lacks_memory);
}

TEST_F(VectorCacheTest, AdoptsTheGraphsOfAnotherCache) {
  settle();
  const std::string graphs = cache_->export_graphs();
  cache_->unload();
  services_.files.remove(state_.partition);
  cache_->import_graphs(graphs);
  EXPECT_EQ(backlog_after_loading(), 0U);
  cache_->import_graphs(graphs);
  while (cache_->status().loading && cache_->step()) EXPECT_EQ(nearest(0), (KeySet{"k0", "k1"}));
  EXPECT_TRUE(cache_->export_graphs() == graphs);
  cache_->unload();
  EXPECT_TRUE(services_.files.exists(state_.partition));
}

// The vectors of negative values are nearly equal.
class WideVectorCacheTest : public VectorCacheTest {
 protected:
  uint32_t dimensions() const override { return 1024; }
  std::vector<float> vector_of(float value) override {
    std::vector<float>& vector = vectors_[value];
    if (vector.empty()) vector = value < 0 ? random_.near(vector_of(0), 1e-4F) : random_.next(dimensions());
    return vector;
  }

  RandomVectors random_;
  std::map<float, std::vector<float>> vectors_;
};

TEST_F(WideVectorCacheTest, GivesUpPrecisionThenItsGraphThenEntriesAndRegainsThem) {
  struct Stage {
    uint64_t memory_bytes;
    bool lacks_memory, has_graph, has_all_entries;
  };
  for (const Stage& stage : {Stage{8'000'000, false, true, true},
                             {4'600'000, true, true, true},
                             {1'000'000, true, false, true},
                             {600'000, true, false, false},
                             {4'600'000, true, true, true},
                             {8'000'000, false, true, true}}) {
    SCOPED_TRACE(stage.memory_bytes);
    services_.options.memory_bytes = stage.memory_bytes;
    settle();
    EXPECT_LE(totals_.bytes, stage.memory_bytes);
    EXPECT_EQ(cache_->status().lacks_memory, stage.lacks_memory);
    EXPECT_EQ(totals_.backlog == 0, stage.has_graph);
    EXPECT_EQ(totals_.vectors == 1000, stage.has_all_entries);
    EXPECT_TRUE(nearest(10).contains("k10"));
    EXPECT_TRUE(stage.lacks_memory || nearest(10).size() < 10);
  }
  EXPECT_LT(totals_.bytes, VectorGraph::bytes_for(1000) + 1000 * 1500);
}

TEST_F(WideVectorCacheTest, RecoversFromAShortageInTheMemoryThatSufficedBefore) {
  services_.options.graph_min = 10'000;
  // With 514 rows, the first step of refining leaves two codes in a chunk of their own.
  for (const uint64_t rows : {1000, 514, 230, 100}) {
    while (state_.applied.items > rows) write("k" + std::to_string(--state_.applied.items), std::nullopt);
    for (const uint64_t percent : {90, 70, 50, 30}) {
      SCOPED_TRACE(testing::Message() << rows << " rows in " << percent << " % of their memory");
      const auto fits_into = [&](uint64_t bytes) {
        services_.options.memory_bytes = bytes;
        settle();
        EXPECT_LE(totals_.bytes, bytes);
        return !cache_->status().lacks_memory;
      };
      cache_->unload();
      cache_.emplace(services_, totals_, table_, state_.partition, state_.space);
      ASSERT_TRUE(fits_into(10'000'000));
      const uint64_t needed = totals_.bytes;
      const uint64_t enough = (needed + needed / 50) * 8 / 7;
      ASSERT_TRUE(fits_into(enough));
      ASSERT_FALSE(fits_into(needed * percent / 100));
      EXPECT_TRUE(fits_into(enough));
      EXPECT_EQ(totals_.vectors, rows);
      EXPECT_GE(totals_.bytes, needed - needed / 50);
    }
  }
}

TEST(VectorPoolSize, IsKnownInAdvance) {
  constexpr size_t kCodeBytes = 4160;
  const OwnedCode code(kCodeBytes);
  VectorPool pool(kCodeBytes);
  CodeTable table(3000);
  for (uint32_t number = 0; number < table.size(); ++number) {
    ASSERT_EQ(pool.bytes_for(number), pool.bytes()) << number;
    pool.add(*code, table, number);
  }
}

TEST_F(WideVectorCacheTest, ReadsTheFloatsOfEntriesThatASearchCouldNotTellApart) {
  for (int i = 1; i < 200; ++i) write("k" + std::to_string(i), -i);
  settle();
  EXPECT_EQ(nearest(-7).size(), 200U);
  settle();
  EXPECT_LT(nearest(-7).size(), 20U);
  EXPECT_TRUE(nearest(-7).contains("k7"));
}

TEST_F(WideVectorCacheTest, ReportsThatItHasNoMemoryForTheFloatsThatASearchNeeds) {
  for (int i = 1; i < 200; ++i) write("k" + std::to_string(i), -i);
  settle();
  services_.options.memory_bytes = totals_.bytes / 4 * 5;
  settle();
  EXPECT_FALSE(cache_->status().lacks_memory);
  EXPECT_EQ(nearest(-7).size(), 200U);
  settle();
  EXPECT_TRUE(cache_->status().lacks_memory);
  services_.options.memory_bytes *= 2;
  settle();
  EXPECT_FALSE(cache_->status().lacks_memory);
}

TEST_F(VectorCacheTest, ReportsThatItHasNoMemoryToReplaceAWornGraph) {
  settle();
  SavedGraphs graphs = decode_saved_graphs(cache_->export_graphs()).value();
  graphs.at("").reused_nodes = 1000;
  services_.options.memory_bytes = totals_.bytes + 1'500'000;
  cache_->import_graphs(encode_saved_graphs(graphs));
  settle();
  EXPECT_TRUE(cache_->status().lacks_memory);
  services_.options.memory_bytes *= 3;
  settle();
  EXPECT_FALSE(cache_->status().lacks_memory);
}

TEST(VectorMemoryShares, ServeSmallCachesFirst) {
  MemoryShares shares;
  for (const uint64_t wanted : {10, 500, 900}) shares.change(0, wanted);
  EXPECT_GE(shares.share(10, 100), 10U);
  EXPECT_EQ(shares.share(500, 100), 45U);
  EXPECT_EQ(shares.share(900, 100), 45U);
  shares.change(500, 0);
  EXPECT_EQ(shares.share(900, 100), 90U);
}

TEST_F(VectorCacheTest, FreesDeadVectorsWithoutMemoryForASecondGraph) {
  settle();
  services_.options.memory_bytes = totals_.bytes + 1'000'000;
  const size_t graph_bytes = cache_->export_graphs().size();
  for (int i = 0; i < 800; ++i) write("k" + std::to_string(i), std::nullopt);
  while (cache_->step()) EXPECT_LE(totals_.bytes, services_.options.memory_bytes);
  EXPECT_LT(cache_->export_graphs().size(), graph_bytes / 2);
  EXPECT_EQ(totals_.backlog, 0U);
  EXPECT_EQ(nearest(0), (KeySet{"k800", "k801"}));
}

TEST_F(VectorCacheTest, LeavesASavedGraphThatDoesNotFitOnDisk) {
  settle();
  cache_->unload();
  services_.options.memory_bytes = 1'000'000;
  settle();
  EXPECT_EQ(nearest(0), (KeySet{"k0", "k1"}));
  EXPECT_TRUE(services_.files.exists(state_.partition));
}

TEST_F(VectorCacheTest, RebuildsItsGraphOnlyIfTheFileIsDamaged) {
  const std::string path = store_->folder().vectors_path() + "/1.graph";
  for (const bool scrubs : {false, true}) {
    settle();
    cache_->unload();
    EXPECT_EQ(backlog_after_loading(), 0U);
    cache_->unload();
    std::string bytes;
    ASSERT_TRUE(leveldb::ReadFileToString(files_.get(), path, &bytes).ok());
    bytes[30] ^= 1;
    ASSERT_TRUE(leveldb::WriteStringToFile(files_.get(), bytes, path).ok());
    EXPECT_TRUE(!scrubs || Scrubber(*store_, 0, *this).pass() == 1);
    EXPECT_EQ(backlog_after_loading(), 1000U);
    EXPECT_EQ(std::exchange(repairs_, 0), 1);
  }
}

TEST_F(VectorCacheTest, ASearchSeesEachWriteWhileStepsRun) {
  settle();
  std::atomic<bool> done = false;
  std::thread steps([&] {
    while (!done) cache_->step();
  });
  for (int i = 0; i < 1000; ++i) {
    write("k" + std::to_string(i), 2000 + i);
    EXPECT_TRUE(nearest(2000 + i).contains("k" + std::to_string(i))) << i;
  }
  done = true;
  steps.join();
}

// A step asks for room on the disk while it is outside the gate of the searches.
TEST_F(VectorCacheTest, AnExportWaitsForTheCurrentStepAndSearchesDoNot) {
  settle();
  const std::string graphs = cache_->export_graphs();
  cache_->unload();
  cache_.emplace(services_, totals_, table_, state_.partition, state_.space);
  cache_->import_graphs(graphs);
  std::future<std::string> exported;
  services_.has_room = [&](uint64_t) {
    exported = std::async(std::launch::async, [this] { return cache_->export_graphs(); });
    EXPECT_EQ(exported.wait_for(std::chrono::milliseconds(100)), std::future_status::timeout);
    EXPECT_EQ(nearest(0), (KeySet{"k0", "k1"}));
    return true;
  };
  settle();
  ASSERT_TRUE(exported.valid());
  EXPECT_TRUE(exported.get() == graphs);
}

}  // namespace

}  // namespace stator::storage
