// AgreementCheck: asks the other nodes for their settings and master keys, and publishes in the ClusterView what follows from
// the comparison (cluster/metadata/agreement.h). Thread-safe.
#pragma once

#include <atomic>
#include <map>
#include <string>
#include <vector>

#include "actors/metadata/cluster_view.h"
#include "actors/runtime/job.h"
#include "cluster/wire/node_profile.h"
#include "monitoring/problems.h"
#include "os/published.h"

namespace stator::actors {

class AgreementCheck {
 public:
  explicit AgreementCheck(ClusterView& view) : view_(view) {}

  // For the metadata actor.
  std::vector<Job> jobs();
  void add_problems(monitoring::Problems& problems) const;
  // The longest stream retention that another member has reported, or 0.
  const std::atomic<uint64_t>& peer_retention_micros() const { return peer_retention_micros_; }

 private:
  struct Reported {
    cluster::NodeProfile profile;
    uint64_t boot_epoch = 0;  // of the process that was asked
    JobTime asked;
    std::vector<std::string> own_master_keys;  // at that time
  };
  using ReportedByNode = std::map<model::NodeId, Reported>;

  void ask_peers(const JobStep& step);
  void compare(const cluster::ClusterState& state);

  ClusterView& view_;
  os::Published<ReportedByNode> reported_;  // the link's thread; kept while a node is down
  os::Published<std::string> differences_;  // the metadata actor, as for the next
  std::atomic<uint64_t> peer_retention_micros_{0};
};

}  // namespace stator::actors
