// ClusterOptions: how a node takes part in a cluster of several.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "actors/runtime/ticker.h"
#include "cluster/wire/node_profile.h"
#include "model/ids.h"
#include "net/link/link_identity.h"
#include "net/link/link_tls.h"

namespace stator::actors {

struct ClusterOptions {
  model::NodeId node;  // none: the data folder's, or for a new folder the one that the cluster assigns
  std::string zone;
  net::LinkAddress listen;             // the port is not 0: peers remember it
  std::vector<net::LinkAddress> join;  // whom to ask if the data folder is new
  net::LinkTls tls = {};               // between nodes
  std::string client_address;          // URLs, for people and tools
  std::string admin_address;
  std::string version;
  // A node that is silent for so many seconds has its replicas rebuilt elsewhere; 0: never.
  uint32_t replace_dead_after_s = 300;
  // Raft's clock: heartbeats and timeouts are counted in ticks. Longer where nodes are far apart.
  std::chrono::milliseconds tick = kTick;
  // The peer at that address belongs to the cluster that recovery made of this one: the process should end. On the link's thread.
  std::function<void(const std::string& address)> replaced = nullptr;
  // What has to agree with the other nodes. Any thread. If it is null, nothing is compared.
  std::function<cluster::NodeProfile()> profile = nullptr;
};

}  // namespace stator::actors
