// What the requests for restores have in common, as the API's model has it. Constants; pure.
#pragma once

#include "api/shapes/record_shapes.h"
#include "api/shapes/table_shapes.h"

namespace stator::api::shapes {

inline constexpr Member kBillingModeOverride{"BillingModeOverride", &kBillingMode};
inline constexpr Member kGlobalIndexOverride{"GlobalSecondaryIndexOverride", &kGlobalSecondaryIndexList};
inline constexpr Member kLocalIndexOverride{"LocalSecondaryIndexOverride", &kLocalSecondaryIndexList};
inline constexpr Member kThroughputOverride{"ProvisionedThroughputOverride", &kProvisionedThroughput};
inline constexpr Member kOnDemandOverride{"OnDemandThroughputOverride", &kOnDemandThroughput};
inline constexpr Member kEncryptionOverride{"SSESpecificationOverride", &kSSESpecification};
inline constexpr Member kVectorIndexOverride{"VectorIndexOverride", &kVectorIndexList};

}  // namespace stator::api::shapes
