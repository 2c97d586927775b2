// The router actors of a node, one for each of CAF's workers. Each owns some of the requests that have several steps
// (routed_request.h), and some of the calls that wait for a leader. A request with a single step has no state to own, and goes
// straight to its partition (router.h). Private to the router.
#pragma once

#include <atomic>
#include <cstddef>
#include <memory>
#include <vector>

#include "actors/replica/turn_queue.h"
#include "actors/router/routed_request.h"
#include "actors/router/waiting_calls.h"

namespace stator::actors {

// The actors as other threads see them.
class RouterActors {
 public:
  explicit RouterActors(WaitingCalls::Retry retry);
  ~RouterActors();
  RouterActors(const RouterActors&) = delete;
  RouterActors& operator=(const RouterActors&) = delete;

  // Before any of the other calls but stop().
  void start(const std::shared_ptr<TurnQueue>& workers, size_t count);
  void stop();

  // The mailbox of the router whose turn it is to take a new request or call. Callbacks may keep it after the router has ended.
  const std::shared_ptr<RouterMailbox>& next();
  // These send no message to a router at which nothing waits.
  void leaders_changed(const std::vector<model::PartitionId>& partitions);
  void tick();
  bool has_waiting_calls() const;

 private:
  struct Port;
  class Actor;

  const WaitingCalls::Retry retry_;
  std::vector<std::unique_ptr<Port>> ports_;
  std::atomic<size_t> turn_{0};
  std::atomic<size_t> parked_bytes_{0};  // at all routers
};

}  // namespace stator::actors
