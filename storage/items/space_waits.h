// SpaceWaits: what the work that frees disk space is waiting for, so that the node can tell its operator.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "os/mutex.h"

namespace stator::storage {

inline constexpr std::string_view kWaitsForRoom = "room on the disk";

// Thread-safe.
class SpaceWaits {
 public:
  using Clock = std::chrono::steady_clock;
  enum class Work : uint8_t {
    kDeletion,        // of unused rows (item_store_deletion.cpp)
    kDroppedRewrite,  // of the spaces that this has emptied (compactor.h)
    kGarbageRewrite,  // of spaces in use
  };

  // `cause` completes the sentence "it waits for". It is empty if the work goes on, or has nothing to do.
  void set(Work work, std::string_view cause) {
    const os::MutexLock lock(mutex_);
    if (cause.empty()) {
      waits_.erase(work);
    } else {
      waits_[work].cause = cause;
    }
  }
  // The causes of the waits that began before `time`.
  std::map<Work, std::string> since(Clock::time_point time) const {
    std::map<Work, std::string> causes;
    const os::MutexLock lock(mutex_);
    for (const auto& [work, wait] : waits_) {
      if (wait.begin <= time) causes.emplace(work, wait.cause);
    }
    return causes;
  }

 private:
  struct Wait {
    std::string cause;
    Clock::time_point begin = Clock::now();
  };
  mutable os::Mutex mutex_;
  std::map<Work, Wait> waits_ GUARDED_BY(mutex_);
};

}  // namespace stator::storage
