// Goal: LevelDB behaves as docs/internals/leveldb.md assumes. These are the assumptions that no test of a feature would show.
#include <future>
#include <random>

#include "storage/engine/compaction_scheduler.h"
#include "storage/engine/engine.h"
#include "tests/unit/storage/fixtures.h"

namespace stator::storage {
namespace {

// Lets LevelDB flush, and holds its compactions back until the test allows them. Counts what each of them writes.
class LevelDbAssumptions : public testing::Test, private DatabaseHooks {
 protected:
  static constexpr size_t kTableBytes = size_t{1} << 20U;

  void SetUp() override {
    const EngineOptions options{
        .write_buffer_bytes = 64 * kTableBytes, .table_bytes = kTableBytes, .compress = false, .hooks = this};
    engine_ = std::move(Engine::open(files_, "/db", options).value());
  }
  void TearDown() override {
    allow_compactions(true);
    engine_.reset();
  }
  // All tables overlap, as those with a write mark do.
  void flush_rows(int rows) {
    leveldb::WriteBatch batch;
    for (const char* edge : {"0", "z"}) batch.Put(edge, {});
    for (int row = 0; row < rows; ++row) batch.Put(std::to_string(random_()), std::string(10'000, 'v'));
    ASSERT_OK(engine_->write(batch, false));
    ASSERT_OK(engine_->flush());
  }
  void allow_compactions(bool allowed) {
    const os::MutexLock lock(mutex_);
    allows_compactions_ = allowed;
    changed_.notify_all();
  }
  // Returns the most that one of them has written.
  uint64_t run_compactions() {
    allow_compactions(true);
    engine_->env().run_background();
    allow_compactions(false);
    return largest_output_.exchange(0);
  }

  FaultyFileSystem files_;
  std::unique_ptr<Engine> engine_;

 private:
  void log_begun(const std::string& /*name*/) override {
    const os::MutexLock lock(mutex_);
    ++logs_;
    changed_.notify_all();
  }
  std::unique_ptr<leveldb::WritableFile> log_created(std::unique_ptr<leveldb::WritableFile> log) override { return log; }
  void log_removed(const std::string& /*name*/) override {
    const os::MutexLock lock(mutex_);
    --logs_;
  }
  leveldb::Status before_table() override { return leveldb::Status::OK(); }
  void table_grew() override {}
  void table_removed(const std::string& /*name*/) override {}
  bool read_for_compaction(const std::string& /*name*/, uint64_t /*offset*/, std::span<char> /*contents*/) override {
    return false;
  }
  void run_background(const std::function<uint64_t()>& work) override {
    os::MutexLock lock(mutex_);
    changed_.wait(lock, [this]() REQUIRES(mutex_) { return allows_compactions_ || logs_ > 1; });
    const bool is_flush = logs_ > 1;
    lock.unlock();
    if (const uint64_t bytes = work(); !is_flush) largest_output_ = std::max<uint64_t>(largest_output_, bytes);
  }

  std::mt19937_64 random_{1};
  std::atomic<uint64_t> largest_output_{0};
  os::Mutex mutex_;
  std::condition_variable changed_;
  bool allows_compactions_ GUARDED_BY(mutex_) = false;
  int logs_ GUARDED_BY(mutex_) = 0;
};

TEST_F(LevelDbAssumptions, AFlushComesBeforeAnyCompactionAndLevel0StopsWritersWhenItIsFull) {
  for (int flush = 0; flush < 2 + kLevel0FilesStopping; ++flush) flush_rows(1);  // The first two go to the levels 2 and 1.
  EXPECT_EQ(engine_->level0_files(), kLevel0FilesStopping);
  auto stopped = std::async(std::launch::async, [this] { flush_rows(1); });
  EXPECT_EQ(stopped.wait_for(std::chrono::milliseconds(50)), std::future_status::timeout);
  allow_compactions(true);
  stopped.get();
  EXPECT_EQ(engine_->level0_files(), 1);
}

TEST_F(LevelDbAssumptions, NoCompactionWritesMoreThanIsReservedForIt) {
  for (int round = 0; round < 12; ++round) {
    for (int flush = 0; flush < 4; ++flush) flush_rows(200);
    const uint64_t reserved = compaction_output_bytes(engine_->levels(), kTableBytes, 0) + kTableBytes;  // Sizes are rounded.
    EXPECT_LE(run_compactions(), reserved);
  }
  EXPECT_GT(engine_->levels().at(2).bytes, 50 * kTableBytes) << "The reserve is less than the whole database.";
}

TEST_F(LevelDbAssumptions, ATableThatReadsSearchInVainIsCompacted) {
  for (int flush = 0; flush < 2; ++flush) flush_rows(1);
  for (int read = 0; read < 99; ++read) ASSERT_OK(engine_->get("probe"));
  EXPECT_EQ(run_compactions(), 0U);
  ASSERT_OK(engine_->get("probe"));
  EXPECT_GT(run_compactions(), 0U);
  EXPECT_EQ(engine_->tables().value().size(), 1U);
}

}  // namespace
}  // namespace stator::storage
