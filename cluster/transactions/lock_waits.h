// LockWaits: commands of a leader that met an item that a transaction holds, each with its end. When the lock ends, those
// that take no lock go on first, in the order of their arrival, and then the oldest kLock (docs/internals/transactions.md). Pure;
// belongs to the leader.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/log/command.h"
#include "model/ids.h"

namespace stator::cluster {

// Longer than it takes until a transaction whose coordinator died is ended: no SDK repeats what is answered then.
inline constexpr uint64_t kLockWaitMicros = 2'000'000;
// A transaction that may hold other items waits long for a younger one, and briefly for an older one. That ends deadlocks.
inline constexpr uint64_t kLockWaitLongMicros = 500'000;
inline constexpr uint64_t kLockWaitShortMicros = 50'000;
// See LockWaits::yields().
inline constexpr uint64_t kLockYieldMicros = 100'000;

class LockWaits {
 public:
  // Until release() of the key, or `until_micros`.
  void wait(std::string_view key, Command command, uint64_t until_micros);
  // For a command whose items are free. Takes it, and returns true, if it would lock one that an older transaction needs together
  // with the item for which it waits. That transaction might otherwise never find all its items free at once.
  bool yields(Command& command, uint64_t now_micros);
  // The lock of the key ends, or the item went with a split.
  void release(std::string_view key);
  void release_from(std::string_view at);
  // Whose wait is over, in the order in which they go on. Those that waited in vain have Command::patient false.
  std::vector<Command> take(uint64_t now_micros);
  // All of them: the leadership is lost.
  std::vector<Command> clear();

  bool empty() const { return waiting_.empty() && released_.empty(); }

 private:
  struct Waiting {
    Command command;
    uint64_t until_micros = 0;
  };
  using Queues = std::map<std::string, std::deque<Waiting>, std::less<>>;
  // The oldest waiting step of several items that needs an item.
  struct Claim {
    Token token = 0;
    model::Stamp begun;
    std::string queue;  // the key at which it waits
  };
  void release(Queues::iterator queue);
  Command stop_waiting(Waiting& waiting);

  Queues waiting_;
  std::map<std::string, Claim, std::less<>> claims_;
  std::vector<Command> released_;
  uint64_t next_end_ = UINT64_MAX;  // no wait ends before
};

}  // namespace stator::cluster
