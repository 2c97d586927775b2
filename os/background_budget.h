// BackgroundBudget is the one budget for a node's background work (docs/internals/jobs.md). It adds a clock and a lock to
// BackgroundRate and BackgroundLedger. Each loop that does such work uses it through a Pacer of its own.
#pragma once

#include <array>
#include <chrono>
#include <condition_variable>
#include <functional>
#include <map>
#include <thread>
#include <vector>

#include "os/background_ledger.h"
#include "os/mutex.h"

namespace stator::os {

// Thread-safe. It limits nothing until update() reports clients.
class BackgroundBudget {
 public:
  ~BackgroundBudget() { stop(); }

  // Call it once in each BackgroundRate::kPeriod, with the requests of all nodes.
  void update(model::LateRequests requests);
  double rate() const;
  // Whether work of this class has recently been slowed down.
  bool limits(BackgroundClass work) const;
  // No callback of Pacer::try_start() runs after this has returned.
  void stop();

 private:
  friend class Pacer;
  using Clock = std::chrono::steady_clock;
  using Receipt = BackgroundLedger::Receipt;
  struct ClassState {
    Clock::time_point limited_until;
    std::multimap<Receipt, std::function<void()>> waiting;  // at most one for each Pacer
  };

  void advance() REQUIRES(mutex_);
  Receipt spend(BackgroundClass work, WorkUnits units);
  std::chrono::milliseconds pause(BackgroundClass work, Receipt receipt) REQUIRES(mutex_);
  void call_when_paid(BackgroundClass work, Receipt receipt, std::function<void()> callback);
  std::chrono::milliseconds take_paid(std::vector<std::function<void()>>& callbacks) REQUIRES(mutex_);
  void run_callbacks();

  mutable Mutex mutex_;
  std::condition_variable changed_;
  BackgroundRate rate_ GUARDED_BY(mutex_);
  BackgroundLedger ledger_ GUARDED_BY(mutex_);
  Clock::time_point now_ GUARDED_BY(mutex_) = Clock::now();
  WorkUnits spent_in_period_ GUARDED_BY(mutex_) = 0;
  std::array<ClassState, kBackgroundRatesMin.size()> classes_ GUARDED_BY(mutex_);
  bool stopping_ GUARDED_BY(mutex_) = false;
  std::thread thread_ GUARDED_BY(mutex_);  // starts with the first callback
};

// Not thread-safe.
class Pacer {
 public:
  // `budget` outlives this. With null, nothing waits.
  Pacer(BackgroundBudget* budget, BackgroundClass work) : budget_(budget), work_(work) {}

  // How large the next piece of work should be.
  WorkUnits piece() const;
  void spend(WorkUnits units);
  // Returns zero if the next piece may start. Otherwise ask again after that time, which is at most one period.
  std::chrono::milliseconds pause() const;
  // The same for callers that cannot sleep. If it returns false, another thread calls `resume` when the piece may start. Of
  // several calls for one piece, only the first one's `resume` is kept.
  bool try_start(std::function<void()> resume);

 private:
  BackgroundBudget* budget_;
  BackgroundClass work_;
  BackgroundLedger::Receipt receipt_ = 0;
  BackgroundLedger::Receipt awaited_ = 0;
};

}  // namespace stator::os
