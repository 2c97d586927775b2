// FaultTable: the active faults of one server, and the seeded draws that decide which requests they strike. Thread-safe.
#pragma once

#include <chrono>
#include <cstdint>
#include <mutex>
#include <optional>
#include <random>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "net/faults/fault.h"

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
  // Returns its id. Nothing if there are kFaultsMax already.
  std::optional<uint64_t> add(Fault fault);
  // Removes one fault, or all. Returns how many it removed.
  size_t clear(std::optional<uint64_t> id = std::nullopt);
  // {"faults":[{"id":..., "injected":..., and the members of write_fault()}]}
  std::string json() const;

  // `tables`: the table of each part of the request. Equal sequences of requests get equal verdicts.
  FaultVerdict decide(const api::Operation& operation, std::span<const std::string_view> tables);
  // By how much the table's global indexes are to lag.
  std::chrono::milliseconds index_lag(std::string_view table) const;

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

  mutable std::mutex mutex_;
  std::vector<Active> active_;
  uint64_t next_id_ = 1;
};

}  // namespace stator::net
