// The sizing rules. docs/internals/resources.md has them as a table.
#include "server/settings/resource_plan.h"

#include <algorithm>

#include "model/text.h"
#include "net/http/http_server.h"
#include "server/settings/config.h"
#include "storage/engine/buffer_sizes.h"
#include "storage/engine/stripes.h"

namespace stator::server {
namespace {

constexpr uint64_t kPlanMib = uint64_t{1} << 20U;

// On so few cores, a second thread of any kind costs more than it gains.
constexpr unsigned kSingleThreadsCoresMax = 2;
// Threads beyond these would mostly wait for the locks that they share.
constexpr uint64_t kPoolThreadsMax = 64;
// The allocator keeps memory for each thread, so large pools need a machine whose memory matches its cores.
constexpr uint64_t kMemoryPerPoolThread = 32 * kPlanMib;
// Readers leave so many cores to Raft and the gateway, or half of them on a small machine.
constexpr unsigned kCoresBesideReaders = 4;
// Descriptors that clients do not get, since a store that cannot open a file writes no more: kOpenTablesMin, the log, connections
// of other processes and to them (LinkLimits), and the admin port's.
constexpr uint64_t kReservedDescriptors = 2'048;
constexpr uint64_t kOpenTablesMin = 500;
constexpr uint64_t kOpenTablesMax = 500'000;          // 1 TB in files of 2 MB
constexpr uint64_t kUnplannedBytes = 64 * kPlanMib;   // code, stacks, and what the allocator keeps
constexpr uint64_t kStorageBytesMin = 64 * kPlanMib;  // the smallest buffers, and kOpenTablesMin

void plan_threads(const PlanInput& input, ResourcePlan& plan) {
  const unsigned cores = input.resources.cores;
  plan.search_threads = std::max(cores, 1U);
  if (cores > kSingleThreadsCoresMax) {
    // A put costs the HTTP threads about as much as the replicas and the storage together.
    const unsigned half = (cores + 1) / 2;
    const auto affordable = static_cast<unsigned>(std::min(input.resources.memory_bytes / kMemoryPerPoolThread, kPoolThreadsMax));
    plan.http_threads = std::min(half, std::max(affordable, 16U));
    plan.actor_threads = plan.http_threads;
    plan.reader_threads = std::min(cores - std::min(cores / 2, kCoresBesideReaders), std::max(affordable, 8U));
    plan.item_writers = std::min(cores / 2, 8U);
    plan.table_partitions = std::min(cores, 32U);
  }
  if (input.http_threads != 0) plan.http_threads = input.http_threads;
}

// Divides --memory. The shares add up to it, unless it is too small for the least that the item databases need.
actors::MemoryShares plan_shares(const PlanInput& input) {
  const uint64_t memory = input.resources.memory_bytes;
  actors::MemoryShares shares;
  shares.vectors = input.vector_bytes.value_or(memory / 3);
  shares.other = std::max(kUnplannedBytes, memory / 16);
  shares.requests = std::max(std::clamp(memory / 6, 2 * model::kRequestBodyMax, net::HttpLimits{}.memory_bytes_max),
                             std::min(memory / 16, 1024 * kPlanMib));
  // Work in flight grows more slowly than the memory, because beyond some point only the item databases gain from more.
  const uint64_t for_replicas =
      std::clamp(std::min(memory * 7 / 32, 80 * kPlanMib + memory / 16), 28 * kPlanMib, 2048 * kPlanMib);
  const uint64_t unit = for_replicas / (input.has_region ? 16 : 14);
  shares.writes = 3 * unit;
  shares.replication = input.has_peers ? 3 * unit : unit;  // a single process only replays its own log
  shares.link = input.has_peers ? 3 * unit : 0;
  shares.retries = 2 * unit;
  shares.regions = input.has_region ? 2 * unit : 1;  // a folder with global tables may be started without its region
  shares.catch_up = shares.log_cache = shares.indexes = unit;
  shares.background = memory / 32;
  shares.storage = std::max(memory - std::min(memory, shares.total()), kStorageBytesMin);
  shares.excess = shares.total() - memory;
  return shares;
}

// Divides the share of the item databases.
void plan_storage(const PlanInput& input, ResourcePlan& plan) {
  const uint64_t budget = plan.memory.storage;
  // A larger buffer is compacted less often, but is replayed after a kill. A larger cache is no faster than the page cache. Where
  // the data is in memory, either would only hold it twice.
  const uint64_t for_items = input.in_memory ? 0 : budget;
  plan.write_buffer_bytes = std::clamp<uint64_t>(for_items / 4 / kPlanMib, 16, 256) * kPlanMib;
  plan.block_cache_bytes = std::clamp<uint64_t>(for_items / 64 / kPlanMib, 8, 256) * kPlanMib;
  const uint64_t taken =
      2 * plan.write_buffer_bytes + storage::key_filter_bytes_for(plan.write_buffer_bytes) + plan.block_cache_bytes;
  const uint64_t table_bytes = storage::table_file_bytes_for(plan.write_buffer_bytes / storage::kStripesMax);
  plan.open_table_bytes = std::max(budget - std::min(budget, taken), kOpenTablesMin * storage::open_table_bytes_for(table_bytes));
}

// Connections come first; table files get what is left.
void plan_descriptors(const PlanInput& input, ResourcePlan& plan) {
  const uint64_t unreserved = input.descriptors - std::min(input.descriptors, kReservedDescriptors);
  const uint64_t connections = std::min<uint64_t>(std::max(unreserved, input.descriptors / 4), net::HttpLimits{}.connections_max);
  const uint64_t spare = std::min(unreserved - std::min(unreserved, connections), kOpenTablesMax);
  plan.connections = static_cast<unsigned>(connections);
  plan.open_tables = static_cast<unsigned>(std::min(kOpenTablesMin + spare, kOpenTablesMax));
}

// 0 if `unit` is none. Requires lower case.
uint64_t bytes_of_unit(std::string_view unit) {
  if (unit.empty() || unit == "b") return 1;
  const size_t power = std::string_view("kmgt").find(unit.front());
  unit.remove_prefix(1);
  const bool known = power != std::string_view::npos && (unit.empty() || unit == "b" || unit == "i" || unit == "ib");
  return known ? uint64_t{1} << (10 * (power + 1)) : 0;
}

SettingError parse_size_or_auto(std::string_view text, uint64_t least, const std::string& user, std::optional<uint64_t>& out) {
  const std::string lower = model::lower_case(text);
  if (lower == "auto") {
    out.reset();
    return {};
  }
  const size_t digits = std::min(lower.find_first_not_of("0123456789."), lower.size());
  const auto number = model::to_number<double>(lower.substr(0, digits));
  const size_t unit_at = std::min(lower.find_first_not_of(' ', digits), lower.size());
  const uint64_t unit = bytes_of_unit(std::string_view(lower).substr(unit_at));
  const std::string quoted = "'" + std::string(text) + "'";
  if (!number || unit == 0) return quoted + " is not a size: give one as in 512MB or 4GB, or auto";
  const double bytes = *number * static_cast<double>(unit);
  if (bytes < static_cast<double>(least))
    return quoted + " is less than " + std::to_string(least / kPlanMib) + "MB" +
           (unit == 1 ? ": give a unit, as in 512MB or 4GB" : ", which " + user + " needs");
  if (bytes > static_cast<double>(uint64_t{1} << 50U)) return quoted + " is more than 1024TB";
  out = static_cast<uint64_t>(bytes);
  return {};
}

}  // namespace

ResourcePlan plan_resources(const PlanInput& input) {
  ResourcePlan plan;
  plan_threads(input, plan);
  const uint64_t memory = input.resources.memory_bytes;
  plan.memory = plan_shares(input);
  plan.stream_bytes = std::clamp(memory / 4, 16 * kPlanMib, 256 * kPlanMib);
  plan_storage(input, plan);
  plan_descriptors(input, plan);
  return plan;
}

Resources or_machine(Resources given, Resources machine) {
  return {given.cores != 0 ? given.cores : machine.cores, given.memory_bytes != 0 ? given.memory_bytes : machine.memory_bytes};
}

Resources share_of(Resources total, unsigned nodes) {
  return {std::max(total.cores / nodes, 1U), std::max(total.memory_bytes / nodes, kServerMemoryMin)};
}

SettingError parse_count_or_auto(std::string_view text, unsigned most, unsigned& out) {
  if (model::lower_case(text) != "auto") return parse_number(text, 1, most, out);
  out = 0;
  return {};
}

SettingError parse_memory_size(std::string_view text, uint64_t& out) {
  std::optional<uint64_t> size;
  SettingError error = parse_size_or_auto(text, kServerMemoryMin, "a server", size);
  if (error.empty()) out = size.value_or(0);
  return error;
}

SettingError parse_cache_size(std::string_view text, std::optional<uint64_t>& out) {
  if (text != "0") return parse_size_or_auto(text, kPlanMib, "a cache", out);
  out = 0;
  return {};
}

}  // namespace stator::server
