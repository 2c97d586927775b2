// AgreementCheck: asks the other nodes for their settings and master keys, and tells what follows from the comparison
// (cluster/metadata/agreement.h). Thread-safe.
#pragma once

#include <atomic>
#include <string>
#include <vector>

#include "actors/metadata/cluster_view.h"
#include "actors/runtime/job.h"
#include "monitoring/problems.h"
#include "os/published.h"

namespace stator::actors {

class AgreementCheck {
 public:
  explicit AgreementCheck(ClusterView& view) : view_(view) {}

  // For the metadata actor.
  std::vector<Job> jobs();
  void add_problems(monitoring::Problems& problems) const;
  bool differs_from_majority() const { return differs_from_majority_; }
  // Another node has, or may have, a longer stream retention.
  bool keeps_stream_records() const { return keeps_stream_records_; }
  // The longest stream retention that another member has reported, or 0.
  const std::atomic<uint64_t>& peer_retention_micros() const { return peer_retention_micros_; }

 private:
  void ask_peers(const JobStep& step);
  void compare(const cluster::ClusterState& state);

  ClusterView& view_;
  // The metadata actor writes these.
  os::Published<std::string> differences_;
  std::atomic<bool> differs_from_majority_{false};
  std::atomic<bool> keeps_stream_records_{false};
  std::atomic<uint64_t> peer_retention_micros_{0};
};

}  // namespace stator::actors
