// TurnQueue: the replicas of a node that have input and wait for a thread. Instead of waking the actor of each, it wakes one,
// which runs a pass (turn_pass.h) over all that wait. The next actor is woken only after that one has started. So an idle worker
// starts at once, and passes grow while all workers are busy. On few cores, the HTTP thread is asked instead of an actor.
//
// A mailbox wakes its replica once until it is emptied, so the number of replicas bounds the queue. Thread-safe.
#pragma once

#include <atomic>
#include <cstddef>
#include <deque>
#include <functional>
#include <memory>
#include <span>

#include "os/mutex.h"

namespace stator::actors {

class Turns;

// The thread that reads requests, on a node that works in place.
class HomeThread {
 public:
  using Post = std::function<void(std::function<void()>)>;
  // `post` runs each function on the thread, soon. Null means that the thread is ending; what was posted before still runs.
  void set(Post post);
  // Returns false if there is no such thread.
  bool post(std::function<void()> work);

 private:
  os::Mutex mutex_;
  Post post_ GUARDED_BY(mutex_);
};

class TurnQueue : public std::enable_shared_from_this<TurnQueue> {
 public:
  // `home` outlives the replicas, and is null where actors run all passes. `workers` is the number of CAF's threads.
  explicit TurnQueue(HomeThread* home = nullptr, size_t workers = 1)
      : home_(home), spare_workers_(static_cast<int>(workers) - 1) {}

  void add(std::span<const std::shared_ptr<Turns>> replicas);
  // Has the replica's own actor run its next turn, outside any pass.
  void run_alone(Turns& replica);
  // Does what the replica's actor was woken for.
  void run_on_actor(Turns& replica);
  // The replica's actor has ended. If it was to run a pass, another one does.
  void remove(Turns& replica);

 private:
  void call_thread();
  bool call_home();
  void call_actor();
  void run_pass(bool in_place);

  HomeThread* const home_;
  std::atomic<int> spare_workers_;  // see TurnPass
  os::Mutex mutex_;
  std::deque<std::shared_ptr<Turns>> due_ GUARDED_BY(mutex_);
  // Who has been asked to run a pass, and has not started yet.
  const Turns* called_actor_ GUARDED_BY(mutex_) = nullptr;
  bool called_home_ GUARDED_BY(mutex_) = false;
};

}  // namespace stator::actors
