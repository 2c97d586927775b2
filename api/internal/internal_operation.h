// The bases of operations that only nodes call, and whose results therefore never become JSON. Pure.
#pragma once

#include "api/operation.h"
#include "model/assert.h"

namespace stator::api {

template <class Base>
class Internal : public Base {
 public:
  void write_answer(const Request& /*request*/, const Answer& /*result*/, json::Writer& /*out*/) const final {
    STATOR_ASSERT(false, "no client receives the result of an internal operation");
  }
};

// Writes one item.
class InternalWrite : public Internal<ItemOperation> {
 public:
  bool writes() const final { return true; }
  bool consistent(const Request& /*request*/) const final { return true; }
};

}  // namespace stator::api
