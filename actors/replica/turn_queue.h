// TurnQueue: actors that have input and wait for a thread. A node has one for CAF's workers, and one for each HTTP thread. It
// asks its thread for one pass (turn_pass.h) over all that wait, and asks again only after that has started. So an idle worker
// starts at once, and passes grow while all are busy.
//
// CAF schedules an actor once until it has run, so the number of actors bounds the queue. Thread-safe.
#pragma once

#include <caf/execution_unit.hpp>
#include <functional>
#include <memory>
#include <span>
#include <vector>

#include "net/gateway/dispatcher.h"
#include "os/mutex.h"

namespace stator::actors {

class TurnQueue final : public caf::execution_unit, public std::enable_shared_from_this<TurnQueue> {
 public:
  // The queue of the system's workers. Only tests and add_thread() give it a `post`.
  explicit TurnQueue(caf::actor_system& system, net::PostToThread post = nullptr);

  // These two are for the workers' queue.
  // Returns a queue for one thread. Once that thread has ended, the workers take its actors.
  std::shared_ptr<TurnQueue> add_thread(net::PostToThread post);
  // Call it at each tick. The workers take the actors that have waited for their thread since the last one, because nobody else
  // can run those, and they may have to send heartbeats.
  void take_overdue();

  // Each actor comes with the reference that CAF adds when it schedules one.
  void add(std::span<caf::resumable* const> actors);
  void exec_later(caf::resumable* actor) override { add({&actor, 1}); }

 private:
  std::vector<caf::resumable*> take();
  bool is_overdue();

  std::shared_ptr<TurnQueue> workers_;  // null in their own queue
  const net::PostToThread post_;
  os::Mutex mutex_;
  std::vector<caf::resumable*> due_ GUARDED_BY(mutex_);  // a pass has been asked for unless this is empty
  bool has_waited_ GUARDED_BY(mutex_) = false;           // some of those were there at the last tick
  std::vector<std::weak_ptr<TurnQueue>> threads_ GUARDED_BY(mutex_);
};

}  // namespace stator::actors
