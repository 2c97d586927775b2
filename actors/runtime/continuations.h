// Continuations: how an object that belongs to an actor receives the results of work on other threads. A result travels through
// the actor's mailbox, so the object needs no lock, and is dropped if the object is gone by then, so callbacks may capture
// `this`.
#pragma once

#include <functional>
#include <memory>
#include <utility>

#include "net/socket/unique_function.h"

namespace stator::actors {

using Continuation = net::UniqueFunction<void()>;
// Makes an actor run the continuation, or destroys it if the actor has ended. Any thread.
using PostContinuation = std::function<void(Continuation)>;

class Continuations {
 public:
  explicit Continuations(PostContinuation post) : shared_(std::make_shared<Shared>(Shared{std::move(post)})) {}
  // Only the actor destroys it.
  ~Continuations() { shared_->alive = false; }
  Continuations(const Continuations&) = delete;
  Continuations& operator=(const Continuations&) = delete;

  // Returns a callback that any thread may call once, at any later time. The actor then calls `then` with copies of the
  // arguments.
  template <class Then>
  auto bind(Then then) const {
    return [shared = shared_, then = std::move(then)](auto... arguments) mutable -> void {
      shared->post([shared, then = std::move(then), ... arguments = std::move(arguments)]() mutable {
        if (shared->alive) then(std::move(arguments)...);
      });
    };
  }

 private:
  struct Shared {
    PostContinuation post;
    bool alive = true;  // only the actor reads and writes this
  };
  const std::shared_ptr<Shared> shared_;
};

}  // namespace stator::actors
