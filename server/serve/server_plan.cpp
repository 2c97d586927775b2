// What the plan is made from, and its line in the log.
#include "server/serve/server_plan.h"

#include <mimalloc.h>
#include <sys/resource.h>

#include "monitoring/log.h"
#include "net/http/http_server.h"
#include "server/settings/machine_resources.h"

#pragma weak mi_option_set_default  // builds with a sanitizer do not link mimalloc

namespace stator::server {

PlanInput plan_input_of(const ServeConfig& config) {
  rlimit files{};
  if (getrlimit(RLIMIT_NOFILE, &files) != 0) files.rlim_cur = RLIM_INFINITY;
  return {or_machine(config.resources, machine_resources()),
          files.rlim_cur,
          config.http_threads,
          config.in_memory,
          config.vector_memory_bytes,
          config.cluster.has_value(),
          !config.region.name.empty()};
}

// mimalloc returns free memory to the system after 25 ms. The buffers of large log entries are needed again a little later, and
// their page faults took a quarter of a restore's processor time. Keeping them costs some 50 MB meanwhile, so small servers do
// not.
void keep_free_memory_longer(uint64_t memory_bytes) {
  constexpr uint64_t kMemoryMin = uint64_t{1} << 30U;
  constexpr long kDelayMs = 250;
  if (memory_bytes < kMemoryMin || &mi_option_set_default == nullptr) return;
#if MI_MALLOC_VERSION >= 212
  mi_option_set_default(mi_option_purge_delay, kDelayMs);
#else
  mi_option_set_default(mi_option_decommit_delay, kDelayMs);
#endif
}

void log_plan(const PlanInput& input, const ResourcePlan& plan) {
  const Resources& resources = input.resources;
  spdlog::info(
      "sized for cores={} memory_mib={} http_threads={} actor_threads={} readers={} item_writers={} "
      "write_buffer_mib={} block_cache_mib={} open_tables={} requests_mib={} open_table_mib={}",
      resources.cores, resources.memory_bytes >> 20U, plan.http_threads, plan.actor_threads, plan.reader_threads,
      plan.item_writers, plan.write_buffer_bytes >> 20U, plan.block_cache_bytes >> 20U, plan.open_tables,
      plan.memory.requests >> 20U, plan.open_table_bytes >> 20U);
  if (plan.connections < net::HttpLimits{}.connections_max) {
    spdlog::warn("the limit on open files allows fewer connections limit={} connections_max={} raise_with=\"ulimit -n\"",
                 input.descriptors, plan.connections);
  }
}

}  // namespace stator::server
