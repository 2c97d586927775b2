// Goal: LevelDB does not hold its mutex while a change of logs waits for the disk, and never names a log that does not exist.
#include <atomic>
#include <future>
#include <latch>

#include "storage/engine/engine.h"
#include "storage/files/wal_format.h"
#include "tests/unit/storage/fixtures.h"

namespace stator::storage {
namespace {

class HangingLogs final : public FaultyFileSystem {
 public:
  leveldb::Status NewWritableFile(const std::string& name, leveldb::WritableFile** file) override {
    if (is_log(name) && hangs.exchange(false)) {
      reached.count_down();
      released.wait();
    }
    return FaultyFileSystem::NewWritableFile(name, file);
  }

  std::atomic<bool> hangs = false;
  std::latch reached{1};
  std::latch released{1};
};

class LogSwitchTest : public testing::Test {
 protected:
  void SetUp() override {
    engine_ = std::move(Engine::open(files_, "/db", items_engine_options()).value());
    leveldb::WriteBatch batch;
    batch.Put("key", "value");
    ASSERT_OK(engine_->write(batch, false));
  }

  HangingLogs files_;
  std::unique_ptr<Engine> engine_;
};

TEST_F(LogSwitchTest, ReadsGoOnWhileTheNextLogWaitsForTheDisk) {
  files_.hangs = true;
  auto flushed = std::async(std::launch::async, [this] { return engine_->flush(); });
  files_.reached.wait();
  auto read = std::async(std::launch::async, [this] { return engine_->get("key"); });
  EXPECT_EQ(read.wait_for(std::chrono::seconds(30)), std::future_status::ready);
  files_.released.count_down();
  EXPECT_EQ(read.get().value(), "value");
  ASSERT_OK(flushed.get());
}

TEST_F(LogSwitchTest, AFlushCreatesTheLogThatItNamesAlthoughNothingIsWrittenThere) {
  engine_->write_memory_table();
  std::vector<std::string> names;
  ASSERT_TRUE(files_.GetChildren("/db", &names).ok());
  EXPECT_EQ(std::ranges::count_if(names, [](const std::string& name) { return is_log(name); }), 1);
}

}  // namespace
}  // namespace stator::storage
