// Which tables are throttled, and how many capacity units a second one of DynamoDB's partitions may consume (Developer Guide,
// "Burst and adaptive capacity"). Here these limits apply to slices (cluster/capacity/slice_limits.h). Pure.
#pragma once

#include <cstdint>

#include "model/server_tags.h"
#include "model/table.h"
#include "model/throttling_mode.h"

namespace stator::cluster {

inline constexpr uint64_t kPartitionReadUnits = 3'000;
inline constexpr uint64_t kPartitionWriteUnits = 1'000;

// The table's model::kThrottlingTag overrides the server's setting, unless it names no mode.
inline model::ThrottlingMode throttling_of(const model::Table& table, model::ThrottlingMode setting) {
  for (const auto& [key, value] : table.tags) {
    if (key == model::kThrottlingTag) return model::parse_throttling_mode(value).value_or(setting);
  }
  return setting;
}

inline bool is_throttled(const model::Table& table, model::ThrottlingMode setting) {
  return throttling_of(table, setting) != model::ThrottlingMode::kOff;
}

}  // namespace stator::cluster
