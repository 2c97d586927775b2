// The metrics of background jobs, by kind of job.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "monitoring/families.h"

namespace stator::monitoring {

struct JobCounts {
  std::string kind;  // one of a fixed set; never the name of a table
  uint64_t running = 0, queued = 0, retrying = 0, waiting = 0;
  uint64_t steps = 0, failures = 0;  // since the start of the process
  double last_success_seconds = 0;   // since 1970; 0: none yet
  uint64_t progress_done = 0, progress_total = 0;
};

// For Metrics::on_collect(). Requires one entry for each kind.
void write_jobs(const std::vector<JobCounts>& kinds, Scrape& out);

}  // namespace stator::monitoring
