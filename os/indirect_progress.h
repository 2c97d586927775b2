// IndirectProgress: lets the watchdog count the work of other threads for an executor whose jobs have to wait for them. Under
// overload, such a wait can be long although nothing is stuck.
#pragma once

#include <cstdint>
#include <functional>

#include "os/executor.h"

namespace stator::os {

// While it exists, each change of `counter` counts as a finished job of `executor`. The watchdog's thread calls `counter`, which
// must not block. An executor has at most one.
class IndirectProgress {
 public:
  IndirectProgress(const Executor& executor, std::function<uint64_t()> counter);
  ~IndirectProgress();
  IndirectProgress(const IndirectProgress&) = delete;
  IndirectProgress& operator=(const IndirectProgress&) = delete;

 private:
  const Executor& executor_;
};

}  // namespace stator::os
