// MetadataLease: a bound on how old a node's knowledge of users and policies may be. A node that is cut off from group 0's
// leader, or was paused, would otherwise go on serving a user who has been removed. The lease is renewed by use, so an idle
// cluster sends nothing for it. Any thread.
#pragma once

#include <atomic>
#include <chrono>

#include "api/error.h"
#include "net/gateway/dispatcher.h"

namespace stator::net {

// With the one second in which long-lived readers ask again, a revoked right ends within 5 s (docs/operate/security.md).
inline constexpr std::chrono::milliseconds kMetadataLeaseTime{4'000};
inline constexpr std::chrono::milliseconds kMetadataLeaseRenewal{1'000};

class MetadataLease {
 public:
  using Clock = std::chrono::steady_clock;
  using Then = UniqueFunction<void(api::Result<void>)>;

  // For a node of a cluster; a single process always knows the newest state. No call may follow the node's destruction.
  void attach(Dispatcher& node) { node_ = &node; }
  bool attached() const { return node_ != nullptr; }

  // Whether this node had all of group 0's changes at some time within the lease. Starts a renewal if one is due.
  bool valid(Clock::time_point now);
  // Calls `then` exactly once, on any thread: when this node has all changes that were acknowledged before, or with the error.
  // REQUIRES: attached().
  void renew(Clock::time_point now, Then then);

 private:
  std::atomic<Dispatcher*> node_{nullptr};
  std::atomic<Clock::time_point> confirmed_{Clock::time_point::min()};  // when the last successful renewal began
  std::atomic<bool> renewing_{false};                                   // by valid()
};

}  // namespace stator::net
