// UpdateGlobalTable, of the version of 2017: there is none to take a replica from, and none gets another. Pure.
#include "api/operations/shared/absent_feature.h"
#include "api/operations/shared/common.h"
#include "api/shapes/update_table_shapes.h"

namespace stator::api {
namespace {

using namespace shapes;

constexpr Member kReplicaActionMembers[] = {
    {"RegionName", &kRegionName, kRequired},
};
constexpr Shape kCreateReplicaAction = structure_of("CreateReplicaAction", kReplicaActionMembers);
constexpr Shape kDeleteReplicaAction = structure_of("DeleteReplicaAction", kReplicaActionMembers);
constexpr Member kReplicaUpdateMembers[] = {
    {"Create", &kCreateReplicaAction},
    {"Delete", &kDeleteReplicaAction},
};
constexpr Shape kReplicaUpdate = structure_of("ReplicaUpdate", kReplicaUpdateMembers);
constexpr Shape kReplicaUpdateList = list_of("ReplicaUpdateList", kReplicaUpdate);
constexpr Member kUpdateGlobalTableMembers[] = {
    {"GlobalTableName", &kTableName, kRequired},
    {"ReplicaUpdates", &kReplicaUpdateList, kRequired},
};
constexpr Shape kUpdateGlobalTableInput = structure_of("UpdateGlobalTableInput", kUpdateGlobalTableMembers);

Result<std::string_view> read_update_name(const json::Value& body) {
  for (const auto update : json::array_of(*json::member(body, "ReplicaUpdates"))) {
    if (json::member(update, "Create")) return old_global_tables_are_closed();
  }
  return no_old_global_table(*read_text(body, "GlobalTableName"));
}

}  // namespace

constinit const AbsentFeature kUpdateGlobalTable("UpdateGlobalTable", kUpdateGlobalTableInput, read_update_name);

}  // namespace stator::api
