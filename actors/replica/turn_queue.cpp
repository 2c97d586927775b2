// How a queue gets a thread for its pass.
#include "actors/replica/turn_queue.h"

#include <caf/all.hpp>
#include <utility>

#include "actors/replica/turn_pass.h"
#include "actors/runtime/actor_workers.h"

namespace stator::actors {
namespace {

// A function that one of CAF's workers calls once. The worker releases the reference with which it was created.
class WorkerJob final : public caf::resumable, public caf::ref_counted {
 public:
  explicit WorkerJob(std::function<void()> work) : work_(std::move(work)) {}

  resume_result resume(caf::execution_unit* /*worker*/, size_t /*throughput*/) override {
    const os::RunningJob running(actor_workers());
    std::exchange(work_, nullptr)();
    return done;
  }
  void intrusive_ptr_add_ref_impl() override { ref(); }
  void intrusive_ptr_release_impl() override { deref(); }

 private:
  std::function<void()> work_;
};

net::PostToThread post_to_workers(caf::actor_system& system) {
  return [&system](std::function<void()> work) {
    actor_workers().set_waiting(true);
    system.scheduler().enqueue(caf::make_counted<WorkerJob>(std::move(work)).release());
    return true;
  };
}

}  // namespace

TurnQueue::TurnQueue(caf::actor_system& system, net::PostToThread post)
    : execution_unit(&system), post_(post ? std::move(post) : post_to_workers(system)) {}

std::shared_ptr<TurnQueue> TurnQueue::add_thread(net::PostToThread post) {
  auto queue = std::make_shared<TurnQueue>(system(), std::move(post));
  queue->workers_ = shared_from_this();
  const os::MutexLock lock(mutex_);
  threads_.push_back(queue);
  return queue;
}

void TurnQueue::take_overdue() {
  os::MutexLock lock(mutex_);
  const std::vector<std::weak_ptr<TurnQueue>> threads = threads_;
  lock.unlock();
  for (const auto& thread : threads) {
    if (const auto queue = thread.lock(); queue && queue->is_overdue()) add(queue->take());
  }
}

bool TurnQueue::is_overdue() {
  const os::MutexLock lock(mutex_);
  return std::exchange(has_waited_, !due_.empty());
}

void TurnQueue::add(std::span<caf::resumable* const> actors) {
  if (actors.empty()) return;
  {
    const os::MutexLock lock(mutex_);
    due_.insert(due_.end(), actors.begin(), actors.end());
    if (due_.size() != actors.size()) return;
  }
  const bool posted = post_([self = shared_from_this()] {
    TurnPass pass(self->workers_ ? self : nullptr);
    pass.add(self->workers_ ? *self->workers_ : *self, self->take());
  });
  if (!posted) workers_->add(take());
}

std::vector<caf::resumable*> TurnQueue::take() {
  const os::MutexLock lock(mutex_);
  has_waited_ = false;
  return std::exchange(due_, {});
}

}  // namespace stator::actors
