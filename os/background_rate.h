// BackgroundRate finds the rate of background work at which one more request in a hundred is late (client_delays.h). Pure.
#pragma once

#include <chrono>
#include <cstdint>

#include "model/work.h"

namespace stator::os {

// Background work is counted in units that cost about as much as reading one byte. Waiting costs nothing.
using WorkUnits = uint64_t;
constexpr WorkUnits units_to_read(uint64_t items, uint64_t bytes) { return items * 512 + bytes; }
constexpr WorkUnits units_to_write(uint64_t items, uint64_t bytes) { return 4 * units_to_read(items, bytes); }
constexpr WorkUnits units_of_time(std::chrono::nanoseconds time) { return static_cast<uint64_t>(time.count()) / 10; }

class BackgroundRate {
 public:
  static constexpr std::chrono::milliseconds kPeriod{100};
  // In units per second. At the maximum, nothing waits.
  static constexpr double kMin = 8e6;
  static constexpr double kInitial = 32e6;
  static constexpr double kMax = 1024e6;

  // Takes the requests and the background work of one period.
  void update(model::LateRequests requests, WorkUnits spent);
  double per_second() const { return rate_; }

 private:
  static constexpr int kQuietPeriods = 10;
  static constexpr int kIdlePeriods = 15;

  double rate_ = kMax;
  bool is_starting_ = true;  // no request has been late since the work began
  int periods_without_clients_ = kQuietPeriods;
  // The share of late requests without background work, averaged over seconds and over a minute.
  double recent_noise_ = 0;
  double lasting_noise_ = 0;
  int periods_without_work_ = kIdlePeriods;
};

}  // namespace stator::os
