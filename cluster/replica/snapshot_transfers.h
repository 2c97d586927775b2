// SnapshotTransfers: the snapshots that a replica (replica.h) is sending, and the one that it is receiving. It checks a received
// snapshot completely before the replica gives up its own state for it. Pure.
//
//   idle ──first piece──▶ receiving ──complete()──▶ received ──begin_install()──▶ installing ──finish_install()──▶ idle
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "cluster/log/state_machine.h"
#include "cluster/replica/replica_outputs.h"
#include "cluster/replica/request_rows.h"
#include "raft/ready.h"

namespace stator::cluster {

class SnapshotTransfers {
 public:
  struct Received {
    AppliedState state;
    StateMachine::Install install;
    std::vector<RememberedRequest> requests;
    std::vector<StoredRow> blocks;  // of older requests
  };

  // Moves the snapshot work of `ready` to `out`, and records which transfers begin and end. `applied` is the applied index.
  void take_work(raft::Ready& ready, raft::Index applied, ReplicaOutputs& out);

  // Records the index of an outgoing snapshot, which is known once its first piece has been read.
  void set_sent_index(model::ReplicaId to, uint64_t stream, raft::Index index);
  // The index after which the log has to be kept for this peer's snapshot, if one is on its way.
  std::optional<raft::Index> sent_index(model::ReplicaId to) const;

  bool receives(uint64_t stream) const { return receiving_ && receiving_->stream == stream; }
  // All pieces have been stored. Returns false if they make no valid snapshot. REQUIRES: a snapshot is being received.
  [[nodiscard]] bool complete(SnapshotState whole, StateMachine& machine);
  // Hands over the snapshot, which the log write `persist_id` makes durable. REQUIRES: complete() has accepted it.
  Received begin_install(const raft::SnapshotMeta& meta, uint64_t persist_id);
  // Returns true if the log write `persist_id` has completed an install.
  [[nodiscard]] bool finish_install(uint64_t persist_id);
  bool installing() const { return install_id_ != 0; }

 private:
  struct Outgoing {
    uint64_t stream = 0;
    raft::Index index = 0;
  };
  struct Incoming {
    uint64_t stream = 0;
    raft::SnapshotMeta meta;
  };

  std::map<model::ReplicaId, Outgoing> outgoing_;
  std::optional<Incoming> receiving_;
  std::optional<Received> received_;
  uint64_t install_id_ = 0;
};

}  // namespace stator::cluster
