// Turns: the right to run a replica's driver, one thread at a time. As a rule its actor does, where it is woken. On a machine
// with few cores a hand-over to another thread takes longer than a turn: there the thread that brings work runs the turn itself
// (TurnsHere), and the HTTP thread runs those that other threads bring (HomeThread). Turns that may be long always go to the
// actor, since those threads serve everybody. Any thread.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <vector>

#include "actors/replica/replica_driver.h"
#include "actors/runtime/inbox.h"
#include "actors/runtime/waker.h"
#include "os/mutex.h"

namespace stator::actors {

// The actor that a Turns belongs to.
class TurnsActor : public Waker {
 public:
  // Called by whichever thread ran the turn, in the order of the turns.
  virtual void role_changed(bool leads) = 0;
};

class Turns : public std::enable_shared_from_this<Turns> {
 public:
  // `home` outlives this, and is null where actors take all turns.
  Turns(std::unique_ptr<ReplicaDriver> driver, HomeThread* home) : home_(home), driver_(std::move(driver)) {}
  // Before the first wake(): whose actor it is.
  void belongs_to(std::unique_ptr<TurnsActor> actor) { actor_ = std::move(actor); }

  // There is something in the mailbox: who runs a turn now takes another one; else this thread will, where it runs turns; else
  // the home thread, else the actor.
  void wake();
  void wake_actor() { actor_->wake(); }
  // Takes turns until nothing is left, `most` at most. False: something is left, and nobody takes it. True as well where another
  // thread runs them, and goes on.
  [[nodiscard]] bool run(int most);

  void end_actor() { actor_->end(); }
  // The driver ends, after the turn that is run now.
  void end();

 private:
  // False: the turn may be long, and this thread is not the actor's.
  bool take_turn();

  HomeThread* const home_;
  std::unique_ptr<TurnsActor> actor_;
  std::atomic<uint32_t> asked_{0};  // not 0: a thread runs turns; it goes on where this rose meanwhile
  os::Mutex mutex_;                 // held over a turn: only end() waits for it
  std::unique_ptr<ReplicaDriver> driver_ GUARDED_BY(mutex_);
  bool leads_ GUARDED_BY(mutex_) = false;             // as the actor was told
  int64_t long_until_ms_ GUARDED_BY(mutex_) = 0;      // until then, on the steady clock, its turns count as long
  int64_t measured_until_ms_ GUARDED_BY(mutex_) = 0;  // until then, the processor time of its turns is measured
};

// While it exists, its thread runs the turns of the replicas that it wakes. The thread holds no lock.
class TurnsHere {
 public:
  // REQUIRES: the thread has none yet.
  TurnsHere();
  // What is left goes to the actors.
  ~TurnsHere();
  TurnsHere(const TurnsHere&) = delete;
  TurnsHere& operator=(const TurnsHere&) = delete;

  // This thread's; null: it has other things to do.
  static TurnsHere* current();

  // False: there is enough to do here.
  bool add(std::shared_ptr<Turns> turns);
  void run();

 private:
  std::vector<std::shared_ptr<Turns>> due_;
};

// Wakes the replicas whose mailboxes have filled. `in_place`: this thread runs their turns.
void wake_all(const std::vector<std::shared_ptr<ReplicaMailbox>>& mailboxes, bool in_place);

// The thread that runs turns which no thread with time has brought: the one that reads requests, once there is one.
class HomeThread {
 public:
  using Post = std::function<void(std::function<void()>)>;
  // `post` runs each function on the thread, soon. Null: there is none any more; what was posted before still runs.
  void set(Post post);
  // False: there is none.
  bool run(std::shared_ptr<Turns> turns);

 private:
  void run_due();

  os::Mutex mutex_;
  Post post_ GUARDED_BY(mutex_);
  // The thread often runs as soon as it is woken, while mutex_ is still held. So it takes these without that lock.
  Inbox<std::shared_ptr<Turns>> due_;
  std::atomic<size_t> due_count_{0};
};

}  // namespace stator::actors
