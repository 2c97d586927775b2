// LogLimiter limits the rate of a log line that can recur with every request, message or connection. Thread-safe.
#pragma once

#include <chrono>
#include <cstdint>
#include <exception>
#include <functional>
#include <optional>
#include <string_view>
#include <utility>

#include "monitoring/log.h"
#include "os/mutex.h"

namespace stator::monitoring {

class LogLimiter {
 public:
  using Clock = std::chrono::steady_clock;

  // Admits the first line at once, another cause after a second, and the same cause after ten. If the line is to be logged,
  // returns how many were omitted since the last one.
  std::optional<uint64_t> admit(std::string_view cause, Clock::time_point now = Clock::now()) noexcept {
    const size_t hash = std::hash<std::string_view>()(cause);
    const os::MutexLock lock(mutex_);
    if (last_line_ && now - *last_line_ < std::chrono::seconds(hash == cause_hash_ ? 10 : 1)) {
      ++omitted_;
      return std::nullopt;
    }
    last_line_ = now;
    cause_hash_ = hash;
    return std::exchange(omitted_, 0);
  }

  // All errors count as one cause. This never throws, so that a handler of std::bad_alloc may call it.
  template <class... Arguments>
  void log_error(fmt::format_string<Arguments...> format, Arguments&&... arguments) noexcept {
    const std::optional<uint64_t> omitted = admit({});
    if (!omitted) return;
    try {
      spdlog::error("{} omitted={}", fmt::format(format, std::forward<Arguments>(arguments)...), *omitted);
    } catch (const std::exception&) {
      const os::MutexLock lock(mutex_);
      last_line_.reset();  // There was no memory for this line, so the next error tries again.
      omitted_ += *omitted + 1;
    }
  }

 private:
  os::Mutex mutex_;
  std::optional<Clock::time_point> last_line_ GUARDED_BY(mutex_);
  size_t cause_hash_ GUARDED_BY(mutex_) = 0;
  uint64_t omitted_ GUARDED_BY(mutex_) = 0;
};

}  // namespace stator::monitoring
