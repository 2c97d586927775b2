// The actors of a node and all messages that they take: read this first (docs/internals/architecture.md has the diagram).
//
//   router     one a node      requests that span partitions or wait for a leader   router/router_actor.h
//   partition  one a replica   Raft and its data; as the leader, also upkeep        partition/partition_actor.h
//   metadata   one a node      members, health, leaderships, splits, scaling        metadata/metadata_actor.h
//   streams    one a node      retention, waiting readers, triggers                 streams/streams_actor.h
//   backup     one a node      backups, recovery, restores, exports, imports        backup/backup_actor.h
//   regions    with --region   definitions of global tables, reports, journals      regions/region_control.h
//
// The first two are on the request path and share CAF's worker. Their requests travel in batches through a Mailbox (mailbox.h),
// and Drain only announces a batch. The others run background jobs (scheduler.h), each on a thread of its own.
//
// Only an actor's own source file includes this: CAF's headers take seconds to compile.
#pragma once

#include <caf/all.hpp>
#include <chrono>
#include <functional>
#include <memory>
#include <string>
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
// Raft has changed the replica's role. The two alternate.
struct BecameLeader {};
struct SteppedDown {};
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
// A stream was turned on or off: call `then` once all partitions have followed.
struct AwaitStream {
  std::string table;
  std::string arn;
  std::function<void()> then;
};

}  // namespace message

template <class... Messages>
using Accepts = caf::typed_actor<caf::reacts_to<Messages>...>;
template <class... Messages>
using JobProtocolWith = Accepts<message::Tick, message::StateChanged, message::StepDone, Messages...>;

using RouterProtocol = Accepts<message::Drain, message::Tick, message::LeadersChanged>;
using PartitionProtocol = Accepts<message::Drain, message::BecameLeader, message::SteppedDown>;
using JobProtocol = JobProtocolWith<>;  // that of the backup and the regions actor
using MetadataProtocol = JobProtocolWith<message::Report, message::Join, message::Administer>;
using StreamsProtocol = JobProtocolWith<message::AwaitStream>;

}  // namespace stator::actors

// Messages never leave the process, so CAF need not serialize them.
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(stator::actors::message::Drain)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(stator::actors::message::Tick)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(stator::actors::message::LeadersChanged)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(stator::actors::message::BecameLeader)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(stator::actors::message::SteppedDown)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(stator::actors::message::StateChanged)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(stator::actors::message::StepDone)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(stator::actors::message::Report)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(stator::actors::message::Join)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(stator::actors::message::Administer)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(stator::actors::message::AwaitStream)
