// ClusterDocument: the response to GET /cluster, which is what one node knows of its cluster. The node writes it and the commands
// read it through one list of fields. Fields are only ever added, and one that an earlier release lacks keeps its default. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "api/json.h"
#include "model/protections.h"
#include "monitoring/problems.h"
#include "net/admin/space_document.h"

namespace stator::net {

struct ClusterDocument {
  // What an operator asks first about a node. Each is empty if it is not known.
  struct Vitals {
    std::string build = {};
    std::optional<uint64_t> disk_size_bytes = {};
    std::optional<uint64_t> disk_free_bytes = {};
    std::optional<double> load = {};  // a fraction of the node's CPU capacity
  };

  struct Member {
    uint64_t id = 0;
    std::string zone = {};
    std::string endpoint = {};
    std::string admin = {};
    std::string link = {};
    bool connected = false;  // to the node that responds
    std::string incarnation = {};
    std::vector<std::string> impairments = {};
    std::string phase = {};    // empty until the node is in a cluster, and then the next three are left out
    std::string version = {};  // the release, without the commit
    uint64_t formats_max = 0;
    bool metadata_voter = false;
    Vitals vitals = {};
  };

  // A replica that is not current (cluster/metadata/replica_condition.h).
  struct OutdatedReplica {
    uint64_t node = 0;
    std::string condition = {};
  };

  struct Partition {
    std::string id;
    std::optional<uint64_t> leader;   // a node
    std::vector<uint64_t> replicas;   // nodes
    bool lag_known = true;            // false without a leader, or if a replica has not responded to the leader
    std::optional<uint64_t> applied;  // empty unless the node has a replica
    uint64_t lag_entries = 0;         // on the leader that of the slowest replica, on a follower its own
    std::vector<OutdatedReplica> outdated = {};
  };

  struct Table {
    std::string name;
    std::string status;
    std::vector<Partition> partitions;
  };

  // What cannot be lost now (cluster/metadata/fault_tolerance.h).
  struct Tolerance {
    std::vector<uint64_t> critical_nodes;
    std::vector<std::string> critical_zones;
    std::string can_lose;  // the opposite in words, such as "any one node or zone"
  };

  uint64_t node = 0;
  std::string cluster_id;
  std::optional<uint64_t> metadata_leader;
  uint64_t metadata_term = 0;
  uint64_t active_version = 0;
  bool ready = false;
  bool has_majority = true;  // if false, the rest describes only this node's side of the network
  uint64_t nodes_expected = 0;
  uint64_t nodes_connected = 0;
  uint64_t leaderless_partitions = 0;
  uint64_t under_replicated_partitions = 0;
  bool fully_replicated = false;
  Vitals vitals;                       // of this node
  std::optional<Tolerance> tolerance;  // empty for a single process, and without a majority
  bool moves_paused = false;
  uint64_t copied_bytes = 0;    // sent to the replicas that are still catching up
  std::string planner;          // what the planner is doing, or why it waits; only on the metadata leader
  std::vector<Member> members;  // empty for a single process
  std::vector<Table> tables;
  std::vector<TableSpace> space;                  // the largest tables, and those that are over their limits
  std::optional<model::Protections> protections;  // that the node runs with
  model::Protections required = {};               // by the cluster
  model::Protections required_at_start = {};
  std::optional<monitoring::Problems> problems;
  // A JSON object whose fields are written with these. It describes the regions, which have a reader of their own.
  std::string region_json;
};

std::string encode_cluster_document(const ClusterDocument& document);
// Both return nothing unless it is an object that names its node.
std::optional<ClusterDocument> read_cluster_document(const api::json::Value& object);
std::optional<ClusterDocument> decode_cluster_document(std::string_view json);

// For `stator cluster status`, whose output has the same fields. Both add to an object that is open.
void write_vitals(const ClusterDocument::Vitals& vitals, api::json::Writer& out);
void write_tolerance(const ClusterDocument::Tolerance& tolerance, api::json::Writer& out);

}  // namespace stator::net
