// The processors and the memory that this process may use: the machine's, within its affinity and its control groups.
#pragma once

#include <functional>
#include <string>

#include "server/settings/resource_plan.h"

namespace stator::server {

// The text of a file below /proc or /sys; empty if it cannot be read.
using KernelFiles = std::function<std::string(const std::string& path)>;

// `machine`, lowered to the tightest limits of the process's control groups and their ancestors, in version 1 or 2. A quota of
// processor time is rounded up to whole cores. What cannot be read is no limit.
Resources within_cgroups(Resources machine, const KernelFiles& files);

Resources machine_resources();

// The cores that the process can keep busy now, which is a fraction under a quota. `assumed` is --cores, or 0.
double usable_cores(unsigned assumed);
double process_cpu_seconds();

}  // namespace stator::server
