// Goal: a cluster that has more nodes, and partitions in proportion, costs each node about the same, and loses no write when a
// node is replaced. Only counts are compared, which the seed decides; times are printed.
//
//   STATOR_SCALE_NODES=9,21,63    the sizes, ascending; each is compared with the first
//   STATOR_SCALE_PARTITIONS=32    for each node
#include <gtest/gtest.h>

#include <cstdio>
#include <cstdlib>
#include <optional>
#include <sstream>

#include "tests/simulation/node/scale/scale_run.h"
#include "tests/simulation/node/seed_loop.h"

namespace stator::simulated {
namespace {

std::vector<size_t> scale_setting(const char* name, const char* otherwise) {
  const char* value = std::getenv(name);
  std::istringstream list(value != nullptr ? value : otherwise);
  std::vector<size_t> numbers;
  for (std::string number; std::getline(list, number, ',');) numbers.push_back(std::strtoull(number.c_str(), nullptr, 10));
  return numbers;
}

double in_seconds(Nanos time) { return static_cast<double>(time) / kSecond; }

void print_phase(const char* name, const PhaseCost& cost) {
  std::printf("  %-15s %9.4f", name, in_seconds(cost.duration));
  for (const Usage& usage : {cost.mean, cost.busiest})
    std::printf(" | %9.1f %10.0f %11.0f %9.3f", usage.messages, usage.bytes, usage.allocations, usage.processor_seconds * 1e3);
  std::printf("\n");
}

void print_costs(const ScaleCosts& costs) {
  std::printf("%zu nodes, %zu partitions: %.1f MB of heap a node; the longest put after a power cut takes %.2f s\n", costs.nodes,
              costs.partitions, static_cast<double>(costs.heap_bytes) / 1e6, in_seconds(costs.longest_put));
  std::printf("  %25s | %-42s | %s\n", "", "the mean of the nodes", "the busiest node");
  const char* columns = " |  messages      bytes allocations    CPU ms";
  std::printf("  %25s%s%s\n", "seconds", columns, columns);
  print_phase("idle, a second", costs.idle);
  print_phase("a put", costs.put);
  print_phase("a new table", costs.table);
  print_phase("failure", costs.failure);
  print_phase("replacement", costs.replacement);
  std::fflush(stdout);
}

void expect_growth_at_most(double factor, const char* what, const Usage& small, const Usage& large,
                           std::optional<double> factor_of_bytes = std::nullopt) {
  EXPECT_LE(large.messages, factor * small.messages) << what;
  EXPECT_LE(large.bytes, factor_of_bytes.value_or(factor) * small.bytes) << what;
  EXPECT_LE(large.allocations, factor * small.allocations) << what;
}

void expect_scales(const ScaleCosts& small, const ScaleCosts& large) {
  SCOPED_TRACE(std::to_string(large.nodes) + " nodes against " + std::to_string(small.nodes));
  const double growth = static_cast<double>(large.nodes) / static_cast<double>(small.nodes);
  expect_growth_at_most(1.3, "a put", small.put.mean, large.put.mean);
  // A report lists the sender's peers, and some jobs visit each of them.
  expect_growth_at_most(1.3 + growth / 10, "an idle second", small.idle.mean, large.idle.mean);
  // Each new leader sends its report to all. In a small cluster one report covers several of the new tables. A report lists the
  // sender's peers, which shows in the bytes above 21 nodes.
  expect_growth_at_most(2, "a new table", small.table.mean, large.table.mean, large.nodes > 21 ? 1.8 + growth / 10 : 2);
  expect_growth_at_most(1.3, "a failure", small.failure.mean, large.failure.mean);
  // Each move makes its leader report to all nodes, and the moves leave little idle time to average that out.
  expect_growth_at_most(1.3 + growth / 10, "a replacement", small.replacement.mean, large.replacement.mean);
  // Group 0's leader serves all nodes and plans for all partitions.
  expect_growth_at_most(1.1 * growth, "the busiest node's idle second", small.idle.busiest, large.idle.busiest);
  expect_growth_at_most(1.1 * growth, "the busiest node's new table", small.table.busiest, large.table.busiest);
}

void compare_cluster_sizes(uint64_t seed) {
  const std::vector<size_t> per_node = scale_setting("STATOR_SCALE_PARTITIONS", "8");
  ASSERT_TRUE(per_node.size() == 1 && per_node[0] != 0 && per_node[0] % kScalePartitionsPerTable == 0)
      << "STATOR_SCALE_PARTITIONS is a multiple of " << kScalePartitionsPerTable;
  std::printf("seed %llu\n", static_cast<unsigned long long>(seed));
  std::vector<ScaleCosts> sizes;
  for (const size_t nodes : scale_setting("STATOR_SCALE_NODES", "9,21")) {
    ASSERT_TRUE(nodes >= 6 && nodes <= cluster::kNodesMax && nodes % 3 == 0)
        << "STATOR_SCALE_NODES lists multiples of 3, from 6 to " << cluster::kNodesMax;
    try {
      sizes.push_back(ScaleRun(seed, nodes, per_node[0]).measure());
    } catch (const simulation::Violation& violation) {
      throw simulation::Violation(std::to_string(nodes) + " nodes: " + violation.what());
    }
    print_costs(sizes.back());
    if (sizes.size() > 1) expect_scales(sizes.front(), sizes.back());
  }
}

TEST(ScaleSimulation, ANodeOfALargerClusterWorksNoHarder) {
  for_each_seed(simulation::Seeds::of_environment(1), compare_cluster_sizes);
}

}  // namespace
}  // namespace stator::simulated
