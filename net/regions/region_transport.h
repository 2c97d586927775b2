// RegionTransport: requests between paired regions, as their users see them. A RegionRouter (region_router.h) carries them, over
// TCP (region_link.h) or over the simulator's network. It does not read the bodies, which are messages of schemas/region.capnp
// and schemas/region_writes.capnp. docs/internals/regions.md has the protocol. Any thread; nothing blocks.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "model/protections.h"
#include "model/region.h"
#include "model/result.h"
#include "net/link/link.h"
#include "net/socket/unique_function.h"

namespace stator::net {

// The kind of a request. On the wire; never reuse a number.
enum class RegionMessage : uint16_t {
  kPrepare = 1,         // promise a ballot for a global table's definition
  kDefinition = 2,      // the sender's definition and state; answered with the receiver's
  kWrites = 3,          // a lane's batch
  kReport = 4,          // closed stamps and floors
  kForward = 5,         // a client's request that is signed for the receiving region
  kRaft = 6,            // the journal of a strongly consistent table
  kPing = 7,            // answered by the transport itself; empty, or the status of either node
  kRows = 8,            // a query of `stator region verify` (api/internal/replica_rows.h)
  kRelay = 9,           // a journal's message that goes by way of the third region
  kRestoreSource = 16,  // a client's restore whose source is in the receiving region; the body is that of kForward
  kArchiveRead = 17,    // a piece of the archive that such a restore may read
};

// The order in which requests are sent. Only the first one's timeout includes the time of waiting for others and of sending.
enum class RegionPriority : uint8_t {
  kUrgent,       // strongly consistent tables, the control plane, and requests of clients
  kReplication,  // new writes
  kCopy,         // stored items; their bandwidth is limited
};
inline constexpr size_t kRegionPriorities = 3;

struct RegionRequest {
  RegionMessage kind{};
  std::string body;  // at most kMessageBytesMax
  std::chrono::milliseconds timeout{};
  RegionPriority priority = RegionPriority::kUrgent;
  // Tells the senders of one kind apart, such as partitions. The success of one does not make up for the failures of another.
  uint64_t flow = 0;
};

struct RegionLinkLimits {
  size_t calls_max = 4'096;                      // of one priority to one region that are not answered
  size_t queue_bytes_max = 64 * 1024 * 1024;     // of those calls, and of the answers for one connection
  uint64_t copy_bytes_per_second = 0;            // to one region; 0: no limit
  std::chrono::milliseconds silence_max{5'000};  // for connecting with the handshake, and between two frames
  bool awaits_protections = false;               // configure() takes effect only after protect()
};

// What handshakes say and demand (api/internal/requirements.h).
struct RegionProtections {
  model::Protections offered;
  std::map<std::string, model::Protections> required;  // by the other region's name; absent: nothing
};

// What a node tells other regions about itself, twice a second.
struct RegionNodeStatus {
  std::vector<std::string> addresses = {};         // of its region's nodes
  std::vector<std::string> former_addresses = {};  // that they had earlier, or that belonged to removed nodes
  std::string problem = {};                        // why another node would serve better; empty: none
  bool strong_tables = false;                      // its region has a journal; this is not sent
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
  // Must not block.
  virtual RegionNodeStatus status() { return {}; }
};

// The state of the way to one paired region.
struct RegionReach {
  std::string region;
  bool connected = false;                          // data gets through
  bool stalled = false;                            // there is a connection, but some data does not get through
  bool refused = false;                            // one side's handshake forbids the connection, or it is cut
  std::string error;                               // why it is not connected; empty until an attempt has failed
  std::optional<model::Protections> offered = {};  // in its latest handshake, even if that was refused as too weak
  std::vector<std::string> new_addresses = {};     // that it has reported, and that should replace the stored ones
};

class RegionTransport {
 public:
  virtual ~RegionTransport() = default;
  // Who receives requests. Null: they are refused. Once this returns, the previous receiver is not called again.
  virtual void listen(RegionReceiver* /*receiver*/) {}
  // Who this region is and whom it is paired with, as group 0 has it. Replaces what was set before.
  virtual void configure(const model::Region& /*self*/, const std::vector<model::PairedRegion>& /*paired*/) {}
  virtual std::vector<RegionReach> reach() const { return {}; }
  // Sends a request to one node of `region`. `done` is called exactly once, on any thread, and never from within this call. It
  // fails with kNotConnected if the region is not paired or unreachable, with kRefused if either side refuses the handshake, and
  // with kFull if too much is waiting for that region. The transport does not retry: callers do, after a pause.
  virtual void send(const std::string& region, RegionRequest request, CallDone done) = 0;
  // The same for an urgent request.
  void call(const std::string& region, RegionMessage kind, std::string body, std::chrono::milliseconds timeout, CallDone done) {
    send(region, {kind, std::move(body), timeout}, std::move(done));
  }
};

}  // namespace stator::net
