// Goal: the applier applies in order, tells each partition once a write, syncs so that logs can be cut,
// deletes dropped spaces when idle and beside other work, and ends for everyone after a failure. And the reader pool runs what it
// accepted.
#include "storage/items/applier.h"

#include <functional>
#include <future>
#include <thread>

#include "storage/engine/reader_pool.h"
#include "tests/unit/storage/fixtures.h"

namespace stator::storage {
namespace {

// Each operation on a write-ahead log asks first: it may wait, or fail.
class AskingFiles final : public FaultyFileSystem {
 public:
  std::function<leveldb::Status(std::string_view operation)> ask = [](std::string_view) { return leveldb::Status::OK(); };
  leveldb::Status NewWritableFile(const std::string& name, leveldb::WritableFile** file) override {
    const leveldb::Status made = FaultyFileSystem::NewWritableFile(name, file);
    if (made.ok() && name.ends_with(".log")) *file = new File(*file, ask);
    return made;
  }

 private:
  class File final : public leveldb::WritableFile {
   public:
    File(leveldb::WritableFile* file, const std::function<leveldb::Status(std::string_view)>& ask) : file_(file), ask_(ask) {}
    leveldb::Status Append(const leveldb::Slice& data) override {
      const leveldb::Status answer = ask_("append");
      return answer.ok() ? file_->Append(data) : answer;
    }
    leveldb::Status Sync() override {
      const leveldb::Status answer = ask_("sync");
      return answer.ok() ? file_->Sync() : answer;
    }
    leveldb::Status Close() override { return file_->Close(); }
    leveldb::Status Flush() override { return file_->Flush(); }

   private:
    const std::unique_ptr<leveldb::WritableFile> file_;
    const std::function<leveldb::Status(std::string_view)>& ask_;
  };
};

class ApplierTest : public testing::Test {
 protected:
  void SetUp() override {
    ASSERT_TRUE(files_.CreateDir("/items").ok());
    auto engine = StripedEngine::open(files_, "/items", items_engine_options(), {});
    ASSERT_OK(engine);
    auto items = ItemStore::open(std::move(*engine));
    ASSERT_OK(items);
    items_ = std::move(*items);
    space_ = *items_->allocate_space();
  }
  ApplyBatch batch(Index index, size_t bytes = 10) const {
    return {state_of(a_, space_, index),
            {{RowKind::kItem, "key" + std::to_string(index), std::string(bytes, 'v')}},
            {},
            {}};
  }
  void submit(Applier& applier, ApplyBatch batch, Applied applied = {}) {
    ASSERT_TRUE(applier.try_apply(batch, applied));
  }
  // 100 rows that nobody has any more: the partition begins anew.
  void drop_rows() {
    for (Index index = 1; index <= 100; ++index) ASSERT_OK(items_->apply(std::vector<ApplyBatch>{batch(index)}));
    ASSERT_OK(items_->remove_partition(a_.partition));
    space_ = *items_->allocate_space();
  }
  AskingFiles files_;
  std::unique_ptr<ItemStore> items_;
  SpaceId space_;
  const ReplicaAddress a_ = address(1, 11);
};

TEST_F(ApplierTest, AppliesInOrderAndTellsCumulatively) {
  std::vector<Index> told;
  {
    Applier applier(*items_);
    for (Index index = 1; index <= 300; ++index) {
      submit(applier, batch(index), [&told, index](const Result<void>& r) { told.push_back(r ? index : 0); });
    }
  }
  EXPECT_TRUE(std::is_sorted(told.begin(), told.end()));
  ASSERT_FALSE(told.empty());
  EXPECT_EQ(300U, told.back());
  EXPECT_EQ(300U, items_->partition_state(a_.partition)->applied.index);
  EXPECT_TRUE(items_->get(space_, RowKind::kItem, "key300")->has_value());
}

TEST_F(ApplierTest, ASyncOnDemandCoversWhatWasAcceptedBefore) {
  Applier applier(*items_);
  for (Index index = 1; index <= 50; ++index) submit(applier, batch(index));
  std::promise<Index> synced;
  applier.request_sync(
      [&](const Result<std::vector<SyncedIndex>>& r) { synced.set_value(r ? r->at(0).index : 0); });
  EXPECT_GE(synced.get_future().get(), 50U);
}

TEST_F(ApplierTest, SyncsByItselfAfterSoManyBytes) {
  std::atomic<Index> reported{0};
  std::promise<void> enough;
  Applier applier(*items_, {.sync_every_bytes = 100'000}, [&](const Result<std::vector<SyncedIndex>>& r) {
    if (r && !r->empty() && reported.exchange(r->at(0).index) == 0) enough.set_value();
  });
  for (Index index = 1; index <= 50; ++index) submit(applier, batch(index, 5000));
  enough.get_future().wait();
  EXPECT_GE(reported.load(), 10U);
  applier.stop();
  EXPECT_EQ(50U, reported.load()) << "a stop syncs the rest";
}

// Replicas forget by it what was too young before (docs/internals/bounds.md), though nothing is written any more.
TEST_F(ApplierTest, SyncsOnceMoreSomeTimeAfterTheLastWrite) {
  using Clock = std::chrono::steady_clock;
  constexpr auto kEvery = std::chrono::milliseconds(20);
  std::atomic<Clock::time_point> applied{Clock::time_point::max()};
  std::atomic<bool> told{false};
  std::promise<void> late;
  Applier applier(*items_, {.sync_every = kEvery}, [&](const Result<std::vector<SyncedIndex>>&) {
    if (Clock::now() - kEvery >= applied.load() && !told.exchange(true)) late.set_value();
  });
  submit(applier, batch(1), [&](const Result<void>&) { applied = Clock::now(); });
  EXPECT_EQ(std::future_status::ready, late.get_future().wait_for(std::chrono::seconds(30)));
}

TEST_F(ApplierTest, DeletesDroppedSpacesWhenIdle) {
  for (Index index = 1; index <= 100; ++index)
    ASSERT_OK(items_->apply(std::vector<ApplyBatch>{batch(index)}));
  ASSERT_OK(items_->remove_partition(a_.partition));
  Applier applier(*items_, {.delete_rows = 30, .delete_pause = std::chrono::milliseconds(1)});
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(30);
  while (items_->has_dropped_rows() && std::chrono::steady_clock::now() < deadline)
    std::this_thread::yield();
  EXPECT_FALSE(items_->has_dropped_rows());
  EXPECT_FALSE(items_->scan(space_, RowKind::kItem, {}).valid());
}

TEST_F(ApplierTest, DeletesDroppedSpacesWhereItIsNeverIdle) {
  drop_rows();
  Applier applier(*items_, {.delete_rows = 60, .delete_pause = std::chrono::milliseconds(20)});
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(30);
  for (Index index = 1; items_->has_dropped_rows() && std::chrono::steady_clock::now() < deadline; ++index) {
    std::promise<void> applied;
    submit(applier, batch(index), [&applied](const Result<void>&) { applied.set_value(); });
    applied.get_future().wait();
  }
  EXPECT_FALSE(items_->has_dropped_rows());
}

TEST_F(ApplierTest, ASmallBatchDoesNotWaitForDroppedSpaces) {
  drop_rows();
  Applier applier(*items_, {.delete_pause = std::chrono::minutes(10)});
  ApplyBatch small = batch(1);
  Result<void> outcome;
  EXPECT_TRUE(applier.try_apply_now(small, outcome));
  EXPECT_TRUE(outcome.ok()) << why(outcome);
  EXPECT_TRUE(items_->has_dropped_rows());
}

TEST_F(ApplierTest, AFailureReachesEveryone) {
  Applier applier(*items_);
  files_.plan({.fail_append_at = 1});
  const auto outcome = [&](Index index) {
    std::promise<std::string> told;
    submit(applier, batch(index), [&told](const Result<void>& r) { told.set_value(why(r)); });
    return told.get_future().get();
  };
  EXPECT_EQ("ok", outcome(1)) << "it is in memory, and in the log";
  std::promise<std::string> sync;
  applier.request_sync([&](const Result<std::vector<SyncedIndex>>& r) { sync.set_value(why(r)); });
  const std::string first = sync.get_future().get();
  EXPECT_NE("ok", first);
  while (!applier.failure()) std::this_thread::yield();  // set just after the callback
  EXPECT_EQ(first, outcome(2));
  std::string second;
  applier.request_sync([&](const Result<std::vector<SyncedIndex>>& r) { second = why(r); });
  EXPECT_EQ(first, second);
}

// A sync may take long: whoever reads at that time must not wait for it, or this test never ends.
TEST_F(ApplierTest, ReadersDoNotWaitForASync) {
  std::promise<void> entered, go;
  std::atomic<bool> met{false};  // each stripe syncs
  files_.ask = [&](std::string_view operation) {
    if (operation == "sync" && !met.exchange(true)) {
      entered.set_value();
      go.get_future().wait();
    }
    return leveldb::Status::OK();
  };
  ASSERT_OK(items_->apply(std::vector<ApplyBatch>{batch(1)}));
  std::thread syncs([&] { EXPECT_TRUE(items_->sync().ok()); });
  entered.get_future().wait();
  const Snapshot now = items_->snapshot();
  EXPECT_TRUE(items_->scan(space_, RowKind::kItem, {}, {}, &now).valid());
  EXPECT_TRUE(items_->scan(space_, RowKind::kItem, {}).valid());
  go.set_value();
  syncs.join();
  files_.ask = [](std::string_view) { return leveldb::Status::OK(); };
}

// The caller may be an HTTP thread or the link's.
TEST_F(ApplierTest, NoCallerAppliesBehindAWriterThatWaitsForTheDisk) {
  Applier applier(*items_);
  std::promise<void> entered, go;
  std::atomic<bool> met{false};
  files_.ask = [&](std::string_view operation) {
    if (operation == "append" && !met.exchange(true)) {
      entered.set_value();
      go.get_future().wait();
    }
    return leveldb::Status::OK();
  };
  std::thread writer([&] { EXPECT_TRUE(items_->allocate_space().ok()); });
  entered.get_future().wait();
  ApplyBatch small = batch(1);
  Result<void> outcome;
  EXPECT_FALSE(applier.try_apply_now(small, outcome));
  go.set_value();
  writer.join();
  applier.stop();
  files_.ask = [](std::string_view) { return leveldb::Status::OK(); };
}

TEST_F(ApplierTest, DuringASyncSmallBatchesPassOnlyThoseOfOtherTables) {
  const std::array spaces{*items_->allocate_space(), *items_->allocate_space()};
  std::promise<void> entered, go;
  std::atomic<bool> met{false};
  files_.ask = [&](std::string_view operation) {
    if (operation == "sync" && !met.exchange(true)) {
      entered.set_value();
      go.get_future().wait();
    }
    return leveldb::Status::OK();
  };
  Applier applier(*items_, {.sync_every_bytes = 1000});
  submit(applier, batch(1, 2000));
  entered.get_future().wait();
  std::atomic<bool> syncing{true};
  const Applied waits = [&](const Result<void>&) { EXPECT_FALSE(syncing); };
  submit(applier, batch(2, 100'000), waits);
  submit(applier, {state_of(a_, spaces[0], 3), {}, {}, {}}, waits);            // the same partition after a snapshot
  submit(applier, {state_of(address(3, 13), spaces[0], 3), {}, {}, {}}, waits);  // the other half of its split
  std::promise<void> passed, synced;
  applier.request_sync([&](const auto&) {
    EXPECT_EQ(3U, items_->partition_state(a_.partition)->applied.index);
    synced.set_value();
  });
  submit(applier, {state_of(address(2, 12), spaces[1], 1), {}, {}, {}}, [&](const Result<void>&) { passed.set_value(); });
  EXPECT_EQ(std::future_status::ready, passed.get_future().wait_for(std::chrono::seconds(60)));
  syncing = false;
  go.set_value();
  synced.get_future().wait();
  applier.stop();
  files_.ask = [](std::string_view) { return leveldb::Status::OK(); };
}

TEST_F(ApplierTest, WhoWaitsForRoomHearsOfAFailure) {
  std::promise<void> entered, go;
  std::atomic<bool> met{false};
  files_.ask = [&](std::string_view operation) {
    if (operation != "append" || met.exchange(true)) return leveldb::Status::OK();
    entered.set_value();
    go.get_future().wait();
    return leveldb::Status::IOError("the disk is gone");
  };
  std::promise<void> told;
  std::atomic<bool> is_told{false};
  Applier applier(*items_, {.queue_bytes_max = 50'000}, [&](const Result<std::vector<SyncedIndex>>& synced) {
    if (!synced && !is_told.exchange(true)) told.set_value();
  });
  submit(applier, batch(1, 300'000));  // enough to be written back
  entered.get_future().wait();
  submit(applier, batch(2, 100'000));  // too large to be applied meanwhile
  ApplyBatch next = batch(3, 5000);
  Applied none;
  EXPECT_FALSE(applier.try_apply(next, none));
  std::promise<void> heard;
  applier.when_room([&] { heard.set_value(); });
  go.set_value();
  heard.get_future().wait();
  told.get_future().wait();
  EXPECT_TRUE(applier.failure());
}

TEST_F(ApplierTest, RefusesWhenFullAndSaysWhenThereIsRoom) {
  Applier applier(*items_, {.queue_bytes_max = 50'000});
  std::promise<void> entered, go;
  submit(applier, batch(1), [&](const Result<void>&) {
    entered.set_value();
    go.get_future().wait();
  });
  entered.get_future().wait();
  Index next = 2;
  ApplyBatch refused;
  Applied none;
  while (true) {
    refused = batch(next, 5000);
    if (!applier.try_apply(refused, none)) break;
    ++next;
  }
  EXPECT_EQ(1U, refused.rows.size()) << "a refused batch is untouched";
  std::promise<bool> room;
  applier.when_room([&] { room.set_value(applier.try_apply(refused, none)); });
  go.set_value();
  EXPECT_TRUE(room.get_future().get());
  applier.stop();
  EXPECT_EQ(next, items_->partition_state(a_.partition)->applied.index);
}

TEST(Throttle, GrowsBeforeLevelDbWouldStop) {
  EXPECT_EQ(0, throttle_delay(0, 1 << 20).count());
  EXPECT_EQ(0, throttle_delay(8, 1 << 20).count());
  EXPECT_EQ(32'768, throttle_delay(9, 1 << 20).count());  // 1 MiB at 32 MB/s
  for (int files = 9; files < 11; ++files) {
    EXPECT_EQ(4 * throttle_delay(files, 1 << 20).count(), throttle_delay(files + 1, 1 << 20).count());
  }
  EXPECT_EQ(throttle_delay(11, 1 << 20), throttle_delay(40, 1 << 20));
}

TEST(ReaderPool, RunsWhatItAcceptedAndRefusesWhatIsTooMuch) {
  std::atomic<int> ran{0};
  {
    ReaderPool pool(1, 3);
    std::promise<void> entered, go;
    ASSERT_TRUE(pool.try_submit([&] {
      entered.set_value();
      go.get_future().wait();
      ++ran;
    }));
    entered.get_future().wait();
    for (int i = 0; i < 3; ++i) ASSERT_TRUE(pool.try_submit([&] { ++ran; }));
    EXPECT_FALSE(pool.try_submit([&] { ++ran; }));
    EXPECT_EQ(3U, pool.waiting());
    go.set_value();
    pool.stop();
    EXPECT_FALSE(pool.try_submit([&] { ++ran; }));
  }
  EXPECT_EQ(4, ran.load());
}

TEST(ReaderPool, ThreadsWorkSideBySide) {
  ReaderPool pool(2);
  std::promise<void> first, second;
  auto first_done = first.get_future(), second_done = second.get_future();
  std::promise<void> met;
  ASSERT_TRUE(pool.try_submit([&] {
    first.set_value();
    second_done.wait();  // ends only if the other one runs at the same time
    met.set_value();
  }));
  ASSERT_TRUE(pool.try_submit([&] {
    first_done.wait();
    second.set_value();
  }));
  met.get_future().wait();
}

}  // namespace
}  // namespace stator::storage
