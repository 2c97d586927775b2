// Command: a write on its way through a replica: a client's request, what a node asks of group 0, or what a leader does for
// its own partition. A plain value; pure.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>

#include "api/error.h"
#include "cluster/log/action.h"
#include "cluster/log/request_ids.h"

namespace stator::cluster {

// Names a waiting client to whoever carries the replica (an actor, the simulator). Unique within a replica's
// life.
using Token = uint64_t;

struct Command {
  Token token = 0;
  Action action;
  std::optional<RequestId> id = std::nullopt;  // where a retry would carry the same
  bool repeated = false;  // an earlier attempt under the same id may still come: where this one is refused, that is remembered
  uint32_t looked_for = 0;  // its id is in no block of RequestHistory below this number
  uint64_t waits_since_micros = 0;  // at a lock (lock_waits.h); 0: it did not wait yet
  bool patient = true;              // it waits where it meets a lock
  uint8_t attempt = 0;              // which of the client's attempts this is, from 1; 0: not known
  std::shared_ptr<const api::Error> refusal = nullptr;  // if set, its response unless an earlier attempt has been carried out
};

}  // namespace stator::cluster
