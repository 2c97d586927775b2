// Goal: a thread that asks for a short time slice keeps the nice value and the policy that the operator has chosen.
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
    shorten_time_slice();
    EXPECT_EQ(nice(), 19);
    std::thread([&] { EXPECT_EQ(nice(), 19); }).join();
  }).join();
}

TEST(TimeSlice, KeepsThePolicy) {
  std::thread([] {
    const sched_param none{};
    if (sched_setscheduler(0, SCHED_BATCH, &none) != 0) return;  // some sandboxes have only one policy
    shorten_time_slice();
    EXPECT_EQ(sched_getscheduler(0), SCHED_BATCH);
  }).join();
}

}  // namespace
}  // namespace stator::os
