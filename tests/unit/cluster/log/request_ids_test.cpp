// Goal: a remembered request is found for 60 s, memory stays within its bound, and the log is kept as far
// back as a restart needs it.
#include "cluster/log/request_ids.h"

#include <malloc.h>

#include <set>

#include "tests/unit/cluster/cluster_testing.h"

namespace stator::cluster {
namespace {

model::Stamp at(uint64_t seconds) { return {kNow + seconds * kSecond}; }

api::Answer answer(size_t bytes = 0) {
  api::ItemAnswer answer;
  if (bytes > 0)
    answer.item =
        std::make_shared<model::Item>(model::Item{{"b", model::AttributeValue::b(std::string(bytes, 'x'))}});
  return answer;
}

RequestId wide_id(uint32_t number) {
  RequestId id{};
  std::memcpy(id.data(), &number, sizeof number);
  return id;
}

TEST(RequestIds, RemembersIndexAndOutcome) {
  RequestIds ids;
  EXPECT_EQ(ids.find(request_id(1)), nullptr);
  EXPECT_EQ(ids.oldest_index(), std::nullopt);
  ids.remember(request_id(1), at(0), 10, answer(5));
  const RequestIds::Remembered* found = ids.find(request_id(1));
  ASSERT_NE(found, nullptr);
  EXPECT_EQ(found->index, 10u);
  const api::Result<api::Answer> outcome = found->outcome.get();
  EXPECT_EQ(*std::get<api::ItemAnswer>(*outcome).item, *std::get<api::ItemAnswer>(answer(5)).item);
  EXPECT_EQ(ids.oldest_index(), 10u);
}

// Most outcomes are kept in less room than they come in.
TEST(RequestIds, EveryOutcomeComesBackAsItWas) {
  const auto item = std::make_shared<model::Item>(
      model::Item{{"k", model::AttributeValue::s("key")}, {"n", model::AttributeValue::n(7)}});
  api::ItemAnswer usual;
  usual.capacity.write_units = 2.5;
  api::ItemAnswer returning = usual;
  returning.item = item;
  api::ItemAnswer detailed = returning;
  detailed.capacity.indexes.push_back({"by name", true, 1.5});
  detailed.collection = std::make_shared<const api::ItemCollection>(api::ItemCollection{*item, 100});
  for (const api::ItemAnswer& given : {api::ItemAnswer(), usual, returning, detailed}) {
    const KeptOutcome kept{api::Answer(given)};
    const api::Result<api::Answer> outcome = kept.get();
    ASSERT_TRUE(outcome.ok());
    const auto& back = std::get<api::ItemAnswer>(*outcome);
    EXPECT_EQ(back.capacity, given.capacity);
    ASSERT_EQ(back.item == nullptr, given.item == nullptr);
    if (given.item) EXPECT_EQ(*back.item, *given.item);
    EXPECT_EQ(back.collection, given.collection);
  }
  const api::Result<api::Answer> refused = KeptOutcome(api::conditional_check_failed(item)).get();
  ASSERT_FALSE(refused.ok());
  EXPECT_EQ(refused.error().code, api::ErrorCode::kConditionalCheckFailed);
  EXPECT_EQ(*refused.error().item, *item);
  const api::Result<api::Answer> table = KeptOutcome(api::Answer(api::TableAnswer{test_table(), {3, 4}})).get();
  EXPECT_EQ(std::get<api::TableAnswer>(*table).table, test_table());
}

// A node's own ids begin alike, and so do the parts of a batch: in one bucket, each would be compared with all before it.
TEST(RequestIds, IdsThatDifferInTheirSecondHalfAloneAreSpread) {
  std::set<size_t> hashes;
  for (const uint64_t step : {uint64_t{1}, uint64_t{1} << 20}) {
    for (uint64_t number = 1; number <= 1000; ++number) {
      RequestId id{1, 2, 3, 4, 5, 6, 7, 8};
      const uint64_t half = number * step;
      std::memcpy(id.data() + 8, &half, sizeof half);
      hashes.insert(RequestIdHash()(id) % 1009);
    }
  }
  EXPECT_GT(hashes.size(), 700u);
}

TEST(RequestIds, ForgetsAfterItsRetention) {
  RequestIds ids;
  ids.remember(request_id(1), at(0), 10, answer());
  ids.remember(request_id(2), at(1), 11, answer());
  ids.forget_before(at(60));
  EXPECT_NE(ids.find(request_id(1)), nullptr);
  ids.forget_before({at(60).micros + 1});
  EXPECT_EQ(ids.find(request_id(1)), nullptr);
  EXPECT_NE(ids.find(request_id(2)), nullptr);
  EXPECT_EQ(ids.oldest_index(), 11u);
  ids.forget_before(at(100));
  EXPECT_EQ(ids.size(), 0u);
  EXPECT_EQ(ids.bytes(), 0u);
  EXPECT_EQ(ids.oldest_index(), std::nullopt);
}

// All replicas apply the same entries, so all forget the same requests, whatever their clocks say.
TEST(RequestIds, AgeComesFromTheStampsOfEntries) {
  RequestIds ids;
  ids.remember(request_id(1), at(0), 10, answer());
  ids.remember(request_id(2), at(61), 11, answer());
  EXPECT_EQ(ids.find(request_id(1)), nullptr);
  // A retry that came too late was carried out again: that is the one to be remembered now.
  ids.remember(request_id(1), at(62), 12, answer());
  EXPECT_EQ(ids.find(request_id(1))->index, 12u);
}

TEST(RequestIds, TheFirstOutcomeOfAnIdCounts) {
  RequestIds ids;
  ids.remember(request_id(1), at(0), 10, answer(5));
  size_t bytes = ids.bytes();
  ids.remember(request_id(1), at(1), 11, answer(50));
  EXPECT_EQ(ids.find(request_id(1))->index, 10u);
  EXPECT_EQ(ids.size(), 1u);
  EXPECT_EQ(ids.bytes(), bytes);
}

TEST(RequestIds, TheOldestGoWhereBytesRunOut) {
  RequestIds ids(10'000);
  for (uint32_t i = 0; i < 1000; ++i) {
    ids.remember(wide_id(i), at(0), 10 + i, answer());
    EXPECT_LE(ids.bytes(), 10'000u);
  }
  EXPECT_GT(ids.size(), 10u);
  EXPECT_EQ(ids.find(wide_id(0)), nullptr);
  EXPECT_NE(ids.find(wide_id(999)), nullptr);
  EXPECT_EQ(ids.oldest_index(), 10u + 1000 - ids.size());
}

// What docs/concepts/guarantees.md tells.
TEST(RequestIds, HoldsAMinuteOf700WritesASecond) {
  RequestIds ids;
  for (uint32_t i = 0; i < 60 * 700; ++i) ids.remember(wide_id(i), at(i / 700), 10 + i, answer());
  EXPECT_NE(ids.find(wide_id(0)), nullptr);
}

#if !defined(__SANITIZE_ADDRESS__) && !defined(__SANITIZE_THREAD__)  // whose malloc counts nothing
// The regression: entries took four times what was charged for them.
TEST(RequestIds, ChargesWhatIsAllocated) {
  const auto allocated = [] {
    const auto info = mallinfo2();
    return static_cast<double>(info.uordblks + info.hblkhd);
  };
  for (const size_t returned : {0, 20, 2000}) {
    const double before = allocated();
    RequestIds ids;
    for (uint32_t i = 0; i < 50'000; ++i) ids.remember(wide_id(i), at(0), 10 + i, answer(returned));
    const double taken = allocated() - before;
    EXPECT_GT(taken, static_cast<double>(ids.bytes()) * 0.7) << returned;
    EXPECT_LT(taken, static_cast<double>(ids.bytes()) * 1.1) << returned;
    ids.forget_before(at(61));
    EXPECT_LT(allocated() - before, 100'000) << returned;
  }
}
#endif

TEST(RequestIds, ReturnedAttributesCount) {
  RequestIds ids(100'000);
  for (uint32_t i = 0; i < 20; ++i) ids.remember(wide_id(i), at(0), 10 + i, answer(30'000));
  EXPECT_LE(ids.size(), 3u);
  // One that is larger than the bound is remembered alone: its client may still retry.
  ids.remember(wide_id(20), at(0), 30, answer(400'000));
  EXPECT_EQ(ids.size(), 1u);
  EXPECT_NE(ids.find(wide_id(20)), nullptr);
}

}  // namespace
}  // namespace stator::cluster
