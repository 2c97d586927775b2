// Goal: files and blocks grow with the store, so that its open tables fit in memory.
#include <random>

#include "storage/engine/buffer_sizes.h"
#include "storage/engine/key_layout.h"
#include "storage/engine/table_cache.h"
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

// Returns the memory of the open tables of 8 MB, which were written while `memory` was available for them.
uint64_t open_table_bytes_after_writing_with(uint64_t memory) {
  FaultyFileSystem files;
  EXPECT_TRUE(files.CreateDir("/items").ok());
  const EngineOptions options{.write_buffer_bytes = kMebibyte / 2, .open_table_bytes = memory, .compress = false};
  const auto engine = std::move(StripedEngine::open(files, "/items", options, {.count = 2}).value());
  std::vector<std::string> keys(8000);
  std::mt19937_64 random(1);
  for (std::string& key : keys) {
    key = row_key(SpaceId(1), RowKind::kItem, std::to_string(random()));
    StripedBatch batch(engine->stripes());
    batch.put(key, std::string(1000, 'x'));
    EXPECT_TRUE(engine->write(batch).ok());
  }
  EXPECT_TRUE(engine->flush().ok());
  engine->run_background();
  engine->table_cache().set_borrowed_bytes(kGibibyte);
  for (const std::string& key : keys) EXPECT_EQ(engine->get(key).value(), std::string(1000, 'x'));
  return engine->table_cache().bytes();
}

TEST(TableSizes, AnOpenStoreWritesLargerBlocksWhenItOutgrowsItsMemory) {
  EXPECT_LT(open_table_bytes_after_writing_with(1024), open_table_bytes_after_writing_with(kGibibyte) * 3 / 4);
}

}  // namespace
}  // namespace stator::storage
