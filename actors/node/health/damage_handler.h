// DamageHandler: a node with a damaged store leads nothing, and asks group 0's leader whether the cluster can do without the
// damaged data (cluster/metadata/condemn_plan.h). For damaged table files, that is the replicas that lost rows; once they are
// gone, the process restarts and rewrites the files (storage/table_repair.h). For other damage, the folder is marked and the
// process restarts without it (server/serve/replace_store.h). A cluster of one goes on with what is intact. Its steps begin on
// the metadata actor.
#pragma once

#include <string>
#include <vector>

#include "actors/metadata/metadata_actor.h"
#include "actors/node/bootstrap.h"

namespace stator::actors {

class DamageHandler {
 public:
  DamageHandler(const ClusterView& view, const NodeStorage& storage, const Bootstrap& bootstrap, MetadataActor& metadata)
      : view_(view), storage_(storage), bootstrap_(bootstrap), metadata_(metadata) {}

  std::vector<Job> jobs();

 private:
  void contain(const JobStep& step) const;
  // These run on a reader, since they may read a table file.
  void repair(const JobStep& step, const std::string& damage);
  void ask_for_release(const JobStep& step, const std::string& damage, std::vector<model::ReplicaId> replicas);
  void restart_when_spared(const JobStep& step);
  // Logs `text` unless it was the last that `last` has seen.
  static void warn_once(std::string& last, const std::string& text);

  const ClusterView& view_;
  const NodeStorage& storage_;
  const Bootstrap& bootstrap_;
  MetadataActor& metadata_;
  // These belong to the running step of repair().
  std::string logged_plan_;
  std::string logged_refusal_;
  int spared_steps_ = 0;  // in a row, in which the cluster could have done without this process
};

}  // namespace stator::actors
