// SplitCoordinator: the part of splitting that takes more than one node (docs/internals/splits.md). Leaders check whether their
// partitions have become too large, and say where they would split them; group 0's leader records splits and does what operators
// ask. The decisions are in cluster/metadata/split_plan.h. It has no state, so copies may outlive the original. Any thread.
#pragma once

#include <functional>

#include "actors/metadata/cluster_view.h"
#include "actors/runtime/job.h"
#include "cluster/wire/administer_messages.h"

namespace stator::actors {

class SplitCoordinator {
 public:
  // All outlive it.
  SplitCoordinator(const ClusterView& view, storage::ItemStore& items, storage::ReaderPool& readers)
      : view_(view), items_(items), readers_(readers) {}

  // Checks whether the partitions led here have become too large. Their reports then ask for a split.
  void check_partitions(const JobStep& step) const;
  // On group 0's leader: records the splits that these leaders have carried out.
  void record(const cluster::Report& report) const;
  // On group 0's leader. The operator repeats `request` until the table has enough partitions; each time the largest one that is
  // not splitting yet begins to.
  void answer_operator(const cluster::AdministerRequest& request, net::Reply reply) const;
  // On a partition's leader: tells group 0's leader where the partition would split.
  void answer_split_point(const net::LinkBody& body, net::Reply reply) const;

 private:
  // A result without a partition means: ask again.
  void ask_split_point(model::PartitionId partition, std::function<void(cluster::SplitPoint)> found) const;

  const ClusterView& view_;
  storage::ItemStore& items_;
  storage::ReaderPool& readers_;
};

}  // namespace stator::actors
