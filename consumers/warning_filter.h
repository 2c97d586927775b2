// WarningFilter: keeps errors that repeat from flooding the log. Any thread; time is given.
#pragma once

#include <chrono>
#include <cstddef>
#include <set>
#include <string>

#include "os/mutex.h"

namespace stator::consumers {

class WarningFilter {
 public:
  static constexpr std::chrono::minutes kPeriod{1};
  static constexpr size_t kLinesMax = 10;

  // Whether to log the line: once in a period, and only if fewer than kLinesMax others were logged in it.
  bool admit(const std::string& line, std::chrono::steady_clock::time_point now) {
    const os::MutexLock lock(mutex_);
    if (logged_.empty() || now >= period_end_) {
      logged_.clear();
      period_end_ = now + kPeriod;
    }
    return logged_.size() < kLinesMax && logged_.insert(line).second;
  }

 private:
  os::Mutex mutex_;
  std::set<std::string> logged_ GUARDED_BY(mutex_);
  std::chrono::steady_clock::time_point period_end_ GUARDED_BY(mutex_);
};

}  // namespace stator::consumers
