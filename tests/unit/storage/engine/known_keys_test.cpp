// Goal: a key that the stripe has, or may have lost, is never ruled out, and nearly all others are.
#include "storage/engine/known_keys.h"

#include <thread>

#include "storage/engine/internals/counting_comparator.h"
#include "tests/unit/storage/fixtures.h"

namespace stator::storage {
namespace {

TEST(KeyFilter, GrowsUpToItsLimitAndForgetsNothing) {
  constexpr size_t kBytesMax = 300'000;
  KeyFilter filter(kBytesMax);
  const auto hash = [](int number) { return KeyFilter::hash_of(std::to_string(number)); };
  EXPECT_EQ(0U, filter.bytes());
  for (int i = 0; i < 140'000; ++i) filter.add(hash(i));
  EXPECT_FALSE(filter.is_overfull());
  int passed = 0;
  for (int i = 1; i <= 10'000; ++i) passed += filter.may_contain(hash(-i)) ? 1 : 0;
  EXPECT_LT(passed, 200);
  for (int i = 140'000; i < 300'000; ++i) filter.add(hash(i));
  EXPECT_TRUE(filter.is_overfull());
  EXPECT_EQ(kBytesMax, filter.bytes());
  for (int i = 0; i < 300'000; ++i) ASSERT_TRUE(filter.may_contain(hash(i)));
}

class KnownKeysTest : public testing::Test {
 protected:
  static constexpr int kStored = 2000;  // several steps of the builder

  void SetUp() override {
    folder_ = std::move(*DataFolder::open(files_, "/data"));
    ASSERT_OK(folder_->prepare_for_format(kDataFormatStriped));
    lost_ = std::move(*LostRows::open(*folder_, LostRows::Mode::kCompactions, no_observer()));
    engine_ = std::move(*Engine::open(files_, folder_->items_path(), {.compress = false, .lost_rows = lost_.get()}));
    keys_ = std::make_unique<KnownKeys>(*engine_, 16 * 1024);
    for (int i = 0; i < kStored; ++i) write(i, std::string(1000, 'v'));
    ASSERT_OK(engine_->flush());
  }

  static std::string key(int number) { return row_key(SpaceId(1), RowKind::kItem, std::to_string(number)); }
  void write(int number, const std::optional<std::string>& value = "v") {
    leveldb::WriteBatch batch;
    value ? batch.Put(key(number), *value) : batch.Delete(key(number));
    keys_->before_write(batch);
    ASSERT_OK(engine_->write(batch, false));
  }
  void start_build() {
    for (uint64_t i = 0; i < KnownKeys::kMissesMin; ++i) keys_->count_miss(key(-1));
    write(0);
  }
  void await_build() const {
    while (keys_->is_building()) std::this_thread::yield();
  }
  [[nodiscard]] int ruled_out(int from, int to) const {
    int count = 0;
    for (int i = from; i < to; ++i) count += keys_->rules_out(key(i)) ? 1 : 0;
    return count;
  }

  FaultyFileSystem files_;
  std::unique_ptr<DataFolder> folder_;
  std::unique_ptr<LostRows> lost_;
  std::unique_ptr<Engine> engine_;
  std::unique_ptr<KnownKeys> keys_;
};

TEST_F(KnownKeysTest, KnowsTheKeysFromBeforeDuringAndAfterItsBuild) {
  EXPECT_EQ(0, ruled_out(-1000, 0));
  start_build();
  EXPECT_EQ(0, ruled_out(0, kStored));
  for (int i = 10'000; i < 11'000; ++i) write(i);  // these sort among the first keys
  await_build();
  for (int i = 11'000; i < 12'000; ++i) write(i);
  EXPECT_EQ(0, ruled_out(0, kStored) + ruled_out(10'000, 12'000));
  EXPECT_GT(ruled_out(-1000, 0), 980);
  EXPECT_FALSE(keys_->rules_out(row_key(SpaceId(1), RowKind::kDirty, "another kind")));
  EXPECT_TRUE(keys_->rules_out(row_key(SpaceId(1), RowKind::kTransaction, "a new transaction")));
}

TEST_F(KnownKeysTest, IsBuiltAgainWhenItIsFullOfDeletedKeys) {
  start_build();
  await_build();
  for (int i = 10'000; i < 20'000; ++i) {
    write(i);
    write(i, std::nullopt);
  }
  EXPECT_EQ(0, ruled_out(10'000, 20'000));
  start_build();
  await_build();
  EXPECT_GT(ruled_out(10'000, 20'000), 9800);
  EXPECT_EQ(0, ruled_out(0, kStored));
}

TEST_F(KnownKeysTest, GivesUpOnFarMoreKeysThanItCanHold) {
  keys_ = std::make_unique<KnownKeys>(*engine_, 4096);
  for (int i = 10'000; i < 22'000; ++i) write(i);
  start_build();
  await_build();
  EXPECT_EQ(0, ruled_out(-1000, 0));
}

TEST_F(KnownKeysTest, RulesOutNothingIfItMeetsDamage) {
  for (const std::string& name : files_.files()) {
    if (name.ends_with(".ldb")) files_.overwrite(name, files_.contents(name).replace(700'000, 7, "garbage"));
  }
  start_build();
  await_build();
  EXPECT_EQ(0, ruled_out(-1000, kStored));
}

TEST_F(KnownKeysTest, DoesNotRuleOutLostRows) {
  start_build();
  await_build();
  ASSERT_TRUE(keys_->rules_out(key(-5)));
  ASSERT_TRUE(lost_->accept({{engine_->path() + "/000001.ldb", key(-4), key(-6)}}));
  EXPECT_FALSE(keys_->rules_out(key(-5)));
}

TEST_F(KnownKeysTest, SparesAStripeItsSearchesButNotThoseOfASnapshot) {
  ASSERT_TRUE(files_.CreateDir("/stripes").ok());
  const auto stripes = std::move(*StripedEngine::open(files_, "/stripes", {}, {.count = 1}));
  const auto change = [&](int number, bool exists) {
    StripedBatch batch(1);
    exists ? batch.put(key(number), "v") : batch.remove(key(number));
    ASSERT_OK(stripes->write(batch));
  };
  const auto searches = [&](int number) {
    const uint64_t before = comparisons_of_this_thread().all;
    EXPECT_EQ(std::nullopt, *stripes->get(key(number)));
    return comparisons_of_this_thread().all != before;
  };
  change(1, true);
  const StripedEngine::Snapshots earlier = stripes->take_snapshots();
  change(1, false);
  for (uint64_t i = 0; i < KnownKeys::kMissesMin; ++i) ASSERT_TRUE(searches(1));
  change(2, true);
  while (searches(1)) std::this_thread::yield();
  change(3, true);
  EXPECT_EQ("v", *stripes->get(key(1), &earlier));
  EXPECT_EQ("v", *stripes->get(key(2)));
  EXPECT_EQ("v", *stripes->get(key(3)));
  stripes->release_snapshots(earlier);
}

}  // namespace
}  // namespace stator::storage
