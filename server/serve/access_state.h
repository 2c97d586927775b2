// AccessState: what group 0 holds to what the guard decides by: receives each change (NodeOptions::state_changed), and makes the
// directory again if one of its documents has changed.
#pragma once

#include <memory>

#include "cluster/metadata/cluster_state.h"
#include "model/master_key.h"
#include "net/gateway/access_guard.h"
#include "os/mutex.h"

namespace stator::server {

class AccessState {
 public:
  // `keys`: null where the node has no master key: then no user's key opens. `guard` outlives this.
  AccessState(net::AccessGuard& guard, std::shared_ptr<const model::MasterKeys> keys) : guard_(guard), keys_(std::move(keys)) {}

  // One call at a time.
  void changed(std::shared_ptr<const cluster::ClusterState> state);
  // Opens all secrets again, after the master keys were reloaded. Any thread, as is the next.
  void keys_changed();
  // Null before the first change.
  std::shared_ptr<const cluster::ClusterState> state() const;

 private:
  void apply(std::shared_ptr<const cluster::ClusterState> state) REQUIRES(mutex_);

  net::AccessGuard& guard_;
  const std::shared_ptr<const model::MasterKeys> keys_;
  mutable os::Mutex mutex_;
  std::shared_ptr<const cluster::ClusterState> state_ GUARDED_BY(mutex_);
  std::shared_ptr<const access::Directory> directory_ GUARDED_BY(mutex_);
};

}  // namespace stator::server
