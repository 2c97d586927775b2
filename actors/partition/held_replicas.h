// HeldReplicas: the replicas that a node holds, and which of them a new desired state brings, changes or ends. It only
// compares: ReplicaManager carries out what follows. Thread-safe; no other part is called under its lock.
#pragma once

#include <memory>
#include <optional>
#include <set>
#include <unordered_map>
#include <utility>
#include <vector>

#include "actors/partition/partition_port.h"
#include "actors/replica/replica_input.h"
#include "cluster/metadata/cluster_state.h"
#include "model/table.h"
#include "os/mutex.h"
#include "storage/items/item_store.h"
#include "storage/log/log_store.h"

namespace stator::actors {

// The replica of `partition` on `node`; null where there is to be none.
const cluster::ReplicaPlace* place_on(model::NodeId node, const cluster::Partition& partition);

class HeldReplicas {
 public:
  using StatePtr = std::shared_ptr<const cluster::ClusterState>;
  using Opening = std::vector<std::pair<cluster::Partition, model::Table>>;

  // One of them, as others may use it.
  struct Held {
    model::PartitionId partition;
    std::shared_ptr<PartitionPort> port;      // null while it is being opened, and where there is none
    std::shared_ptr<ReplicaMailbox> mailbox;  // null where there is none
    bool serving() const { return port && port->is_serving(); }
    bool damaged() const { return port && port->is_damaged(); }
  };

  // What has to be done to reach a desired state.
  struct Changes {
    struct Upkeep {
      std::shared_ptr<UpkeepPort> upkeep;
      const cluster::Partition* partition = nullptr;  // of `state`
      raft::Term term = 0;                            // in which this node leads it; 0 if it does not
      bool confirmed = false;
    };
    StatePtr state;                         // the desired one; null: there is nothing to do
    bool reroute = false;                   // it is another one, or replicas come or go
    std::vector<model::PartitionId> gone;   // of the whole cluster
    std::vector<model::PartitionId> split;  // what was split off them is new in the cluster
    std::vector<Held> closing;              // they are not held any more: closed() follows when their actors have ended
    std::vector<std::pair<std::shared_ptr<ReplicaMailbox>, Reconfigure>> groups;
    std::vector<std::pair<std::shared_ptr<ReplicaMailbox>, model::Table>> tables;
    std::vector<Upkeep> told;
    std::shared_ptr<Opening> opening;  // held from now on: opened() or give_up() follows
  };

  // A leader that has not confirmed its state with group 0 in this term.
  struct Leadership {
    model::PartitionId partition;
    model::ReplicaId replica;
    raft::Term term = 0;
  };

  // A null `state` checks the current one again. One call at a time. There may be thousands of replicas, so only those
  // are looked at for which a new state may change something. `alone`: in a cluster of one, where groups are told nothing.
  Changes follow(StatePtr state, model::NodeId self, bool alone, const storage::ItemStore& items);
  // The replica of `partition` is open. True where it has to be looked at again: the desired state changed meanwhile, or somebody
  // waited for it. Nothing: it is not held any more.
  std::optional<bool> opened(const cluster::Partition& partition, const std::shared_ptr<PartitionPort>& port);
  // It was not opened: looked at again, whatever group 0 changes.
  void give_up(model::PartitionId partition);
  // Its actor has ended. True if the desired state still has the partition.
  bool closed(model::PartitionId partition);
  // The node stops: nothing is held any more, and nothing will be.
  std::vector<Held> stop();

  // The desired state; null: not known yet.
  StatePtr desired_state() const;
  Held find(model::PartitionId partition) const;
  // Null where this replica is not held.
  std::shared_ptr<ReplicaMailbox> find(const storage::ReplicaAddress& replica) const;
  std::vector<Held> all() const;
  // Where the routes find them.
  PartitionPorts ports() const;
  // Held, or still closing.
  bool has(const storage::ReplicaAddress& replica) const;
  // Nobody will open it: it is not held, and has left the cluster.
  bool has_left(const storage::ReplicaAddress& replica) const;

  std::vector<Leadership> unconfirmed() const;
  // Group 0 has confirmed the desired state since these began to lead.
  void confirm(const std::vector<Leadership>& led);

 private:
  struct Replica {
    std::shared_ptr<PartitionPort> port;                            // null while it is being opened
    std::shared_ptr<PortSlot> slot = std::make_shared<PortSlot>();  // where the routes find it
    std::shared_ptr<ReplicaMailbox> mailbox;
    model::ReplicaId replica;
    uint32_t schema_version = 0;      // of the table as the replica was told of it
    std::optional<Reconfigure> told;  // the last one; in a cluster of one it is told nothing
    raft::Term confirmed_term = 0;    // the last term of leading in which group 0 confirmed the desired state
    raft::Term lead_term() const { return port ? port->lead_term() : 0; }
  };

  std::set<model::PartitionId> to_look_at(const cluster::ClusterState& before, Changes& changes) REQUIRES(mutex_);
  void look_at(const cluster::Partition* partition, model::PartitionId id, model::NodeId self, bool alone,
               const storage::ItemStore& items, Changes& changes) REQUIRES(mutex_);
  static void tell_group(Replica& here, const cluster::Partition& partition, Changes& changes);
  bool waits_for_parent(const cluster::Partition& partition, model::NodeId self, const storage::ItemStore& items) const
      REQUIRES(mutex_);
  void forget_here(model::PartitionId partition) REQUIRES(mutex_);

  mutable os::Mutex mutex_;
  bool stopped_ GUARDED_BY(mutex_) = false;
  StatePtr desired_ GUARDED_BY(mutex_);
  std::unordered_map<model::PartitionId, Replica> replicas_ GUARDED_BY(mutex_);
  PartitionPorts ports_ GUARDED_BY(mutex_);                    // the slots of `replicas_`
  std::set<model::PartitionId> closing_ GUARDED_BY(mutex_);    // replicas that go; a successor opens when its actor has ended
  std::set<model::PartitionId> awaited_ GUARDED_BY(mutex_);    // what was split off them is to be opened here, and waits for them
  std::set<model::PartitionId> unsettled_ GUARDED_BY(mutex_);  // follow() looks at them again, whatever group 0 changes
};

}  // namespace stator::actors
