// Goal: the part of a table file that is found for a range of keys has no row outside that range, and nearly all rows in it.
#include "storage/engine/internals/discarded_blocks.h"

#include <map>
#include <random>

#include "leveldb/table.h"
#include "storage/engine/internals/levels.h"
#include "storage/files/manifest.h"
#include "tests/seed.h"
#include "tests/unit/storage/fixtures.h"
#include "tests/unit/storage/long_run.h"

namespace stator::storage {
namespace {

// A table file as a compaction sees it.
class FileWithDiscards final : public leveldb::RandomAccessFile {
 public:
  FileWithDiscards(leveldb::Env& files, std::string path, const DiscardedBlocks& discarded)
      : path_(std::move(path)), discarded_(discarded) {
    leveldb::RandomAccessFile* file = nullptr;
    EXPECT_TRUE(files.NewRandomAccessFile(path_, &file).ok());
    file_.reset(file);
  }
  leveldb::Status Read(uint64_t offset, size_t size, leveldb::Slice* result, char* scratch) const override {
    *result = {scratch, size};
    return discarded_.read(path_, offset, {scratch, size}) ? leveldb::Status::OK() : file_->Read(offset, size, result, scratch);
  }

 private:
  const std::string path_;
  const DiscardedBlocks& discarded_;
  std::unique_ptr<leveldb::RandomAccessFile> file_;
};

class DiscardedBlocksTest : public testing::Test {
 protected:
  // Keys are often prefixes of each other, and have several versions, which may lie in different blocks.
  static std::string random_key(std::mt19937_64& random) {
    std::string key(1 + (random() % 4), '\0');
    for (char& byte : key) byte = "\0\1a\xff"[random() % 4];
    return key;
  }
  Engine::Table write_table(std::mt19937_64& random) {
    engine_.reset();
    files_ = std::make_unique<FaultyFileSystem>();
    engine_ = std::move(Engine::open(*files_, "/items", {.compress = random() % 2 == 0}).value());
    leveldb::WriteBatch batch;
    const size_t value_bytes_max = size_t{100} << random() % 8;
    for (int row = 0; row < 600; ++row) batch.Put(random_key(random), std::string(random() % value_bytes_max, 'v'));
    EXPECT_TRUE(engine_->write(batch, false).ok() && engine_->flush().ok());
    return engine_->tables().value().at(0);
  }
  // Counts the versions of each key.
  std::map<std::string, int> read_table(const Engine::Table& table, const DiscardedBlocks& discarded) {
    FileWithDiscards file(*files_, table.path, discarded);
    leveldb::Table* opened = nullptr;
    EXPECT_TRUE(leveldb::Table::Open({}, &file, table.bytes, &opened).ok());
    const std::unique_ptr<leveldb::Table> reader(opened);
    leveldb::ReadOptions checked;
    checked.verify_checksums = true;
    const std::unique_ptr<leveldb::Iterator> rows(reader->NewIterator(checked));
    std::map<std::string, int> versions;
    for (rows->SeekToFirst(); rows->Valid(); rows->Next()) ++versions[user_key_of(rows->key().ToString())];
    EXPECT_TRUE(rows->status().ok());
    return versions;
  }

  std::unique_ptr<FaultyFileSystem> files_;
  std::unique_ptr<Engine> engine_;
};

TEST_F(DiscardedBlocksTest, OnlyRowsOfTheRangeDisappear) {
  const uint64_t first_seed = chosen_seed().value_or(1);
  int parts = 0;
  for (uint64_t seed = first_seed; seed < first_seed + (long_run() ? 1000 : 20) && !HasFailure(); ++seed) {
    SCOPED_TRACE("STATOR_SEED=" + std::to_string(seed));
    std::mt19937_64 random(seed);
    const Engine::Table table = write_table(random);
    const auto all = read_table(table, DiscardedBlocks());
    for (int attempt = 0; attempt < 20; ++attempt) {
      StoredRange range{random_key(random), random_key(random)};
      if (range.to < range.from) std::swap(range.from, range.to);
      const auto part = find_table_part(engine_->env(), table, range);
      if (!part) continue;
      ++parts;
      EXPECT_TRUE(range.from <= part->first && part->last < range.to);
      DiscardedBlocks discarded;
      discarded.add(*files_, *part);
      auto left = read_table(table, discarded);
      EXPECT_NE(left, all);
      for (const auto& [key, versions] : all) EXPECT_TRUE(left[key] == versions || (part->first <= key && key <= part->last));
      // What is not discarded is at most the two blocks at the ends.
      const uint64_t in_range = engine_->approximate_bytes(range.from, range.to);
      EXPECT_LE(in_range, discarded.bytes() + (uint64_t{2} * (4096 + 12800)));
    }
  }
  EXPECT_GT(parts, 100);
}

TEST_F(DiscardedBlocksTest, OverlappingPartsCountOnceUntilTheirFileIsGone) {
  std::mt19937_64 random(1);
  const Engine::Table table = write_table(random);
  DiscardedBlocks discarded;
  for (const auto& [begin, end] : {std::pair(10U, 20U), {40U, 50U}, {15U, 45U}, {60U, 70U}})
    discarded.add(*files_, {table.path, table.bytes, {}, {}, begin, end});
  discarded.add(*files_, {"/items/removed.ldb", 100, {}, {}, 0, 100});
  EXPECT_EQ(discarded.bytes(), 50U);
  discarded.forget(table.path);
  EXPECT_EQ(discarded.bytes(), 0U);
  EXPECT_FALSE(discarded.has_blocks_of(table.path));
}

TEST(TableLevels, DeletedRowsAreNotDeadWhereAnOverfullLevelIsCompactedFirst) {
  constexpr uint64_t kMib = uint64_t{1} << 20U;
  std::vector<TableLevel> levels{{0, 5, 150 * kMib}, {1, 1, 8 * kMib}, {2, 1, 40 * kMib}};
  const auto output = [&] { return compaction_output_bytes(levels, 8 * kMib, dead_bytes_of_deleted(levels, UINT64_MAX)); };
  EXPECT_EQ(output(), 0U);
  levels[1].bytes = 40 * kMib;
  EXPECT_EQ(output(), 80 * kMib);
}

}  // namespace
}  // namespace stator::storage
