// Which thread is asked to run the waiting replicas, and how long its pass lasts.
#include "actors/replica/turn_queue.h"

#include <algorithm>
#include <utility>

#include "actors/replica/turn_pass.h"
#include "actors/replica/turns.h"
#include "actors/runtime/actor_workers.h"
#include "actors/runtime/clock.h"
#include "model/assert.h"

namespace stator::actors {
namespace {

// A pass that has lasted this long asks another worker to share the rest.
constexpr uint64_t kPassHelpMicros = 500;

}  // namespace

void HomeThread::set(Post post) {
  const os::MutexLock lock(mutex_);
  post_ = std::move(post);
}

bool HomeThread::post(std::function<void()> work) {
  const os::MutexLock lock(mutex_);
  if (post_) post_(std::move(work));
  return post_ != nullptr;
}

void TurnQueue::add(std::span<const std::shared_ptr<Turns>> replicas) {
  {
    const os::MutexLock lock(mutex_);
    for (const std::shared_ptr<Turns>& replica : replicas) {
      STATOR_ASSERT(&replica->queue() == this, "a batch has the replicas of one node");
      if (!replica->ended_) due_.push_back(replica);
    }
  }
  call_thread();
}

void TurnQueue::run_alone(Turns& replica) {
  {
    const os::MutexLock lock(mutex_);
    if (replica.ended_) return;
    ++replica.actor_calls_;
  }
  replica.actor_->wake();
}

void TurnQueue::run_on_actor(Turns& replica) {
  const os::RunningJob running(actor_workers());
  os::MutexLock lock(mutex_);
  STATOR_ASSERT(replica.actor_calls_ != 0, "only the queue wakes an actor");
  const bool runs_pass = called_actor_ == &replica;
  if (runs_pass) called_actor_ = nullptr;
  lock.unlock();
  if (runs_pass) {
    run_pass(/*in_place=*/false);
  } else {
    net::LinkBurst responses;
    const net::LinkBurst::Use use(responses);
    replica.run();
  }
  lock.lock();
  --replica.actor_calls_;
  lock.unlock();
  call_thread();
}

void TurnQueue::remove(Turns& replica) {
  {
    const os::MutexLock lock(mutex_);
    replica.ended_ = true;
    std::erase_if(due_, [&replica](const std::shared_ptr<Turns>& due) { return due.get() == &replica; });
    if (called_actor_ == &replica) called_actor_ = nullptr;
    actor_workers().set_waiting(false);
  }
  call_thread();
}

void TurnQueue::call_thread() {
  if (home_ == nullptr || !call_home()) call_actor();
}

// Returns false if the home thread is gone, or has more than a pass to do.
bool TurnQueue::call_home() {
  {
    const os::MutexLock lock(mutex_);
    if (due_.size() > 2 * kPassTurnsMax) return false;
    if (due_.empty() || std::exchange(called_home_, true)) return true;
  }
  const auto end_call = [this] {
    const os::MutexLock lock(mutex_);
    called_home_ = false;
  };
  const bool posted = home_->post([self = shared_from_this(), end_call] {
    end_call();
    self->run_pass(/*in_place=*/true);
    self->call_thread();
  });
  if (!posted) end_call();
  return posted;
}

// A busy actor would make the others wait although a worker may be idle. If all are busy, the first to finish calls again.
void TurnQueue::call_actor() {
  os::MutexLock lock(mutex_);
  if (called_actor_ != nullptr) return;
  const auto idle = std::ranges::find_if(due_, [](const std::shared_ptr<Turns>& due) { return due->actor_calls_ == 0; });
  if (idle == due_.end()) return;
  const std::shared_ptr<Turns> replica = *idle;
  called_actor_ = replica.get();
  actor_workers().set_waiting(true);
  ++replica->actor_calls_;
  lock.unlock();
  replica->actor_->wake();
}

// Replicas are taken one at a time, so other workers can take the rest if a turn is unexpectedly slow.
void TurnQueue::run_pass(bool in_place) {
  TurnPass pass(in_place ? nullptr : &spare_workers_);
  const uint64_t help_at = steady_micros() + kPassHelpMicros;
  for (bool last = false; !last;) {
    os::MutexLock lock(mutex_);
    if (due_.empty()) break;
    const std::shared_ptr<Turns> replica = std::move(due_.front());
    due_.pop_front();
    last = due_.empty() || pass.is_nearly_over();
    lock.unlock();
    if (!last && !in_place && steady_micros() >= help_at) call_actor();
    pass.run(*replica, last);
  }
  pass.finish();
}

}  // namespace stator::actors
