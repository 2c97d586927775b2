// Admits waiting work as memory is given back.
#include "os/memory_queue.h"

namespace stator::os {

void MemoryLease::change(uint64_t bytes) {
  const uint64_t before = std::exchange(bytes_, bytes);
  if (bytes > before) return queue_->budget_.take(bytes - before);
  queue_->budget_.give_back(before - bytes);
  queue_->admit_waiting();
}

void MemoryQueue::reserve(uint64_t bytes, Admitted admitted) {
  {
    const MutexLock lock(mutex_);
    waiting_.emplace_back(bytes, std::move(admitted));
  }
  admit_waiting();
}

// Only one call admits at a time. That keeps the order, and avoids a recursion if a callback drops its lease at once.
void MemoryQueue::admit_waiting() {
  const MutexLock lock(mutex_);
  if (std::exchange(admitting_, true)) return;
  while (!waiting_.empty() && !budget_.is_full()) {
    auto [bytes, admitted] = std::move(waiting_.front());
    waiting_.pop_front();
    const MutexUnlock unlocked(mutex_);
    auto lease = std::make_shared<MemoryLease>(shared_from_this());
    lease->resize(bytes);
    std::exchange(admitted, nullptr)(std::move(lease));
  }
  admitting_ = false;
}

}  // namespace stator::os
