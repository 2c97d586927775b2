// All messages that the actors of a node take. actors/README.md says what each actor is for.
//
// The routers and partitions are on the request path. Their inputs travel in batches through a Mailbox (mailbox.h), and Drain
// only announces a batch. The other actors run background jobs (scheduler.h), each on a thread of its own.
//
// Only an actor's own source file includes this: CAF's headers take seconds to compile.
#pragma once

#include <caf/all.hpp>
#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <type_traits>
#include <vector>

#include "cluster/wire/request_wire.h"
#include "model/ids.h"
#include "net/link/link.h"

namespace stator::actors {
namespace message {

// The Mailbox is not empty.
struct Drain {};
// Time has passed. At most one is pending.
struct Tick {
  std::chrono::steady_clock::time_point now;
};
// These partitions have another leader, or none.
struct LeadersChanged {
  std::vector<model::PartitionId> partitions;
};
// Group 0 has a new state, or this node has begun or ceased to lead it. The metadata actor also gets it when the link's
// connections change. At most one is pending.
struct StateChanged {};
// A job's asynchronous or blocking step has ended, or a continuation waits. At most one is pending.
struct StepDone {};
// What a node leads, and what its tables consume. Sent only where group 0 is led.
struct Report {
  model::NodeId from;
  std::shared_ptr<const cluster::Report> report;
};
// A request as it came over the link.
struct LinkRequest {
  net::LinkBody body;
  std::chrono::steady_clock::time_point deadline;
  std::shared_ptr<net::Reply> reply;
};
// A node wants to be admitted, or to update its addresses and version.
struct Join : LinkRequest {};
// Decommission a node, give up a data folder, finalize a version, or split a table.
struct Administer : LinkRequest {};
// A stream was turned on or off: call `then` once all partitions have followed, or with false if they have not in time.
struct AwaitStream {
  std::string table;
  std::string arn;
  std::function<void(bool followed)> then;
};

}  // namespace message

template <class... Messages>
using Accepts = caf::typed_actor<caf::reacts_to<Messages>...>;
template <class... Messages>
using JobProtocolWith = Accepts<message::Tick, message::StateChanged, message::StepDone, Messages...>;

// A router's batches have the steps of the requests that it owns, and calls to be parked (router/router_actor.h).
using RouterProtocol = Accepts<message::Drain, message::Tick, message::LeadersChanged>;
using PartitionProtocol = Accepts<message::Drain>;
using JobProtocol = JobProtocolWith<>;  // that of the backup and the regions actor
using MetadataProtocol = JobProtocolWith<message::Report, message::Join, message::Administer>;
using StreamsProtocol = JobProtocolWith<message::AwaitStream>;

template <class... Kinds>
struct Inputs {
  template <class Kind>
  static constexpr bool kHas = (std::is_same_v<Kind, Kinds> || ...);
};

// The inputs in a partition's batches, by the role that takes them. replica/replica_input.h describes them. A role parks or
// refuses those of the other one.
using LeaderTakes = Inputs<struct WriteCall, struct ReadCall, struct MetadataCall, struct Step, struct Transfer,
                           struct WriteMemory, struct UpkeepTick, struct DesiredSplit, struct AwaitIndexes, struct Resume>;
using FollowerTakes = Inputs<struct Step, struct Campaign>;
using BothRolesTake =
    Inputs<struct Tick, struct PeerLost, struct Persisted, struct Applied, struct ItemsSynced, struct RowsLoaded,
           struct LogLoaded, struct Room, struct Configure, struct Reconfigure, struct BeReluctant, struct NodeHung, struct Run>;

}  // namespace stator::actors

// Messages never leave the process, so CAF need not serialize them.
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(stator::actors::message::Drain)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(stator::actors::message::Tick)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(stator::actors::message::LeadersChanged)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(stator::actors::message::StateChanged)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(stator::actors::message::StepDone)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(stator::actors::message::Report)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(stator::actors::message::Join)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(stator::actors::message::Administer)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(stator::actors::message::AwaitStream)
