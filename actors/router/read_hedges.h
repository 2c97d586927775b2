// ReadHedges decides when an eventually consistent read that another node has not responded to is also sent to a second replica,
// and remembers the nodes that lost such a race. It reads no clock. Thread-safe.
#pragma once

#include <array>
#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <vector>

#include "model/ids.h"
#include "os/mutex.h"

namespace stator::actors {

class ReadHedges {
 public:
  using Time = std::chrono::steady_clock::time_point;
  using Hedge = std::function<void()>;

  // Each has its own wait and budget, so that cheap gets do not pay for repeated scans.
  enum class Size : uint8_t { kItem, kPage };
  struct Ticket {
    Size size;
    uint64_t number;
  };

  // Keeps `hedge` until it is due, or until forget(). The link bounds the number of reads in progress.
  Ticket watch(Size size, Time now, Hedge hedge);
  void forget(Ticket ticket);
  // The caller runs these. A read for which the budget has no room stays, and may be due later.
  std::vector<Hedge> take_due(Time now);

  // Another replica was faster, although it was asked later.
  void mark_slow(model::NodeId node, Time now);
  bool is_slow(model::NodeId node, Time now) const;

 private:
  struct Read {
    Time due;
    Hedge hedge;
  };
  struct Lane {
    std::chrono::milliseconds wait;
    uint64_t burst;                       // hedges
    uint64_t debt = 0;                    // in reads, which pay it off
    std::map<uint64_t, Read> reads = {};  // by number, and so by age
  };
  struct SlowNode {
    Time until;
    uint64_t relapses = 0;
  };

  mutable os::Mutex mutex_;
  std::array<Lane, 2> lanes_ GUARDED_BY(mutex_){{{std::chrono::milliseconds(50), 256}, {std::chrono::milliseconds(250), 16}}};
  uint64_t last_number_ GUARDED_BY(mutex_) = 0;
  Time next_refill_ GUARDED_BY(mutex_);
  std::map<model::NodeId, SlowNode> slow_ GUARDED_BY(mutex_);
  std::atomic<Time> any_slow_until_{Time()};  // spares the lock while no node is slow
};

}  // namespace stator::actors
