// Debts are kept in units instead of time, so a new rate applies at once to those who wait.
#include "os/background_ledger.h"

#include <algorithm>
#include <cmath>
#include <utility>

namespace stator::os {

// A class may save for two pieces, so the time that a piece spends on the network is not lost.
double BackgroundLedger::credit(Account& account, double units) const {
  const WorkUnits limit = account.spent + 2 * piece();
  account.earned = std::min(account.earned, limit);
  const double taken = std::clamp(std::round(units), 0.0, static_cast<double>(limit - account.earned));
  account.earned += static_cast<WorkUnits>(taken);
  return taken;
}

void BackgroundLedger::advance(Seconds elapsed) {
  if (const Account& jobs = accounts_[static_cast<size_t>(BackgroundClass::kJob)]; jobs.earned >= jobs.spent)
    since_piece_ += elapsed;
  double left = rate_ >= BackgroundRate::kMax ? HUGE_VAL : rate_ * elapsed.count();
  for (size_t i = 0; i < accounts_.size(); ++i) left -= credit(accounts_[i], kBackgroundRatesMin[i] * elapsed.count());
  for (Account& account : accounts_) left -= credit(account, left);
}

BackgroundLedger::Receipt BackgroundLedger::spend(BackgroundClass work, WorkUnits units) {
  constexpr Seconds kPieceTimeMax{1};  // a longer time lies between two jobs
  if (work == BackgroundClass::kJob) {
    if (const Seconds time = std::exchange(since_piece_, {}); time < kPieceTimeMax) piece_time_ += (time - piece_time_) / 8;
  }
  return accounts_[static_cast<size_t>(work)].spent += units;
}

BackgroundLedger::Seconds BackgroundLedger::time_to_pay(BackgroundClass work, Receipt receipt) const {
  const auto index = static_cast<size_t>(work);
  const WorkUnits debt = receipt - std::min(receipt, accounts_[index].earned);
  return Seconds(static_cast<double>(debt) / std::max(rate_, kBackgroundRatesMin[index]));
}

WorkUnits BackgroundLedger::piece() const {
  constexpr double kPieceMin = 256e3;
  // At the maximum, a piece has to cover several commits.
  const double seconds = std::lerp(0.004, 0.012, rate_ / BackgroundRate::kMax);
  return static_cast<WorkUnits>(std::max({kPieceMin, rate_ * seconds, BackgroundRate::kMin * piece_time_.count()}));
}

}  // namespace stator::os
