// The owner of a replica in a test, which passes each event to a function.
#pragma once

#include <functional>
#include <utility>

#include "actors/replica/replica_driver.h"

namespace stator::actors {

class TestOwner final : public ReplicaOwner {
 public:
  using Handler = std::function<void(const cluster::Replica&, const ReplicaEvent&)>;

  explicit TestOwner(Handler handler) : handler_(std::move(handler)) {}
  void handle(const cluster::Replica& replica, const ReplicaEvent& event) override {
    if (handler_) handler_(replica, event);
  }

 private:
  const Handler handler_;
};

}  // namespace stator::actors
