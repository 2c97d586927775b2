// PeerConnections: which nodes this one is connected to, and what they have said about themselves. The link's thread owns these
// facts, because its next message depends on them, and publishes them as snapshots that any thread may read. The metadata actor
// draws the conclusions (member_keeper.h).
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "cluster/metadata/cluster_state.h"
#include "cluster/wire/request_wire.h"
#include "model/shared_map.h"
#include "net/link/link_identity.h"
#include "os/published.h"

namespace stator::actors {

// Whether the node was admitted after `state`, and whether it had left the cluster by then. Ids are never used again.
bool is_newcomer(const cluster::ClusterState* state, model::NodeId node);
bool is_former_member(const cluster::ClusterState* state, model::NodeId node);

class PeerConnections {
 public:
  struct Peer {
    net::LinkIdentity identity;
    int64_t since_millis = 0;  // on the steady clock
    // From its last complete report:
    bool unfit_to_lead = false;
    std::vector<model::NodeId> reaches = {};
    uint64_t vector_memory_bytes = 0;
    std::vector<uint64_t> idle_members = {};
  };
  struct Snapshot {
    model::SharedMap<model::NodeId, Peer> up;
    model::SharedMap<model::NodeId, std::string> addresses;  // from handshakes, so newer than what group 0 says
  };

  std::shared_ptr<const Snapshot> snapshot() const { return published_.get(); }
  bool is_up(model::NodeId peer) const { return snapshot()->up.contains(peer); }
  std::vector<model::NodeId> reached() const;
  std::map<model::NodeId, net::LinkIdentity> peers() const;
  uint64_t features(model::NodeId peer) const;
  bool any_reports_idle(uint64_t member) const;
  // Whether all other nodes of `state` have been connected since that time, and say so too.
  bool all_up_since(const cluster::ClusterState& state, model::NodeId self, int64_t millis) const;

  // The rest is for the link's thread.
  bool has_room_for(model::NodeId newcomer, const cluster::ClusterState& state) const;
  void record_address(const net::LinkIdentity& peer);
  void up(const net::LinkIdentity& peer);
  void lost(model::NodeId peer);
  struct News {
    bool changed = false;
    bool reaches_self = false;  // the peer says for the first time that it is connected to this node
  };
  News record_report(model::NodeId peer, const cluster::Report& complete, model::NodeId self);

 private:
  Snapshot current_;
  os::Published<Snapshot> published_;
};

}  // namespace stator::actors
