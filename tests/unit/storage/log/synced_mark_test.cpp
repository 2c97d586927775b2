// Goal: the synced mark is exact after every write, although its file stays open.
#include "storage/log/synced_mark.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <string>

#include "storage/files/overwritten_file.h"
#include "tests/unit/storage/fixtures.h"

namespace stator::storage {
namespace {

class OpenCountingFiles final : public FileSystem {
 public:
  OpenCountingFiles() : FileSystem(leveldb::Env::Default()) {}
  leveldb::Status sync_directory(const std::string& /*directory*/) override { return leveldb::Status::OK(); }
  bool can_overwrite() const override { return true; }
  leveldb::Status overwrite_file(const std::string& name, leveldb::WritableFile** file) override {
    ++opens;
    return open_for_overwriting(name, file);
  }

  int opens = 0;
};

TEST(SyncedMarkWriter, DoesNotOpenItsFileForEachWrite) {
  const TemporaryFolder folder;
  const std::string path = folder.path() + "/SYNCED";
  OpenCountingFiles files;
  SyncedMarkWriter writer(files, path);
  for (uint32_t records = 1; records <= 10; ++records) {
    const uint64_t salt = records / 4;
    writer.write(salt, records);
    EXPECT_EQ(read_synced_mark(files, path, salt), records);
  }
  EXPECT_EQ(files.opens, 2) << "the first attempt finds no file";
}

}  // namespace
}  // namespace stator::storage
