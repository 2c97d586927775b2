// Lets a leader drop the forwarded pages and searches whose clients have left. Only the client's node sees that happen. It tells
// the leader with the next such read that it sends there, which is when the leader's time is needed for something else.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <vector>

#include "cluster/wire/request_wire.h"
#include "os/mutex.h"
#include "os/request_trace.h"

namespace stator::actors {

// Thread-safe. It holds the reads in progress, and those that have ended since its last sweep.
class ForwardedReads {
 public:
  // On the sender: sets `read_id` and `abandoned_reads` of a message that has its request id.
  void sending(model::NodeId to, const std::shared_ptr<os::RequestTrace>& trace, cluster::Forward& message);
  // On the receiver: remembers this read, and marks the traces of the abandoned ones.
  void received(const cluster::Forward& message, const std::shared_ptr<os::RequestTrace>& trace);

 private:
  struct Reads {
    std::map<uint64_t, std::weak_ptr<os::RequestTrace>> traces;
    os::WorkClock::time_point next_sweep;

    // Forgets the reads that have ended or were abandoned, and returns the latter. Does nothing if it has just been called.
    std::vector<uint64_t> sweep();
  };

  os::Mutex mutex_;
  std::map<model::NodeId, Reads> sent_ GUARDED_BY(mutex_);
  Reads received_ GUARDED_BY(mutex_);
  uint64_t sent_count_ GUARDED_BY(mutex_) = 0;
};

}  // namespace stator::actors
