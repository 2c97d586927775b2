// DefinitionAgent: carries the steps of the agreement on definitions (api/regions/definition_step.h) between this region's group
// 0 and the other regions. Every node has one: it proposes for the clients that call it, and answers the regions that reach it.
// It keeps no state beyond the calls in progress. Any thread.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "actors/runtime/node_context.h"
#include "api/regions/proposal.h"
#include "net/regions/region_transport.h"

namespace stator::actors {

class DefinitionAgent : public std::enable_shared_from_this<DefinitionAgent> {
 public:
  // Both are used until stop().
  DefinitionAgent(NodeContext& context, net::RegionTransport& transport) : context_(context), transport_(transport) {}
  // Calls in progress fail at their next step.
  void stop() { stopped_ = true; }

  // Runs Prepare and commit, with a few more attempts if it is outbid. `call` has the deadline, and the request id under which
  // the commit is remembered.
  void propose(api::DefinitionChange change, net::CallContext call, net::Done done);
  // For a client's change of tables: if its result is needs_agreement(), the returned callback proposes it instead of answering.
  net::Done propose_if_needed(api::RequestPtr request, const net::CallContext& call, net::Done done);

  // A failure arrives as Verdict::kBusy.
  using Answered = std::function<void(api::StepAnswer)>;
  void run_here(const api::DefinitionStep& step, Answered answered);
  void offer(const std::string& region, const api::DefinitionStep& step, Answered answered);
  // Takes kPrepare and kDefinition.
  void receive(const std::string& from, net::RegionMessage kind, const std::string& body, net::Reply reply);

  // Unique, not 0, and of api::kGlobalIdBits bits.
  uint64_t fresh_id();

 private:
  struct Attempt;
  using AttemptPtr = std::shared_ptr<Attempt>;
  void execute(const api::DefinitionStep& step, std::optional<net::CallContext> call, net::Done done);
  void propose_if_empty(api::DefinitionChange change, const net::CallContext& call, net::Done done);
  void begin(const AttemptPtr& attempt, const api::Ballot& above);
  void ask_next(const AttemptPtr& attempt);
  void conclude(const AttemptPtr& attempt);
  void update_alone(const AttemptPtr& attempt, api::Error error);
  void give_up(const AttemptPtr& attempt, api::Error error);

  NodeContext& context_;
  net::RegionTransport& transport_;
  std::atomic<bool> stopped_{false};
};

}  // namespace stator::actors
