// Goal: the scrub finds damage in every file that it looks at and names it, in a store that is open and written; it takes
// nothing for damage that is none; what is still in memory it writes anew. And a seal covers every byte of a table.
#include "storage/scrubber.h"

#include <atomic>

#include "storage/files/damage_mark.h"
#include "storage/files/table_seal.h"
#include "tests/unit/storage/fixtures.h"

namespace stator::storage {
namespace {

const ReplicaAddress kA = address(1, 11);

class Observer final : public StorageObserver {
 public:
  void damage_found(const Error& damage) override { add(found_, damage); }
  void damage_mended(const Error& damage) override { add(mended_, damage); }
  void scrubbed(uint64_t bytes) override {
    bytes_ += bytes;
    bytes_.notify_all();
  }
  void scrub_done() override { ++passes_; }

  std::vector<std::string> found() const { return copy(found_); }
  std::vector<std::string> mended() const { return copy(mended_); }
  uint64_t bytes() const { return bytes_; }
  void wait_for_more_than(uint64_t bytes) const { bytes_.wait(bytes); }
  uint64_t passes() const { return passes_; }

 private:
  void add(std::vector<std::string>& to, const Error& damage) {
    std::lock_guard lock(mutex_);
    to.push_back(damage.path);
  }
  std::vector<std::string> copy(const std::vector<std::string>& from) const {
    std::lock_guard lock(mutex_);
    return from;
  }
  mutable std::mutex mutex_;
  std::vector<std::string> found_, mended_;  // by mutex_: paths
  std::atomic<uint64_t> bytes_{0}, passes_{0};
};

class ScrubberTest : public testing::TestWithParam<uint32_t> {
 protected:
  void SetUp() override {
    StoreOptions options;
    options.new_format = GetParam();
    options.items.write_buffer_bytes = options.log.write_buffer_bytes = 64 * 1024;
    auto store = Store::open(files_, kFolder, options, observer_);
    ASSERT_OK(store);
    store_ = std::move(*store);
    ASSERT_OK(store_->log().write(std::vector<LogUpdate>{birth(kA)}));
    space_ = *store_->items().allocate_space();
    write(1, 200);
  }
  void write(Index from, Index to) {
    for (Index index = from; index <= to; ++index) {
      LogUpdate update = append(kA, {entry(index, 1, std::string(1000, 'e'))});
      ASSERT_OK(store_->log().write(std::vector<LogUpdate>{update}));
      ApplyBatch batch{state_of(kA, space_, index), {{RowKind::kItem, std::to_string(index), std::string(1000, 'i')}}, {}, {}};
      ASSERT_OK(store_->items().apply(std::vector<ApplyBatch>{batch}));
      ASSERT_OK(store_->items().write_back());
    }
  }
  void settle() {
    run_log_background(*store_);
    store_->items().engine().run_background();
  }
  void wait_for_pass(uint64_t passes) const {
    while (observer_.passes() < passes) {
      std::this_thread::sleep_for(std::chrono::milliseconds(1));
    }
  }
  std::string file(std::string_view folder, std::string_view name) {
    std::string found;
    for (const std::string& path : files_.files()) {
      if (path.find(folder) != std::string::npos && path.find(name) != std::string::npos) found = path;
    }
    return found;
  }
  void flip(const std::string& path, size_t at) {
    std::string bytes = files_.contents(path);
    bytes[at] = static_cast<char>(bytes[at] ^ 8);
    files_.overwrite(path, bytes);
  }

  FaultyFileSystem files_;
  Observer observer_;
  std::unique_ptr<Store> store_;
  SpaceId space_;
};

TEST_P(ScrubberTest, FindsNothingWhereAllIsWell) {
  Scrubber scrubber(*store_, 0, observer_);
  EXPECT_EQ(0U, scrubber.pass());
  write(201, 400);
  EXPECT_EQ(0U, scrubber.pass()) << "while compactions may run";
  EXPECT_GT(observer_.bytes(), 400'000U);
}

// It went on to look into each of the remaining files, which took half a minute with 500 of them.
TEST_P(ScrubberTest, LooksAtNothingMoreOnceItIsStopped) {
  settle();
  Scrubber scrubber(*store_, 1, observer_);
  while (observer_.bytes() == 0) {
    std::this_thread::sleep_for(std::chrono::milliseconds(1));
  }
  const uint64_t before = observer_.bytes();
  scrubber.stop();
  EXPECT_EQ(before, observer_.bytes());
}

TEST_P(ScrubberTest, NamesTheDamagedTableWhicheverByteItIs) {
  settle();
  Scrubber scrubber(*store_, 0, observer_);
  for (const char* database : {"/items/", "/log/"}) {
    if (database == std::string("/log/") && GetParam() >= kDataFormatStriped) continue;  // it has no tables
    const std::string table = file(database, ".ldb");
    const size_t size = files_.contents(table).size();
    for (size_t at = 0; at < size; at += at + 100 < size ? size / 50 : 1) {  // every byte of filters, footer and seal
      flip(table, at);
      EXPECT_EQ(1U, scrubber.pass()) << at;
      EXPECT_EQ(table, observer_.found().back()) << at;
      flip(table, at);
    }
  }
  EXPECT_EQ(0U, scrubber.pass());
}

TEST_P(ScrubberTest, ATableOfBeforeThereWereSealsIsReadByLevelDb) {
  settle();
  Scrubber scrubber(*store_, 0, observer_);
  const std::string table = file("/items/", ".ldb");
  const std::string sealed = files_.contents(table);
  files_.overwrite(table, sealed.substr(0, sealed.size() - kSealBytes));
  EXPECT_EQ(0U, scrubber.pass());
  flip(table, 500);
  EXPECT_EQ(1U, scrubber.pass());
  EXPECT_EQ(std::vector<std::string>{table}, observer_.found());
}

TEST_P(ScrubberTest, WhatALogHeldIsWrittenAnew) {
  settle();
  write(201, 210);
  Scrubber scrubber(*store_, 0, observer_);
  const std::string log = file("/log/", ".log");
  flip(log, 100);
  EXPECT_EQ(1U, scrubber.pass());
  EXPECT_EQ(std::vector<std::string>{log}, observer_.mended());
  settle();
  EXPECT_EQ(0U, scrubber.pass());
  store_.reset();
  files_.crash(CrashKind::kDropAll);
  auto store = Store::open(files_, kFolder);
  ASSERT_OK(store);
  EXPECT_EQ(210U, (*store)->log().state(kA)->last);
}

TEST_P(ScrubberTest, AFileThatNeverTookAnothersPlaceIsNoDamage) {
  settle();
  const std::string manifest = file("/items/", "MANIFEST-");
  const std::string torn = files_.contents(manifest).substr(0, files_.contents(manifest).size() - 9);
  ASSERT_TRUE(leveldb::WriteStringToFile(&files_, torn, manifest + ".dbtmp").ok());
  Scrubber scrubber(*store_, 0, observer_);
  EXPECT_EQ(0U, scrubber.pass());
  EXPECT_EQ("", find_damaged_file(files_, store_->items().engine().stripe(0).path()));
}

TEST_P(ScrubberTest, TheThreadFindsItByItself) {
  settle();
  const std::string table = file("/items/", ".ldb");
  flip(table, 1000);
  Scrubber scrubber(*store_, 1 << 30, observer_);
  wait_for_pass(1);
  EXPECT_EQ(std::vector<std::string>{table}, observer_.found());
  scrubber.hurry();
  wait_for_pass(2);
  EXPECT_EQ(2U, observer_.found().size());
}

// Each scrubber reads one piece and then waits, so only the saved positions lead through the store.
TEST_P(ScrubberTest, GoesOnWhereItStopped) {
  settle();
  const std::string position = kFolder + "/stores/SCRUB";
  const auto stop_at_first_piece = [&] {
    const uint64_t before = observer_.bytes();
    Scrubber scrubber(*store_, 1, observer_);
    observer_.wait_for_more_than(before);
    scrubber.stop();
    return files_.contents(position);
  };
  const std::string first = stop_at_first_piece();
  const std::string in_items = GetParam() == kDataFormat ? "2 " : "1 ";
  files_.overwrite(position, in_items + "999999 0 0\n");
  const std::string later = stop_at_first_piece();
  EXPECT_TRUE(later.starts_with(in_items) && later != first) << later;
  EXPECT_EQ(later, stop_at_first_piece());
  files_.overwrite(position, "damaged");
  EXPECT_EQ(first, stop_at_first_piece());
}

TEST_P(ScrubberTest, AWholePassFollowsTheRestOfOne) {
  settle();
  const std::string position = kFolder + "/stores/SCRUB";
  const std::string table = file("/items/", ".ldb");
  flip(table, 1000);
  ASSERT_TRUE(leveldb::WriteStringToFile(&files_, "9 0 0 0\n", position).ok());
  Scrubber scrubber(*store_, 1 << 30, observer_);
  wait_for_pass(1);
  EXPECT_EQ(std::vector<std::string>{table}, observer_.found());
  EXPECT_FALSE(files_.FileExists(position));
}

TEST_P(ScrubberTest, StopsWhileItWaitsOrIsPaused) {
  Scrubber slow(*store_, 1, observer_);  // a byte a second
  slow.stop();
  Scrubber paused(*store_, 1 << 30, observer_);
  paused.pause(true);
  paused.stop();
}

TEST_P(ScrubberTest, TheMarkOfADamagedStoreGoesWithIt) {
  EXPECT_FALSE(damage_mark(files_, kFolder).has_value());
  ASSERT_OK(mark_damaged(files_, kFolder, "a reason"));
  EXPECT_EQ("a reason", damage_mark(files_, kFolder));
  store_.reset();
  ASSERT_OK(Store::open(files_, kFolder));
  EXPECT_EQ("a reason", damage_mark(files_, kFolder));
  ASSERT_OK(wipe_data_folder(files_, kFolder));
  EXPECT_FALSE(damage_mark(files_, kFolder).has_value());
}

INSTANTIATE_TEST_SUITE_P(Formats, ScrubberTest, testing::Values(kDataFormat, kDataFormatStriped),
                         testing::PrintToStringParamName());

}  // namespace
}  // namespace stator::storage
