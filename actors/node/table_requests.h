// TableRequests: operations on tables, which group 0 answers. Any thread; never blocks.
#pragma once

#include <optional>
#include <utility>

#include "actors/metadata/cluster_view.h"
#include "actors/node/health/node_health.h"
#include "actors/node/table_name_guard.h"
#include "actors/router/router.h"
#include "actors/streams/streams_actor.h"

namespace stator::actors {

class TableRequests {
 public:
  TableRequests(ClusterView& view, NodeHealth& health, StreamsActor& streams, bool has_archive, TableDrain::Ask ask_drained)
      : view_(view), health_(health), streams_(streams), has_archive_(has_archive), names_(view, std::move(ask_drained)) {}

  // Changes go through `router` to group 0's leader. Reads are answered here, once this node's state is fresh.
  void execute(Router& router, api::RequestPtr request, const net::CallContext& context, net::Done done);
  // Fails unless this node leads group 0.
  void change_here(api::RequestPtr request, std::optional<cluster::RequestId> id, TableNameGuard::Clock::time_point deadline,
                   net::Done done);

 private:
  void read_here(api::RequestPtr request, net::Done done);
  void answer_change(const api::Request& request, api::Result<api::Answer> result, net::Done done);

  ClusterView& view_;
  NodeHealth& health_;
  StreamsActor& streams_;
  const bool has_archive_;
  TableNameGuard names_;
};

}  // namespace stator::actors
