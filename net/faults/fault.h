// A fault that a server with --dev injects into requests, and its JSON form on the admin port (docs/develop/testing.md). Plain
// values.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>

#include "api/json.h"
#include "api/operation.h"
#include "model/result.h"

namespace stator::net {

enum class FaultKind : uint8_t { kThrottle, kError, kLatency, kUnprocessed, kConflict, kIndexLag, kSlowStatus, kHoldExpiry };

// A request has to be answered within the gateway's deadline of 5 s.
inline constexpr std::chrono::milliseconds kFaultLatencyMax{4'000};
inline constexpr std::chrono::milliseconds kFaultDelayMax{3'600'000};  // of the other kinds

struct Fault {
  FaultKind kind = FaultKind::kError;
  std::string table;                          // empty: any
  const api::Operation* operation = nullptr;  // null: any that reads or writes items
  double rate = 1;                            // of the matching requests; for kUnprocessed, of their items
  uint64_t seed = 1;
  std::chrono::milliseconds delay{0};  // of kLatency, kIndexLag and kSlowStatus
  uint64_t count = 0;                  // how often it is injected at most; 0: no limit
};

// From {"kind":..., "table":..., "operation":..., "rate":..., "seed":..., "delay_ms":..., "count":...}. A fault that could never
// strike is an error.
model::Result<Fault, std::string> read_fault(const api::json::Value& body);
// Those members and "description", into an open object.
void write_fault(const Fault& fault, api::json::Writer& out);
// One line, as in "throttle 50% of PutItem on Music".
std::string describe_fault(const Fault& fault);

// Whether the fault can strike that operation, whatever its table.
bool fault_applies(const Fault& fault, const api::Operation& operation);

}  // namespace stator::net
