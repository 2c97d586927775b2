// Which tables are throttled, and how many capacity units a second one of DynamoDB's partitions may consume (Developer Guide,
// "Burst and adaptive capacity"). Here these limits apply to slices (cluster/capacity/slice_limits.h). Pure.
#pragma once

#include <cstdint>
#include <optional>

#include "model/server_tags.h"
#include "model/table.h"

namespace stator::cluster {

inline constexpr uint64_t kPartitionReadUnits = 3'000;
inline constexpr uint64_t kPartitionWriteUnits = 1'000;

// What the table's model::kThrottlingTag says. Returns nothing if the tag is missing, or is neither "on" nor "off".
inline std::optional<bool> throttling_tag(const model::Table& table) {
  return model::switch_tag(table.tags, model::kThrottlingTag);
}

}  // namespace stator::cluster
