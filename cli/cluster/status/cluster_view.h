// The state of a cluster as `status` shows it: what the launcher knows of the processes, and what the
// nodes say of tables and leaders. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cli/cluster/local/cluster_state.h"
#include "cli/cluster/status/job_view.h"
#include "cli/cluster/status/region_view.h"
#include "model/protections.h"
#include "model/result.h"
#include "monitoring/problems.h"
#include "net/admin/cluster_document.h"

namespace stator::cli {

using PartitionView = net::ClusterDocument::Partition;
using TableView = net::ClusterDocument::Table;
using MemberView = net::ClusterDocument::Member;

// What one node says: GET /cluster on its admin port.
struct NodeAnswer : net::ClusterDocument {
  RegionView region = {};
};
model::Result<NodeAnswer, std::string> parse_node_answer(std::string_view json);

struct NodeView {
  ClusterNode node;
  std::optional<MemberView> member;  // set if the launcher does not run it: then `node` has only the id and the zone
  ProcessState state = ProcessState::kDown;
  bool ready = false;  // /readyz says 200
  std::optional<NodeAnswer> answer;
  uint64_t leaders = 0;  // partitions of tables, group 0 left out; as combine() counts them
  uint64_t replicas = 0;
  net::ClusterDocument::Vitals vitals = {};  // as it reports them, or else as a peer does
  bool cut_off = false;                      // it reaches no majority, but another node does
  std::vector<JobView> jobs = {};
  std::string error = {};  // why the admin port of a `member` gave no usable response
};

struct ClusterView {
  std::string data_dir;
  std::string endpoint;  // for clients; empty: not known
  std::vector<NodeView> nodes;
  std::string cluster_id;                   // empty: no node says
  std::optional<uint64_t> metadata_leader;  // nothing: nobody known to be up
  uint64_t metadata_term = 0;
  std::vector<TableView> tables;
  RegionView region = {};
  std::string endpoint_problem = {};  // empty unless the launcher's endpoint should serve and does not
  model::Protections stored_protections = {};  // of the launcher's settings
  std::optional<net::ClusterDocument::Tolerance> tolerance = {};
  // Only nodes without a majority have responded, and the others may be serving beyond a broken network.
  bool minority_view = false;
  std::vector<net::TableSpace> space = {};
};

// Tables as the first ready node tells them (else the first that answers). What it does not know (a leader)
// others fill in; the lag is the largest that anybody reports; a leader whose process is down is none. What a
// node that is cut off says about the others is ignored.
ClusterView combine(std::string data_dir, std::vector<NodeView> nodes);

std::string to_json(const ClusterView& view);  // one object and a newline
// With the `width` of a terminal, the table of nodes is shortened to fit it. 0 gives the form that scripts parse.
std::string to_text(const ClusterView& view, size_t width = 0);
const char* name_of(ProcessState state);  // up, paused, down

}  // namespace stator::cli
