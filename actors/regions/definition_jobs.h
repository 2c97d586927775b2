// DefinitionJobs: the background work of a region's control plane. Every node registers its region address, tells the
// transport whom the region is paired with, and stores the new addresses that those report. Group 0's leader runs a
// DefinitionKeeper for each global table, stores the protections that other regions have gained, and clears away expired
// reservations and the pairings that were removed by force. It belongs to one actor.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "actors/regions/damage_check.h"
#include "actors/regions/definition_agent.h"
#include "actors/regions/region_options.h"
#include "actors/runtime/job_actor.h"
#include "actors/runtime/scheduler.h"
#include "api/regions/definition_keeper.h"
#include "api/regions/pairing.h"
#include "cluster/regions/progress.h"

namespace stator::actors {

// What the partitions of all members have reported about a table. Any thread.
using ProgressOf = std::function<cluster::TableProgress(const model::Table&)>;

class DefinitionJobs final : public JobOwner {
 public:
  // `self` is this node's id; none while it is joining.
  DefinitionJobs(Scheduler& scheduler, NodeContext& context, RegionOptions options, std::shared_ptr<DefinitionAgent> agent,
                 std::function<model::NodeId()> self, ProgressOf progress, DamageCheck::Services damage);
  void state_changed() override;

 private:
  struct Keeper;
  struct KeptTable {
    api::ReplicaFacts facts;  // without the progress
    std::shared_ptr<Keeper> keeper;
  };
  void follow_pairings(const api::TableView& tables);
  void follow_tables(const api::TableView& tables);
  void register_address(const JobStep& step);
  void store_new_addresses(const JobStep& step);
  void note_protections(const JobStep& step);
  void keep(const std::string& table, const JobStep& step);
  // False while the table may have unreadable items that its definition does not show yet.
  bool check_damage(const cluster::ClusterState& state, const model::Table& table, bool about_to_remove, const JobStep& step);
  void add_progress(const cluster::ClusterState& state, const model::Table& table, api::ReplicaFacts& facts) const;
  void propose(api::DefinitionChange change, const api::ReplicaFacts& facts, const JobStep& step);
  void clear_away(const JobStep& step);
  void change_regions(const api::PairingStep& change, const JobStep& step);

  Scheduler& scheduler_;
  NodeContext& context_;
  const RegionOptions options_;
  const std::shared_ptr<DefinitionAgent> agent_;
  const std::function<model::NodeId()> self_;
  const ProgressOf progress_;
  DamageCheck damage_;
  const Continuations actor_{scheduler_.post()};

  model::Region own_;  // as the transport was told last, with the next
  std::vector<model::PairedRegion> paired_;
  std::map<std::string, KeptTable> kept_;  // by table name; empty unless this node leads group 0
  std::vector<std::string> abandoned_;     // tables that have a promise and are not global
};

}  // namespace stator::actors
