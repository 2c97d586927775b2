// DescribeTableReplicaAutoScaling: its members; api/regions/replica_scaling.h does the work. Pure.
#include "api/regions/replica_scaling.h"
#include "api/shapes/table_shapes.h"

namespace stator::api {
namespace {

using namespace shapes;

constexpr Member kMembers[] = {
    {"TableName", &kTableNameOrArn, kRequired},
};
constexpr Shape kInput = structure_of("DescribeTableReplicaAutoScalingInput", kMembers);

}  // namespace

constinit const RecordOperation kDescribeTableReplicaAutoScaling("DescribeTableReplicaAutoScaling", kInput, false,
                                                                 read_replica_scaling, describe_replica_scaling);

}  // namespace stator::api
