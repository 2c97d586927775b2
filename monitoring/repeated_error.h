// Logs an error that can recur with every request or message, at a limited rate. Thread-safe.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <exception>
#include <utility>

#include "monitoring/log.h"

namespace stator::monitoring {

class RepeatedError {
 public:
  static constexpr std::chrono::seconds kInterval{10};

  // Logs the first error at once, and then at most one in each interval. It never throws, so that a handler of std::bad_alloc may
  // call it.
  template <class... Arguments>
  void log(fmt::format_string<Arguments...> format, Arguments&&... arguments) noexcept {
    const Clock::time_point now = Clock::now();
    Clock::time_point due = next_line_.load();
    if (now >= due && next_line_.compare_exchange_strong(due, now + kInterval)) {
      try {
        return spdlog::error("{} omitted={}", fmt::format(format, std::forward<Arguments>(arguments)...), omitted_.exchange(0));
      } catch (const std::exception&) {
        next_line_ = now;  // there was no memory for this line, so the next error tries again
      }
    }
    ++omitted_;
  }

 private:
  using Clock = std::chrono::steady_clock;

  std::atomic<Clock::time_point> next_line_{Clock::time_point::min()};
  std::atomic<uint64_t> omitted_{0};  // since the last line
};

}  // namespace stator::monitoring
