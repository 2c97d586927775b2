// Goal: LevelDB keeps its tables in the shared cache, which counts their memory and follows its limit in both directions.
#include "storage/engine/internals/table_cache.h"

#include <atomic>
#include <thread>

#include "tests/unit/storage/fixtures.h"

namespace stator::storage {
namespace {

class TableCacheTest : public testing::Test {
 protected:
  static constexpr int kTables = 100;  // more than LevelDB's own cache would keep
  static constexpr int kKeysPerTable = 800;
  static constexpr uint64_t kPlenty = uint64_t{1} << 30U;

  // Tables that do not overlap go to a lower level, where they stay.
  void open(TableCache& cache) {
    engine_ = std::move(Engine::open(files_, "/items", {.open_files_max = 74, .table_cache = &cache}).value());
    for (int table = 0; table < kTables; ++table) {
      leveldb::WriteBatch batch;
      for (int i = 0; i < kKeysPerTable; ++i) batch.Put(key(table, i), "value");
      ASSERT_OK(engine_->write(batch, false));
      ASSERT_OK(engine_->flush());
    }
    files_.set_filter([this](FileCall call, const std::string& /*name*/) -> const char* {
      opens_ += call == FileCall::kOpen ? 1 : 0;
      return nullptr;
    });
  }
  static std::string key(int table, int number) { return std::to_string(1000 + table) + std::to_string(number); }
  // Returns how many files that had to open.
  int read_all_tables() {
    const int before = opens_;
    for (int table = 0; table < kTables; ++table) EXPECT_EQ(engine_->get(key(table, 7)).value(), "value");
    return opens_ - before;
  }

  std::atomic<int> opens_ = 0;
  FaultyFileSystem files_;
  std::unique_ptr<Engine> engine_;
};

TEST_F(TableCacheTest, KeepsAsManyTablesAsItsMemoryHolds) {
  TableCache cache(0, kTables);
  open(cache);
  EXPECT_EQ(read_all_tables(), kTables);
  cache.set_borrowed_bytes(kPlenty);
  EXPECT_EQ(read_all_tables(), kTables);
  EXPECT_EQ(read_all_tables(), 0);
  const uint64_t all = cache.bytes();
  EXPECT_GT(all, kTables * (2048 + kKeysPerTable * 10 / 8)) << "the filters count";
  cache.set_borrowed_bytes(all / 2);
  EXPECT_LE(cache.bytes(), all / 2);
  EXPECT_NEAR(cache.tables(), kTables / 2, 2);
  engine_.reset();
  EXPECT_EQ(cache.bytes(), 0U);
}

TEST_F(TableCacheTest, KnowsWhetherLevelDbHasAcceptedIt) {
  TableCache cache(kPlenty, kTables);
  cache.open_database([] {});  // Like a static LevelDB, this does not call the server's NewLRUCache().
  EXPECT_EQ(cache.databases(), 0U);
  open(cache);
  EXPECT_EQ(cache.databases(), 1U);
  engine_.reset();
}

TEST_F(TableCacheTest, KeepsNoMoreTablesThanItHasDescriptors) {
  TableCache cache(kPlenty, 10);
  open(cache);
  read_all_tables();
  EXPECT_EQ(cache.tables(), 10U);
  engine_.reset();
}

TEST_F(TableCacheTest, ATableStaysOpenWhileItIsRead) {
  TableCache cache(0, kTables);
  open(cache);
  std::vector<std::thread> readers(4);
  for (std::thread& reader : readers) {
    reader = std::thread([&] {
      for (uint64_t round = 0; round < 20; ++round) {
        read_all_tables();
        cache.set_borrowed_bytes(round % 2 * kPlenty);
      }
    });
  }
  for (std::thread& reader : readers) reader.join();
  engine_.reset();
  EXPECT_EQ(cache.tables(), 0U);
}

}  // namespace
}  // namespace stator::storage
