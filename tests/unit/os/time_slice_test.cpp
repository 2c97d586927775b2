// Goal: a thread has a short time slice unless it is busy, and keeps the nice value and the policy that the operator has chosen.
#include "os/time_slice.h"

#include <gtest/gtest.h>
#include <sched.h>
#include <sys/resource.h>
#include <unistd.h>

#include <thread>

namespace stator::os {
namespace {

TEST(TimeSlice, KeepsTheNiceValueAlsoForNewThreads) {
  std::thread([] {
    const auto nice = [] { return getpriority(PRIO_PROCESS, static_cast<id_t>(gettid())); };
    ASSERT_EQ(setpriority(PRIO_PROCESS, static_cast<id_t>(gettid()), 19), 0);
    TimeSlice(1).adjust(TimeSlice::Clock::now());
    EXPECT_EQ(nice(), 19);
    std::thread([&] { EXPECT_EQ(nice(), 19); }).join();
  }).join();
}

TEST(TimeSlice, IsShortUnlessTheThreadIsBusy) {
  std::thread([] {
    TimeSlice slice(1000);
    auto now = TimeSlice::Clock::now();
    const auto is_short_after = [&](uint64_t events, int millis) {
      slice.count(events);
      slice.adjust(now += std::chrono::milliseconds(millis));
      return slice.is_short();
    };
    EXPECT_TRUE(is_short_after(0, 0));
    EXPECT_TRUE(is_short_after(100, 1)) << "one burst decides nothing";
    EXPECT_TRUE(is_short_after(800, 1000));
    EXPECT_FALSE(is_short_after(1100, 1000));
    EXPECT_TRUE(is_short_after(1100, 5000));
  }).join();
}

TEST(TimeSlice, KeepsThePolicy) {
  std::thread([] {
    const sched_param none{};
    if (sched_setscheduler(0, SCHED_BATCH, &none) != 0) return;  // some sandboxes have only one policy
    TimeSlice(1).adjust(TimeSlice::Clock::now());
    EXPECT_EQ(sched_getscheduler(0), SCHED_BATCH);
  }).join();
}

}  // namespace
}  // namespace stator::os
