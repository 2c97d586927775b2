// MetadataGroup: what group 0 adds to the ReplicaPort of this node's replica. Any thread.
#pragma once

#include <atomic>
#include <memory>
#include <string>
#include <utility>

#include "actors/metadata/id_claims.h"
#include "actors/replica/replica_port.h"
#include "cluster/metadata/metadata_machine.h"
#include "os/published.h"

namespace stator::actors {

struct MetadataGroup : ReplicaPort {
  MetadataGroup() : ReplicaPort(std::make_shared<ReplicaMailbox>(&refuse), /*awake=*/false) {}

  // Fails unless this replica leads. `done` runs on the replica's thread, after the command has changed the state.
  void submit(cluster::MetadataCommand command, net::Done done) const {
    mailbox()->push(MetadataCall{std::make_shared<cluster::MetadataCommand>(std::move(command)), std::move(done)});
  }

  cluster::MetadataMachine* machine = nullptr;  // only for the replica's thread, once it has started
  std::atomic<bool> started{false};             // the node belongs to a cluster
  // Group 0's leader has confirmed the state since the process started. What was on disk may have been old.
  std::atomic<bool> confirmed{false};

  // Written by the metadata actor while this replica leads.
  IdClaims claims;
  os::Published<std::string> planner_status;
};

}  // namespace stator::actors
