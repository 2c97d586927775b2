// RegionTransport: requests between paired regions, as their users see them. Implemented over TCP by RegionLink
// (region_link.h) and in memory by the simulator. It does not read the bodies, which are messages of schemas/region.capnp and
// schemas/region_writes.capnp. docs/internals/regions.md has the protocol. Any thread; nothing blocks.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "model/protections.h"
#include "model/region.h"
#include "model/result.h"
#include "net/link/link.h"
#include "net/socket/unique_function.h"

namespace stator::net {

// The kind of a request. On the wire; never reuse a number.
enum class RegionMessage : uint16_t {
  kPrepare = 1,     // promise a ballot for a global table's definition
  kDefinition = 2,  // the sender's definition and state; answered with the receiver's
  kWrites = 3,      // a lane's batch
  kReport = 4,      // closed stamps and floors
  kForward = 5,     // a client's request that is signed for the receiving region
  kRaft = 6,        // the journal of a strongly consistent table
  kPing = 7,        // answered by the transport itself
};

// What a node does with the requests of other regions.
class RegionReceiver {
 public:
  virtual ~RegionReceiver() = default;
  // `from` is the name of a paired region, and has been authenticated. Any node of a region may receive any request, in any
  // order, and more than once if the caller retries. `reply` may be called later, on any thread; an error reaches the caller as
  // CallError::Kind::kRefused. Must not block.
  virtual void receive(const std::string& from, RegionMessage kind, LinkBody body, std::chrono::milliseconds timeout,
                       Reply reply) = 0;
};

// The state of the way to one paired region.
struct RegionReach {
  std::string region;
  bool connected = false;
  std::string error;                               // why it is not connected; empty until an attempt has failed
  std::optional<model::Protections> offered = {};  // in its latest handshake, even if that was refused as too weak
};

class RegionTransport {
 public:
  virtual ~RegionTransport() = default;
  // Who receives requests. Null: they are refused. Once this returns, the previous receiver is not called again.
  virtual void listen(RegionReceiver* /*receiver*/) {}
  // Who this region is and whom it is paired with, as group 0 has it. Replaces what was set before.
  virtual void configure(const model::Region& /*self*/, const std::vector<model::PairedRegion>& /*paired*/) {}
  virtual std::vector<RegionReach> reach() const { return {}; }
  // Sends `body`, at most kMessageBytesMax, to one node of `region`. `done` is called exactly once, on any thread, and never
  // from within this call. It fails with kNotConnected if the region is not paired or unreachable, with kRefused if either side
  // refuses the handshake, and with kFull if too much is waiting for that region.
  // The transport does not retry: callers do, after a pause.
  virtual void call(const std::string& region, RegionMessage kind, std::string body, std::chrono::milliseconds timeout,
                    CallDone done) = 0;
};

}  // namespace stator::net
