// RegionControl: the control plane of a node that belongs to a named region. It receives all requests of other regions and hands
// on those that are not its own, takes clients' changes of global tables to the other members, and owns the actor with the
// DefinitionJobs. Any thread.
#pragma once

#include <functional>
#include <memory>

#include "actors/regions/definition_jobs.h"
#include "api/json.h"
#include "monitoring/problems.h"

namespace stator::actors {

struct ArchiveServices;
class JournalService;
class RegionArchiveServer;
class Replicator;

class RegionControl final : private net::RegionReceiver {
 public:
  // `context` is used until stop().
  RegionControl(NodeContext& context, RegionOptions options, std::shared_ptr<Replicator> replicator,
                std::shared_ptr<JournalService> journals, DamageCheck::Services damage);

  // Spawns `actor`, which the caller ticks and stops, and begins to receive. `self` is this node's id, or none yet.
  // `in_touch` says whether the node knows a leader of group 0. Other regions restore from `archive`.
  void start(JobActor& actor, const JobRuntime& runtime, const ArchiveServices& archive, std::function<model::NodeId()> self,
             std::function<bool()> in_touch);
  void stop();

  // Wraps the callback of a request that changes tables.
  net::Done with_agreement(const api::RequestPtr& request, const net::CallContext& call, net::Done done);
  void write_status(api::json::Writer& out) const;
  monitoring::Problems problems() const;

 private:
  void receive(const std::string& from, net::RegionMessage kind, net::LinkBody body, std::chrono::milliseconds timeout,
               net::Reply reply) override;
  net::RegionNodeStatus status() override;

  NodeContext& context_;
  const RegionOptions options_;
  const std::shared_ptr<Replicator> replicator_;
  const std::shared_ptr<JournalService> journals_;
  const DamageCheck::Services damage_;
  const ProgressOf progress_;
  const std::shared_ptr<DefinitionAgent> agent_;
  std::function<bool()> in_touch_;  // constant after start(), as is the next
  std::shared_ptr<RegionArchiveServer> archive_;
};

}  // namespace stator::actors
