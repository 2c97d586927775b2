// Goal: records of transactions last for their time, and not much longer, however the wall clock jumps.
#include "cluster/transactions/record_ages.h"

#include <gtest/gtest.h>

namespace stator::cluster {
namespace {

constexpr uint64_t kAgeMinute = 60'000'000;
constexpr uint64_t kTermStart = 1'000 * kAgeMinute;  // by the wall clock

// The minute of the term in which a record from `minute` is found old, if the leader looks every minute.
template <class StampAt>
uint64_t forgotten_at(uint64_t minute, const StampAt& stamp_at) {
  RecordAges ages(10 * kAgeMinute, {0, stamp_at(0)}, kTermStart);
  uint64_t now = 1;
  while (ages.look({now * kAgeMinute, stamp_at(now)}) < stamp_at(minute)) ++now;
  return now;
}

TEST(RecordAges, ARecordLastsItsTimeWhateverTheStampsDo) {
  const auto steady = [](uint64_t minute) { return model::Stamp{kTermStart + minute * kAgeMinute}; };
  const auto set_back = [](uint64_t minute) { return model::Stamp{kTermStart + minute}; };
  const auto set_forward = [&](uint64_t minute) { return steady(minute > 3 ? minute + 60 : minute); };
  for (const uint64_t minute : {0U, 3U, 30U}) {
    EXPECT_EQ(forgotten_at(minute, steady), minute + 10);
    EXPECT_EQ(forgotten_at(minute, set_back), minute + 10);
    EXPECT_EQ(forgotten_at(minute, set_forward), minute + 10);
  }
}

TEST(RecordAges, RecordsOfEarlierTermsGoByTheWallClock) {
  RecordAges ages(10 * kAgeMinute, {0, {kTermStart}}, kTermStart);
  EXPECT_EQ(ages.look({kAgeMinute, {kTermStart + 60 * kAgeMinute}}).micros, kTermStart - 9 * kAgeMinute);
}

}  // namespace
}  // namespace stator::cluster
