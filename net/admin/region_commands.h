// RegionCommands: what `stator region` and the launcher ask of a node, by POST /regions on its admin port. The body has "command"
// (show, add, list, remove, cut, heal or delay) and the members of a region's description (api/regions/region_records.h), or
// "name", "force" and "delay_ms". The commands verify and repair are those of replica_verifier.h.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "api/regions/pairing.h"
#include "cluster/metadata/cluster_state.h"
#include "net/admin/admin_route.h"
#include "net/gateway/dispatcher.h"
#include "net/regions/region_transport.h"

namespace stator::net {

class RegionCommands {
 public:
  struct Options {
    std::string authority_file;                                           // of --region-certs; empty: this region speaks no TLS
    std::function<std::shared_ptr<const cluster::ClusterState>()> state;  // null once the node is stopping
    RegionTransport& transport;
  };
  // `dispatcher` outlives this, and this outlives the answers of `dispatcher`.
  RegionCommands(Dispatcher& dispatcher, Options options) : dispatcher_(dispatcher), options_(std::move(options)) {}

  // Any thread; `done` is called once, on any.
  void run(const std::string& body, AdminDone done);

 private:
  api::Result<void> check_description(const model::Region& region) const;
  // Answers once this node has group 0's newest state.
  void answer(bool show, AdminDone done);
  AdminReply description(const cluster::ClusterState& state) const;

  Dispatcher& dispatcher_;
  const Options options_;
};

}  // namespace stator::net
