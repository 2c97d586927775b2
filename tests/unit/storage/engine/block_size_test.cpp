// Goal: files and blocks grow with the store, so that its open tables fit in memory.
#include <random>

#include "storage/engine/buffer_sizes.h"
#include "storage/engine/internals/table_cache.h"
#include "storage/engine/key_layout.h"
#include "tests/unit/storage/fixtures.h"

namespace stator::storage {
namespace {

constexpr uint64_t kMebibyte = uint64_t{1} << 20U;
constexpr uint64_t kGibibyte = uint64_t{1} << 30U;

TEST(TableSizes, BlocksGrowOnlyWhenIndexesNeedTheMemory) {
  EXPECT_EQ(block_bytes_for(kGibibyte, 148 * kMebibyte), 4096U);
  EXPECT_EQ(block_bytes_for(7 * kGibibyte, 148 * kMebibyte), 8192U);
  EXPECT_EQ(block_bytes_for(7 * kGibibyte, 5 * kGibibyte), 4096U);
  EXPECT_EQ(block_bytes_for(1000 * kGibibyte, 0), 32768U);
}

TEST(TableSizes, FilesGrowWithTheStripeUpToItsWriteBuffer) {
  EXPECT_EQ(table_file_bytes_for(32 * kMebibyte, kGibibyte), 8 * kMebibyte);
  EXPECT_EQ(table_file_bytes_for(32 * kMebibyte, 16 * kGibibyte), 16 * kMebibyte);
  EXPECT_EQ(table_file_bytes_for(40 * kMebibyte, 100 * kGibibyte), kTableFileBytesMax);
  EXPECT_EQ(table_file_bytes_for(2 * kMebibyte, 100 * kGibibyte), 2 * kMebibyte);
}

class GrowingStore : public testing::Test {
 protected:
  void SetUp() override { ASSERT_TRUE(files_.CreateDir("/items").ok()); }
  void reopen(uint64_t own_memory, uint64_t borrowed_memory) {
    engine_.reset();
    const EngineOptions options{.open_table_bytes = own_memory, .borrowed_table_bytes = borrowed_memory, .compress = false};
    engine_ = std::move(StripedEngine::open(files_, "/items", options, {.count = 2}).value());
  }
  // Writes 8 MB, and returns the memory that their tables take once they are open.
  uint64_t write_tables() {
    engine_->table_cache().set_borrowed_bytes(kGibibyte);
    const uint64_t before = engine_->table_cache().bytes();
    StripedBatch batch(engine_->stripes());
    for (int row = 0; row < 8000; ++row) {
      std::string key;
      append_u64_be(key, random_());
      batch.put(row_key(SpaceId(1), RowKind::kItem, key), std::string(1000, 'x'));
    }
    EXPECT_TRUE(engine_->write(batch).ok() && engine_->flush().ok());
    return engine_->table_cache().bytes() - before;
  }

  FaultyFileSystem files_;
  std::unique_ptr<StripedEngine> engine_;
  std::mt19937_64 random_{1};
};

TEST_F(GrowingStore, AsksForARestartAndThenWritesLargerBlocks) {
  reopen(1024, 0);
  EXPECT_FALSE(engine_->would_choose_larger_blocks());
  const uint64_t with_small_blocks = write_tables();
  EXPECT_TRUE(engine_->would_choose_larger_blocks());
  reopen(1024, 0);
  EXPECT_FALSE(engine_->would_choose_larger_blocks());
  EXPECT_LT(write_tables(), with_small_blocks * 3 / 4);
}

TEST_F(GrowingStore, CountsTheMemoryThatItWillBorrow) {
  reopen(1024, kGibibyte);
  write_tables();
  EXPECT_FALSE(engine_->would_choose_larger_blocks());
  reopen(1024, kGibibyte);
  EXPECT_EQ(engine_->stripe(1).block_bytes(), 4096U);
}

}  // namespace
}  // namespace stator::storage
