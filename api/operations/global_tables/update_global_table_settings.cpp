// UpdateGlobalTableSettings, of the version of 2017: there is no global table. Pure.
#include "api/operations/shared/absent_feature.h"
#include "api/operations/shared/common.h"
#include "api/shapes/auto_scaling_shapes.h"

namespace stator::api {
namespace {

using namespace shapes;

constexpr Member kIndexSettingsMembers[] = {
    {"IndexName", &kIndexName, kRequired},
    {"ProvisionedWriteCapacityUnits", &kPositiveLongObject},
    {"ProvisionedWriteCapacityAutoScalingSettingsUpdate", &kAutoScalingSettings},
};
constexpr Shape kIndexSettings = structure_of("GlobalTableGlobalSecondaryIndexSettingsUpdate", kIndexSettingsMembers);
constexpr Shape kIndexSettingsList = list_of("GlobalTableGlobalSecondaryIndexSettingsUpdateList", kIndexSettings, {1, 20});
constexpr Member kReplicaIndexSettingsMembers[] = {
    {"IndexName", &kIndexName, kRequired},
    {"ProvisionedReadCapacityUnits", &kPositiveLongObject},
    {"ProvisionedReadCapacityAutoScalingSettingsUpdate", &kAutoScalingSettings},
};
constexpr Shape kReplicaIndexSettings = structure_of("ReplicaGlobalSecondaryIndexSettingsUpdate", kReplicaIndexSettingsMembers);
constexpr Shape kReplicaIndexSettingsList =
    list_of("ReplicaGlobalSecondaryIndexSettingsUpdateList", kReplicaIndexSettings, {1, 20});
constexpr Member kReplicaSettingsMembers[] = {
    {"RegionName", &kRegionName, kRequired},
    {"ReplicaProvisionedReadCapacityUnits", &kPositiveLongObject},
    {"ReplicaProvisionedReadCapacityAutoScalingSettingsUpdate", &kAutoScalingSettings},
    {"ReplicaGlobalSecondaryIndexSettingsUpdate", &kReplicaIndexSettingsList},
    {"ReplicaTableClass", &kTableClass},
};
constexpr Shape kReplicaSettings = structure_of("ReplicaSettingsUpdate", kReplicaSettingsMembers);
constexpr Shape kReplicaSettingsList = list_of("ReplicaSettingsUpdateList", kReplicaSettings, {1, 50});
constexpr Member kUpdateGlobalTableSettingsMembers[] = {
    {"GlobalTableName", &kTableName, kRequired},
    {"GlobalTableBillingMode", &kBillingMode},
    {"GlobalTableProvisionedWriteCapacityUnits", &kPositiveLongObject},
    {"GlobalTableProvisionedWriteCapacityAutoScalingSettingsUpdate", &kAutoScalingSettings},
    {"GlobalTableGlobalSecondaryIndexSettingsUpdate", &kIndexSettingsList},
    {"ReplicaSettingsUpdate", &kReplicaSettingsList},
};
constexpr Shape kUpdateGlobalTableSettingsInput =
    structure_of("UpdateGlobalTableSettingsInput", kUpdateGlobalTableSettingsMembers);

Result<std::string_view> read_update_settings_name(const json::Value& body) {
  return global_table_not_found(no_global_table(*read_text(body, "GlobalTableName")));
}

}  // namespace

constinit const AbsentFeature kUpdateGlobalTableSettings("UpdateGlobalTableSettings", kUpdateGlobalTableSettingsInput,
                                                         read_update_settings_name);

}  // namespace stator::api
