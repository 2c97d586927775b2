// CreateGlobalTable, of the version of 2017: the service makes none any more. Pure.
#include "api/operations/shared/absent_feature.h"
#include "api/shapes/update_table_shapes.h"

namespace stator::api {
namespace {

using namespace shapes;

constexpr Member kReplicaMembers[] = {
    {"RegionName", &kRegionName},
};
constexpr Shape kReplica = structure_of("Replica", kReplicaMembers);
constexpr Shape kReplicaList = list_of("ReplicaList", kReplica);
constexpr Member kCreateGlobalTableMembers[] = {
    {"GlobalTableName", &kTableName, kRequired},
    {"ReplicationGroup", &kReplicaList, kRequired},
};
constexpr Shape kCreateGlobalTableInput = structure_of("CreateGlobalTableInput", kCreateGlobalTableMembers);

Result<std::string_view> read_create_name(const json::Value&) { return old_global_tables_are_closed(); }

}  // namespace

constinit const AbsentFeature kCreateGlobalTable("CreateGlobalTable", kCreateGlobalTableInput, read_create_name);

}  // namespace stator::api
