// Goal: a pool counts as busy by the CPU time of all its threads, and not by other threads or by time that other processes took.
#include "server/settings/pool_times.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>

namespace stator::server {
namespace {

TEST(PoolTimes, FollowTheAverageThreadOfTheBusiestPool) {
  const auto folder = std::filesystem::path(testing::TempDir()) / ("pool-times-" + std::to_string(getpid()));
  const auto set_millis = [&folder](const std::string& name, int64_t millis) {
    std::filesystem::create_directories(folder / name);
    std::ofstream(folder / name / "comm") << name << '\n';
    std::ofstream(folder / name / "schedstat") << millis * 1'000'000 << ' ' << millis * 9'000'000 << " 1\n";
  };
  PoolTimes pools(folder.string());
  for (const char* name : {"http-0", "http-1", "link", "compaction"}) set_millis(name, 1000);
  EXPECT_EQ(pools.busiest_seconds(4), 0);
  for (const char* name : {"http-0", "compaction"}) set_millis(name, 2000);
  set_millis("link", 1250);
  EXPECT_EQ(pools.busiest_seconds(7), 0.5);
  set_millis("link", 2250);
  EXPECT_EQ(pools.busiest_seconds(8), 1.5);
  set_millis("link", 2350);
  EXPECT_EQ(pools.busiest_seconds(8.1), 1.5);
  std::filesystem::remove_all(folder);
  EXPECT_EQ(pools.busiest_seconds(9), 1.5);
}

}  // namespace
}  // namespace stator::server
