// FaultTable: the active faults of one server, and the seeded draws that decide which requests they strike. Thread-safe.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <random>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "net/faults/fault.h"
#include "net/faults/transient_statuses.h"
#include "os/mutex.h"

namespace stator::net {

inline constexpr size_t kFaultsMax = 100;

// What the faults do to one request.
struct FaultVerdict {
  std::optional<FaultKind> refusal;  // kThrottle, kError or kConflict
  size_t refused_part = 0;           // the first part on the table of that fault
  std::vector<bool> withheld;        // by part of a batch; empty: all are processed
  std::chrono::milliseconds delay{0};
};

class FaultTable {
 public:
  // `status_delay`: how long transient statuses are shown where no fault says otherwise.
  explicit FaultTable(std::chrono::milliseconds status_delay = {}) : status_delay_(status_delay) {}

  // Returns its id. Nothing if there are kFaultsMax already.
  std::optional<uint64_t> add(Fault fault);
  // Removes one fault, or all, and ends the statuses that they hold. Returns how many it removed.
  size_t clear(std::optional<uint64_t> id = std::nullopt);
  // {"faults":[{"id":..., "injected":..., and the members of write_fault()}]}
  std::string json() const;

  // `tables`: the table of each part of the request. Equal sequences of requests get equal verdicts.
  FaultVerdict decide(const api::Operation& operation, std::span<const std::string_view> tables);
  // By how much the table's global indexes are to lag.
  std::chrono::milliseconds index_lag(std::string_view table) const;
  bool holds_expiry(std::string_view table) const;
  // Fails if a table's transient status forbids the request.
  api::Result<void> admit(const api::Request& request, std::span<const std::string_view> tables) const;
  // Takes the result of an operation on tables: holds the status that a change reports, and shows it in descriptions.
  void apply_statuses(const api::Request& request, api::Result<api::Answer>& result);

 private:
  struct Active {
    uint64_t id = 0;
    Fault fault;
    std::mt19937_64 random;
    uint64_t injected = 0;

    bool covers(std::string_view table) const { return fault.table.empty() || fault.table == table; }
    bool draw();
    void withhold(std::span<const std::string_view> tables, std::vector<bool>& withheld);
  };

  const std::chrono::milliseconds status_delay_;
  mutable os::Mutex mutex_;
  TransientStatuses statuses_ GUARDED_BY(mutex_);
  std::vector<Active> active_ GUARDED_BY(mutex_);
  uint64_t next_id_ GUARDED_BY(mutex_) = 1;
};

}  // namespace stator::net
