// Mailbox: an actor's inbox and the handle that wakes it, shared by all who call back: they may outlive the
// actor. What is pushed after the actor is gone is refused at once: calls are answered, completions dropped.
// Any thread.
#pragma once

#include <memory>
#include <mutex>
#include <utility>
#include <vector>

#include "actors/runtime/inbox.h"
#include "actors/runtime/waker.h"

namespace stator::actors {

// The part that does not depend on the type of the inputs.
class MailboxBase {
 public:
  // Never throws: after a lost wake-up, nobody would wake the actor again.
  void wake() noexcept {
    std::lock_guard lock(mutex_);
    if (actor_) actor_->wake();
  }
  // The actor is there: from now on pushes wake it, and what waits already does. Where it was closed meanwhile, the actor ends.
  void attach(std::shared_ptr<Waker> actor) {
    {
      std::lock_guard lock(mutex_);
      if (closed_) return actor->end();
      actor_ = std::move(actor);
    }
    wake();
  }

 protected:
  void end_actor() {
    std::lock_guard lock(mutex_);
    closed_ = true;
    if (actor_) actor_->end();
    actor_.reset();
  }

 private:
  std::mutex mutex_;
  std::shared_ptr<Waker> actor_;  // by mutex_; empty before attach() and after close()
  bool closed_ = false;         // by mutex_
};

// `Refuse` answers an input that comes too late.
template <class Input>
class Mailbox : public MailboxBase {
 public:
  using Refuse = void (*)(Input&&);
  explicit Mailbox(Refuse refuse) : refuse_(refuse) {}

  void push(Input input) {
    if (push_quietly(std::move(input))) wake();
  }
  // True where wake() must follow, soon: the actor sleeps and nobody else will wake it.
  [[nodiscard]] bool push_quietly(Input input) {
    switch (inbox_.push(input)) {
      case Inbox<Input>::Push::kQueued:
        return false;
      case Inbox<Input>::Push::kWake:
        return true;
      case Inbox<Input>::Push::kClosed:
        refuse_(std::move(input));
    }
    return false;
  }
  void take(std::vector<Input>& taken) { inbox_.take(taken); }

  // Ends the actor. What waits, and what comes later, is refused. Safe to call twice, and by the actor
  // itself.
  void close() {
    for (Input& input : inbox_.close()) refuse_(std::move(input));
    end_actor();
  }
  bool is_closed() { return inbox_.is_closed(); }

 private:
  const Refuse refuse_;
  Inbox<Input> inbox_;
};

}  // namespace stator::actors
