// SilenceWatch finds the peers whose heartbeats have stopped, sooner than the link gives them up. It reads no clock, and belongs
// to the link's thread.
#pragma once

#include <chrono>
#include <map>
#include <utility>
#include <vector>

#include "model/ids.h"

namespace stator::actors {

class SilenceWatch {
 public:
  using Time = std::chrono::steady_clock::time_point;

  explicit SilenceWatch(std::chrono::milliseconds timeout) : timeout_(timeout) {}

  void record_heartbeat(model::NodeId peer, Time now) { last_heartbeats_[peer] = now; }

  // Returns a peer once for each silence that lasts for the timeout. Call it about every 50 ms.
  std::vector<model::NodeId> take_silent(Time now) {
    // After this thread has stood still, the heartbeats may be waiting in its sockets.
    const bool stood_still = now - std::exchange(checked_, now) > kCheckIntervalMax;
    std::vector<model::NodeId> silent;
    for (auto& [peer, last] : last_heartbeats_) {
      if (stood_still) last = now;
      if (now - last >= timeout_) silent.push_back(peer);
    }
    for (const model::NodeId peer : silent) last_heartbeats_.erase(peer);
    return silent;
  }

 private:
  static constexpr std::chrono::milliseconds kCheckIntervalMax{250};

  const std::chrono::milliseconds timeout_;
  std::map<model::NodeId, Time> last_heartbeats_;
  Time checked_;
};

}  // namespace stator::actors
