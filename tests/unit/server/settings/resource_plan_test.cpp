// The sizing rules, sizes as people type them, and the limits of control groups.
#include "server/settings/resource_plan.h"

#include <gmock/gmock.h>

#include <map>

#include "server/settings/machine_resources.h"

namespace stator::server {
namespace {

constexpr uint64_t mebibytes(uint64_t count) { return count << 20U; }

ResourcePlan plan_of_machine(unsigned cores, uint64_t mib, uint64_t descriptors = 1'000'000) {
  return plan_resources({.resources = {cores, mebibytes(mib)}, .descriptors = descriptors});
}

TEST(ResourcePlan, FewCoresHaveOneThreadOfEachKindAndDoNotSplit) {
  for (const unsigned cores : {1U, 2U}) {
    const ResourcePlan plan = plan_of_machine(cores, 1024);
    EXPECT_THAT((std::vector{plan.http_threads, plan.actor_threads, plan.item_writers, plan.table_partitions}),
                testing::Each(1U));
  }
}

TEST(ResourcePlan, ThreadsFollowTheCoresUpToALimit) {
  const auto threads = [](unsigned cores, uint64_t memory = 1024) {
    const ResourcePlan plan = plan_of_machine(cores, memory);
    return std::vector{plan.http_threads, plan.actor_threads, plan.reader_threads, plan.item_writers};
  };
  EXPECT_THAT(threads(3), testing::ElementsAre(2, 2, 2, 1));
  EXPECT_THAT(threads(8), testing::ElementsAre(4, 4, 4, 4));
  EXPECT_THAT(threads(32), testing::ElementsAre(16, 16, 28, 8));
  EXPECT_THAT(threads(kServerCoresMax, 65'536), testing::ElementsAre(64, 64, 64, 8));
  EXPECT_THAT(threads(kServerCoresMax, 256), testing::ElementsAre(16, 16, 8, 8));
  EXPECT_EQ(plan_resources({.resources = {8, mebibytes(1024)}, .http_threads = 1}).http_threads, 1U);
}

TEST(ResourcePlan, BuffersFollowTheMemory) {
  const std::map<uint64_t, uint64_t> buffers{{64, 16}, {256, 16}, {1024, 83}, {2048, 219}, {8192, 256}, {1'000'000, 256}};
  for (const auto& [memory, buffer] : buffers) EXPECT_EQ(plan_of_machine(2, memory).write_buffer_bytes, mebibytes(buffer));
  EXPECT_EQ(plan_resources({.resources = {2, mebibytes(8192)}, .in_memory = true}).write_buffer_bytes, mebibytes(16));
  EXPECT_EQ(plan_of_machine(2, 64).memory.requests, mebibytes(32));
  EXPECT_EQ(plan_of_machine(2, 1024).memory.requests, mebibytes(160));
}

void expect_shares_add_up(PlanInput input) {
  input.descriptors = UINT64_MAX;
  for (const unsigned kind : {0U, 1U, 2U, 3U}) {
    input.has_peers = (kind & 1U) != 0;
    input.has_region = (kind & 2U) != 0;
    const ResourcePlan plan = plan_resources(input);
    EXPECT_EQ(plan.memory.total(), input.resources.memory_bytes) << kind;
    EXPECT_EQ(plan.write_buffer_bytes * 9 / 4 + plan.block_cache_bytes + plan.open_table_bytes, plan.memory.storage);
  }
}

TEST(ResourcePlan, TheSharesAddUpToTheMemory) {
  for (uint64_t memory = mebibytes(256); memory < mebibytes(1'000'000); memory += memory / 7) {
    expect_shares_add_up({.resources = {2, memory}, .vector_bytes = 0});
    expect_shares_add_up({.resources = {2, 2 * memory}});
    expect_shares_add_up({.resources = {2, 8 * memory}, .vector_bytes = 5 * memory});
  }
}

TEST(ResourcePlan, TablesGetTheDescriptorsThatConnectionsLeave) {
  EXPECT_EQ(plan_of_machine(2, 8192, 1024).connections, 256U);
  EXPECT_EQ(plan_of_machine(2, 8192, 1024).open_tables, 500U);
  EXPECT_EQ(plan_of_machine(2, 8192, 13'048).connections, 10'000U);
  EXPECT_EQ(plan_of_machine(2, 8192, 13'048).open_tables, 1'500U);
  EXPECT_EQ(plan_of_machine(2, 8192, UINT64_MAX).open_tables, 500'000U);
}

TEST(MemorySize, IsReadAsPeopleTypeIt) {
  for (const char* text : {"1536MB", "1536m", "1536Mi", "1.5GiB", "1.5 gb", "1572864K", "1610612736", "1610612736B"}) {
    uint64_t bytes = 0;
    EXPECT_EQ(parse_memory_size(text, bytes), "");
    EXPECT_EQ(bytes, mebibytes(1536)) << text;
  }
  uint64_t bytes = 1;
  for (const char* text : {"", "GB", "-1GB", "1,5GB", "1.2.3G", "4 gigs", "50%", "1e9", "inf", "0", "63MB", "9999999999999T"})
    EXPECT_NE(parse_memory_size(text, bytes), "") << text;
  EXPECT_THAT(parse_memory_size("4096", bytes), testing::HasSubstr("give a unit"));
  EXPECT_EQ(parse_memory_size("Auto", bytes), "");
  EXPECT_EQ(bytes, 0U);
}

Resources limited_by_files(std::map<std::string, std::string> files) {
  return within_cgroups({64, 1'000'000}, [&](const std::string& path) { return files[path]; });
}

TEST(Cgroups, TheTightestLimitOnThePathCountsInVersion2) {
  EXPECT_EQ(limited_by_files({{"/proc/self/cgroup", "0::/a.slice/b:c/d\n"},
                              {"/proc/self/mountinfo", "35 24 0:30 / /my\\040groups rw shared:9 - cgroup2 cgroup2 rw\n"},
                              {"/my groups/a.slice/cpu.max", "250000 100000\n"},
                              {"/my groups/a.slice/memory.max", "9000\n"},
                              {"/my groups/a.slice/b:c/memory.high", "7000\n"},
                              {"/my groups/a.slice/b:c/d/cpu.max", "max 100000\n"},
                              {"/my groups/a.slice/b:c/d/memory.max", "max\n"}}),
            (Resources{3, 7000}));
}

TEST(Cgroups, AContainerMountsOnlyItsOwnGroupInVersion1) {
  EXPECT_EQ(limited_by_files({{"/proc/self/cgroup", "5:cpuset:/x\n4:cpu,cpuacct:/docker/1/in\n3:memory:/docker/1\n0::/\n"},
                              {"/proc/self/mountinfo",
                               "1 0 0:1 /docker/1 /cpu ro - cgroup cgroup rw,cpu,cpuacct\n"
                               "2 0 0:2 /docker/1 /memory ro - cgroup cgroup rw,memory\n"
                               "3 0 0:2 /docker/12 /other ro - cgroup cgroup rw,memory\n"},
                              {"/cpu/cpu.cfs_quota_us", "50000\n"},
                              {"/cpu/cpu.cfs_period_us", "100000\n"},
                              {"/cpu/in/cpu.cfs_quota_us", "-1\n"},
                              {"/cpu/in/cpu.cfs_period_us", "100000\n"},
                              {"/memory/memory.limit_in_bytes", "9223372036854771712\n"},
                              {"/memory/memory.stat", "cache 0\nhierarchical_memory_limit 5000\n"},
                              {"/other/memory.limit_in_bytes", "1\n"}}),
            (Resources{1, 5000}));
}

TEST(Cgroups, WhatCannotBeReadIsNoLimit) {
  EXPECT_EQ(limited_by_files({}), (Resources{64, 1'000'000}));
  EXPECT_EQ(limited_by_files({{"/proc/self/cgroup", "nonsense\n0::/../other\n"},
                              {"/proc/self/mountinfo", "short\n1 0 0:1 / /g rw - cgroup2 cgroup2 rw\n"},
                              {"/g/memory.max", "1\n"}}),
            (Resources{64, 1'000'000}));
}

}  // namespace
}  // namespace stator::server
