// ForwardedCalls holds the calls that wait for another node. Several events can end such a wait: that node's response, a second
// replica's response, and the news of a later leader. Whichever takes the call first owns it, and the others find nothing, so a
// client gets exactly one response. The link bounds the number of calls. Thread-safe.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "actors/router/waiting_calls.h"
#include "os/mutex.h"

namespace stator::actors {

class ForwardedCalls {
 public:
  using Ticket = std::pair<model::PartitionId, uint64_t>;

  // `leader` is the node that is asked, or none if the call should wait for it whoever leads. Nobody may change the attempt
  // until it is taken.
  Ticket add(CallAttemptPtr attempt, model::NodeId leader);
  // Both return nothing once the call has been taken.
  CallAttemptPtr take(Ticket ticket);
  std::optional<PartitionCall> copy_call(Ticket ticket) const;
  // Takes the partition's calls that wait for another leader than this one.
  std::vector<CallAttemptPtr> take_superseded(model::PartitionId partition, model::NodeId leader);

 private:
  struct Call {
    CallAttemptPtr attempt;
    model::NodeId leader;
  };

  mutable os::Mutex mutex_;
  std::map<Ticket, Call> calls_ GUARDED_BY(mutex_);
  uint64_t last_number_ GUARDED_BY(mutex_) = 0;
};

}  // namespace stator::actors
