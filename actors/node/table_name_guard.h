// TableNameGuard: keeps a deleted table's name from being used again while the old table may still acknowledge writes. A
// partition that is cut off from group 0 goes on serving; what it took under the name of a new table would be lost. So a table is
// created only after each partition of its predecessor has logged the deletion. Used by group 0's leader. Any thread may call
// guard(); the checks run in the turns of group 0's replica.
#pragma once

#include <memory>
#include <utility>

#include "actors/metadata/cluster_view.h"
#include "actors/router/table_drain.h"

namespace stator::actors {

class TableNameGuard {
 public:
  using Clock = TableDrain::Clock;
  TableNameGuard(const ClusterView& view, TableDrain::Ask ask)
      : view_(view), drain_(std::make_shared<TableDrain>(std::move(ask))) {}

  // The same change of tables, except that it is refused if it would use a name too early. The check is part of the evaluation,
  // so no deletion can come between the two. The router asks again until `deadline`.
  api::RequestPtr guard(api::RequestPtr request, Clock::time_point deadline);
  // Whether a new table may have the name of this deleted one. If not, a later call may know better.
  bool is_released(const model::Table& deleted, model::Stamp now);

 private:
  bool all_nodes_stay_connected(const cluster::ClusterState& state);

  const ClusterView& view_;
  const std::shared_ptr<TableDrain> drain_;
  Clock::time_point connected_since_{}, checked_{};
};

}  // namespace stator::actors
