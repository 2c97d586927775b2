// The types of requests that change the capacity and the auto scaling of global tables, as the API's model has them. Read by
// the input tables of UpdateGlobalTableSettings and UpdateTableReplicaAutoScaling.
// Source: the public API model, version 2012-08-10, as of August 2026. Constants; pure.
#pragma once

#include "api/shapes/update_table_shapes.h"

namespace stator::api::shapes {

inline constexpr Shape kIntegerObject = integer_of("IntegerObject");
inline constexpr Shape kDoubleObject = double_of("DoubleObject");
inline constexpr Member kTargetTrackingMembers[] = {
    {"DisableScaleIn", &kBooleanObject},
    {"ScaleInCooldown", &kIntegerObject},
    {"ScaleOutCooldown", &kIntegerObject},
    {"TargetValue", &kDoubleObject, kRequired},
};
inline constexpr Shape kTargetTracking =
    structure_of("AutoScalingTargetTrackingScalingPolicyConfigurationUpdate", kTargetTrackingMembers);
inline constexpr Shape kAutoScalingPolicyName = string_of("AutoScalingPolicyName", {1, 256});
inline constexpr Member kAutoScalingPolicyMembers[] = {
    {"PolicyName", &kAutoScalingPolicyName},
    {"TargetTrackingScalingPolicyConfiguration", &kTargetTracking, kRequired},
};
inline constexpr Shape kAutoScalingPolicy = structure_of("AutoScalingPolicyUpdate", kAutoScalingPolicyMembers);
inline constexpr Shape kAutoScalingRoleArn = string_of("AutoScalingRoleArn", {1, 1600});
inline constexpr Member kAutoScalingSettingsMembers[] = {
    {"MinimumUnits", &kPositiveLongObject},       {"MaximumUnits", &kPositiveLongObject},
    {"AutoScalingDisabled", &kBooleanObject},     {"AutoScalingRoleArn", &kAutoScalingRoleArn},
    {"ScalingPolicyUpdate", &kAutoScalingPolicy},
};
inline constexpr Shape kAutoScalingSettings = structure_of("AutoScalingSettingsUpdate", kAutoScalingSettingsMembers);

}  // namespace stator::api::shapes
