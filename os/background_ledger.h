// BackgroundLedger divides a rate among the classes of background work. Work is charged after it is done, and its doer waits
// until its class has earned that much. So the doers of one class take turns. Pure.
#pragma once

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>

#include "os/background_rate.h"

namespace stator::os {

// Each class gets its minimum. The rest of the rate goes to them in this order.
enum class BackgroundClass : uint8_t { kRepair, kVectors, kJob, kDeletion, kCompaction };
inline constexpr std::array kBackgroundRatesMin{32e6, 100e6, BackgroundRate::kMin, 5e6, 5e6};

class BackgroundLedger {
 public:
  using Seconds = std::chrono::duration<double>;
  // All that a class had spent after some piece of work.
  using Receipt = WorkUnits;

  void set_rate(double per_second) { rate_ = per_second; }
  void advance(Seconds elapsed);
  Receipt spend(BackgroundClass work, WorkUnits units);
  // Returns zero once the receipt is paid for, and otherwise the least time until then at the present rate.
  Seconds time_to_pay(BackgroundClass work, Receipt receipt) const;

  // Requests wait behind whole pieces, so these shrink with the rate. But they stay so large that a job reaches its minimum
  // even if each piece waits for slow disks or distant nodes.
  WorkUnits piece() const;

 private:
  struct Account {
    WorkUnits spent = 0;
    WorkUnits earned = 0;
  };
  // Returns the part of `units` that the account has taken.
  double credit(Account& account, double units) const;

  double rate_ = BackgroundRate::kMax;
  std::array<Account, kBackgroundRatesMin.size()> accounts_{};
  // The time between two pieces of jobs, without their waits for the budget: since the last piece, and on average.
  Seconds since_piece_{};
  Seconds piece_time_{};
};

}  // namespace stator::os
