// The terms of admission: classes of work, the reasons for shedding work, and where a request spends its time. Pure.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

namespace stator::model {

// In order of precedence (storage/engine/fair_queue.h).
enum class WorkClass : uint8_t { kItem, kPage, kSearch, kBackground };
inline constexpr size_t kWorkClasses = 4;

// Why work was not done. The numbers are sent between nodes.
enum class ShedReason : uint8_t { kNone = 0, kOverloaded = 1, kExpired = 2, kAbandoned = 3 };
inline constexpr std::array<std::string_view, 4> kShedReasonNames{"", "overloaded", "expired", "abandoned"};

// The numbers are sent between nodes. kIdle is the time for which a read of a stream waits for new records.
enum class RequestPhase : uint8_t { kQueue = 0, kForwarding = 1, kReplication = 2, kDisk = 3, kIdle = 4 };
inline constexpr size_t kRequestPhases = 5;

struct RequestTimes {
  std::array<uint32_t, kRequestPhases> micros{};
  uint32_t wait_micros = 0;  // the longest wait for other work, which also counts in one of the phases
  ShedReason shed = ShedReason::kNone;

  uint32_t micros_in(RequestPhase phase) const { return micros[static_cast<size_t>(phase)]; }
};

// How many requests of clients have ended in some period, and how many of them had to wait for other work (os/client_delays.h).
struct LateRequests {
  uint64_t late = 0;
  uint64_t all = 0;
  bool operator==(const LateRequests&) const = default;
};

}  // namespace stator::model
