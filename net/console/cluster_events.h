// ClusterEvents: what has happened in the cluster lately, found by comparing successive answers of /cluster: nodes that came and
// went, elections, moves, splits, and regions that were cut off. Changes of one kind between two answers make one event, so that
// the loss of a node with thousands of partitions does not push all else out of the ring. Not thread-safe.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace stator::net {

inline constexpr size_t kClusterEventsMax = 200;

// What the console needs of an answer of /cluster.
struct ClusterSnapshot {
  struct Node {
    bool connected = false;
    std::string phase;
    std::string admin;  // the URL of its admin port
  };
  struct Partition {
    uint64_t leader = 0;  // 0: none
    std::set<uint64_t> replicas;
  };
  using Table = std::map<std::string, Partition>;  // by id

  uint64_t self = 0;
  std::string cluster_id;
  uint64_t metadata_leader = 0;
  std::map<uint64_t, Node> nodes;
  std::map<std::string, Table> tables;
  std::map<std::string, std::string> regions;  // the state of each other region

  // The connected nodes before and after this one, in the ring of their ids.
  std::set<uint64_t> neighbours() const;
};
// Nothing if the text is no JSON object.
std::optional<ClusterSnapshot> read_cluster_snapshot(std::string_view json);

class ClusterEvents {
 public:
  // `now_ms`: since 1970.
  void add(ClusterSnapshot now, int64_t now_ms);

  const ClusterSnapshot& latest() const { return last_; }
  // Empty if the latest snapshot has no such node.
  std::string admin_address(uint64_t node) const;
  // The newest first (docs/internals/console.md).
  std::string json() const;

 private:
  struct Event {
    int64_t at_ms = 0;
    std::string_view kind;
    uint64_t node = 0;                     // that it happened to, that leads now, or that got the replica
    uint64_t from = 0;                     // that led before, or that lost the replica
    size_t count = 0;                      // of partitions, or of tables that were created or deleted
    std::vector<std::string> tables = {};  // the first few
    bool more_tables = false;
    std::string region = {};
    std::string state = {};  // that the region has now
  };
  class Changes;

  void compare_nodes(const ClusterSnapshot& now, Changes& changes) const;
  void compare_regions(const ClusterSnapshot& now, Changes& changes) const;
  static void compare_table(const std::string& name, const ClusterSnapshot::Table& before, ClusterSnapshot::Table& now,
                            Changes& changes);

  ClusterSnapshot last_;  // where there is no leader, it has the one before
  std::deque<Event> events_;
};

}  // namespace stator::net
