// Sizes this process by its settings and its machine (server/settings/resource_plan.h).
#pragma once

#include "server/settings/config.h"

namespace stator::server {

// Requires raise_descriptor_limit() before.
PlanInput plan_input_of(const ServeConfig& config);

// Tunes the allocator for a server with so much memory.
void keep_free_memory_longer(uint64_t memory_bytes);

void log_plan(const PlanInput& input, const ResourcePlan& plan);

}  // namespace stator::server
