// UpdateTableReplicaAutoScaling: its members; api/regions/replica_scaling.h does the work. Pure.
#include "api/regions/replica_scaling.h"
#include "api/shapes/auto_scaling_shapes.h"

namespace stator::api {
namespace {

using namespace shapes;

constexpr Member kIndexScalingMembers[] = {
    {"IndexName", &kIndexName},
    {"ProvisionedWriteCapacityAutoScalingUpdate", &kAutoScalingSettings},
};
constexpr Shape kIndexScaling = structure_of("GlobalSecondaryIndexAutoScalingUpdate", kIndexScalingMembers);
constexpr Shape kIndexScalingList = list_of("GlobalSecondaryIndexAutoScalingUpdateList", kIndexScaling, {.min = 1});
constexpr Member kReplicaIndexScalingMembers[] = {
    {"IndexName", &kIndexName},
    {"ProvisionedReadCapacityAutoScalingUpdate", &kAutoScalingSettings},
};
constexpr Shape kReplicaIndexScaling = structure_of("ReplicaGlobalSecondaryIndexAutoScalingUpdate", kReplicaIndexScalingMembers);
constexpr Shape kReplicaIndexScalingList = list_of("ReplicaGlobalSecondaryIndexAutoScalingUpdateList", kReplicaIndexScaling);
constexpr Member kReplicaScalingMembers[] = {
    {"RegionName", &kRegionName, kRequired},
    {"ReplicaGlobalSecondaryIndexUpdates", &kReplicaIndexScalingList},
    {"ReplicaProvisionedReadCapacityAutoScalingUpdate", &kAutoScalingSettings},
};
constexpr Shape kReplicaScaling = structure_of("ReplicaAutoScalingUpdate", kReplicaScalingMembers);
constexpr Shape kReplicaScalingList = list_of("ReplicaAutoScalingUpdateList", kReplicaScaling, {.min = 1});
constexpr Member kUpdateTableReplicaAutoScalingMembers[] = {
    {"GlobalSecondaryIndexUpdates", &kIndexScalingList},
    {"TableName", &kTableNameOrArn, kRequired},
    {"ProvisionedWriteCapacityAutoScalingUpdate", &kAutoScalingSettings},
    {"ReplicaUpdates", &kReplicaScalingList},
};
constexpr Shape kUpdateTableReplicaAutoScalingInput =
    structure_of("UpdateTableReplicaAutoScalingInput", kUpdateTableReplicaAutoScalingMembers);

}  // namespace

constinit const RecordOperation kUpdateTableReplicaAutoScaling("UpdateTableReplicaAutoScaling",
                                                               kUpdateTableReplicaAutoScalingInput, true, read_replica_scaling,
                                                               check_replica_scaling);

}  // namespace stator::api
