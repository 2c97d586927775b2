// The lists of internal operations.
#include "api/registry/internal_operations.h"

#include <algorithm>
#include <array>

#include "api/access/access_change.h"
#include "api/access/access_read.h"
#include "api/access/request_demands.h"
#include "api/access/sts.h"
#include "api/internal/archive_read.h"
#include "api/internal/archive_report.h"
#include "api/internal/bulk_window.h"
#include "api/internal/create_token_table.h"
#include "api/internal/expire_item.h"
#include "api/internal/index_built.h"
#include "api/internal/index_writes.h"
#include "api/internal/journal_operations.h"
#include "api/internal/kinesis_report.h"
#include "api/internal/load_rows.h"
#include "api/internal/load_steps.h"
#include "api/internal/purge_deleted.h"
#include "api/internal/region_writes.h"
#include "api/internal/renew_stream.h"
#include "api/internal/replica_rows.h"
#include "api/internal/requirements.h"
#include "api/internal/scale_capacity.h"
#include "api/internal/space_settings.h"
#include "api/internal/transaction_step.h"
#include "api/internal/trigger_operations.h"
#include "api/kms/describe_key.h"
#include "api/operations/backups/cancel_jobs.h"
#include "api/operations/items/condition_check.h"
#include "api/operations/streams/get_records.h"
#include "api/regions/definition_step.h"
#include "api/regions/pairing.h"
#include "api/regions/restore_grant.h"
#include "api/registry/property_sets.h"
#include "api/registry/registered_operation.h"
#include "api/scaling/scaling_operations.h"
#include "api/wire/codecs.h"

namespace stator::api {
namespace {

using namespace access;

constexpr NodeOperation kNodeRegistered[] = {
    {kAccessChange, kOwnMetadataWork, wire::kAccessChangeCodec},
    {kArchiveChanges, kArchiveChangesWork, wire::kArchiveReadCodec},
    {kArchiveItems, kArchiveWork, wire::kArchiveReadCodec},
    {kArchiveReport, kOwnMetadataWork, wire::kArchiveReportCodec},
    {kBulkWindow, kBulkPutWork, wire::kBulkWindowCodec},
    {kChangeDefinition, kOwnMetadataWork, wire::kChangeDefinitionCodec},
    {kChangeRegions, kOwnMetadataWork, wire::kChangeRegionsCodec},
    {kChangeSpace, kOwnMetadataWork, wire::kChangeSpaceCodec},
    {kCreateTokenTable, kOwnMetadataWork, wire::kCreateTokenTableCodec},
    {kGetWholeRecords, kCopyWork, wire::kGetRecordsCodec},
    {kGrantRestore, kOwnMetadataWork, wire::kGrantRestoreCodec},
    {kIndexBegun, kOwnMetadataWork, wire::kIndexBuiltCodec},
    {kIndexBuilt, kOwnMetadataWork, wire::kIndexBuiltCodec},
    {kIndexWrites, kIndexWork, wire::kIndexWritesCodec},
    {kJournalCall, kVoterWork, wire::kJournalCallCodec},
    {kJournalRow, kJournalRowWork, wire::kJournalRowCodec},
    {kKinesisReport, kOwnMetadataWork, wire::kKinesisReportCodec},
    {kKinesisStreams, kOwnMetadataWork, wire::kKinesisStreamsCodec},
    {kLoadStep, kOwnMetadataWork, wire::kLoadStepCodec},
    {kPurgeDeleted, kOwnMetadataWork, wire::kPurgeDeletedCodec},
    {kRegionWrites, kReplicationWork, wire::kRegionWritesCodec},
    {kReplicaRows, kComparisonWork, wire::kReplicaRowsCodec},
    {kReportProtections, kOwnMetadataWork, wire::kReportProtectionsCodec},
    {kRestoreFromRegion, kOwnMetadataWork, wire::kRestoreFromRegionCodec},
    {kScaleCapacity, kOwnMetadataWork, wire::kScaleCapacityCodec},
    {kTransactionStep, kTransactionWork, wire::kTransactionStepCodec},
};
constexpr auto kOfNodes = operations_of(kNodeRegistered);

constexpr InternalOperation kPartsRegistered[] = {
    {kAccessRead, kOwnMetadataWork},
    {kConditionCheck, kItemWork},
    {kEndStream, kOwnMetadataWork},
    {kExpireItem, kMaintenanceWork},
    {kIndexWrite, kIndexWork},
    {kJournalStep, kJournalWork},
    {kLockedItem, kTransactionWork},
    {kRegionWrite, kReplicationWork},
    {kRenewStream, kOwnMetadataWork},
};

constexpr RegisteredOperation kOwnRegistered[] = {
    {kBeginLoad, kOwnMetadataWork, {"dynamodb:RestoreTableFromBackup", kOnTableToLoad, kRequestTags}},
    {kCancelBackup, kOwnMetadataWork, {"dynamodb:CancelJobs", kOnCancelledBackup, kNoKeys}},
    {kCancelJobs, kOwnMetadataWork, {"dynamodb:CancelJobs", kOnTable, kNoKeys}},
    {kCreateTrigger, kOwnMetadataWork, {"dynamodb:CreateTrigger", kOnNewTrigger, kNoKeys}},
    {kDeleteTrigger, kOwnMetadataWork, {"dynamodb:DeleteTrigger", kOnTrigger, kNoKeys}},
    {kEndLoad, kOwnMetadataWork, {"dynamodb:RestoreTableFromBackup", kOnLoadedTable, kNoKeys}},
    {kListTriggers, kOwnMetadataWork, {"dynamodb:ListTriggers", kOnNothing, kNoKeys}},
    {kLoadRows, kLoadWork, {"dynamodb:RestoreTableFromBackup", kOnLoadedTable, kNoKeys}, &wire::kLoadRowsCodec},
    {kPauseTrigger, kOwnMetadataWork, {"dynamodb:DeleteTrigger", kOnTrigger, kNoKeys}},
    {kResumeTrigger, kOwnMetadataWork, {"dynamodb:CreateTrigger", kOnTrigger, kNoKeys}},
    {kUpdateTrigger, kOwnMetadataWork, {"dynamodb:CreateTrigger", kOnUpdatedTrigger, kNoKeys}},
};
constexpr auto kOwnOperations = operations_of(kOwnRegistered);

// Source: "Actions, resources, and condition keys for AWS Application Auto Scaling", and the same for KMS.
constexpr RegisteredOperation kOtherRegistered[] = {
    {kDeleteScalingPolicy, kOwnMetadataWork, {"application-autoscaling:DeleteScalingPolicy", kOnScalableTarget, kNoKeys}},
    {kDeleteScheduledAction, kOwnMetadataWork, {"application-autoscaling:DeleteScheduledAction", kOnScalableTarget, kNoKeys}},
    {kDeregisterScalableTarget, kOwnMetadataWork,
     {"application-autoscaling:DeregisterScalableTarget", kOnScalableTarget, kNoKeys}},
    {kDescribeScalableTargets, kOwnMetadataWork, {"application-autoscaling:DescribeScalableTargets", kOnAllTargets, kNoKeys}},
    {kDescribeScalingActivities, kOwnMetadataWork, {"application-autoscaling:DescribeScalingActivities", kOnAllTargets, kNoKeys}},
    {kDescribeScalingPolicies, kOwnMetadataWork, {"application-autoscaling:DescribeScalingPolicies", kOnAllTargets, kNoKeys}},
    {kDescribeScheduledActions, kOwnMetadataWork, {"application-autoscaling:DescribeScheduledActions", kOnAllTargets, kNoKeys}},
    {kListTagsForScalableTarget, kOwnMetadataWork, {"application-autoscaling:ListTagsForResource", kOnTaggedTarget, kNoKeys}},
    {kPutScalingPolicy, kOwnMetadataWork, {"application-autoscaling:PutScalingPolicy", kOnScaledTable, kNoKeys}},
    {kPutScheduledAction, kOwnMetadataWork, {"application-autoscaling:PutScheduledAction", kOnScaledTable, kNoKeys}},
    {kRegisterScalableTarget, kOwnMetadataWork, {"application-autoscaling:RegisterScalableTarget", kOnScaledTable, kRequestTags}},
    {kTagScalableTarget, kOwnMetadataWork, {"application-autoscaling:TagResource", kOnTaggedTarget, kRequestTags}},
    {kUntagScalableTarget, kOwnMetadataWork, {"application-autoscaling:UntagResource", kOnTaggedTarget, kRequestTags}},
    {kDescribeKey, kOwnMetadataWork, {"kms:DescribeKey", kOnNothing, kNoKeys}},
};
constexpr auto kOtherOperations = operations_of(kOtherRegistered);

const Operation* find_in(std::span<const Operation* const> operations, std::string_view name) {
  const auto found = std::ranges::find(operations, name, &Operation::name);
  return found == operations.end() ? nullptr : *found;
}

}  // namespace

const Operation* find_internal_operation(std::string_view name) {
  const Operation* of_nodes = find_in(kOfNodes, name);
  const Operation* own = of_nodes ? of_nodes : find_in(kOwnOperations, name);
  return own ? own : find_in(other_services(), name);
}

std::span<const Operation* const> own_operations() { return kOwnOperations; }

std::span<const Operation* const> other_services() { return kOtherOperations; }

std::string_view other_service_of(std::string_view target) {
  if (target.starts_with(kScalingTargetPrefix)) return "application-autoscaling";
  return target.starts_with(kKmsTargetPrefix) ? "kms" : "";
}

std::span<const RegisteredOperation> registered_own_operations() { return kOwnRegistered; }

std::span<const RegisteredOperation> registered_other_services() { return kOtherRegistered; }

std::span<const NodeOperation> registered_node_operations() { return kNodeRegistered; }

std::span<const InternalOperation> registered_parts() { return kPartsRegistered; }

constinit const RegisteredRoute kLiveTailRoute{"LiveTail", {"dynamodb:GetRecords", kOnCurrentStream, kNoKeys}};

std::span<const RegisteredRoute* const> registered_routes() {
  static constexpr Resources kOnRole{"role", nullptr};  // api/access/sts.cpp decides, together with the role's trust policy
  static constexpr RegisteredRoute kAssumeRoleRoute{"AssumeRole", {kAssumeRoleAction, kOnRole, kNoKeys}};
  static constexpr const RegisteredRoute* kRoutes[] = {&kLiveTailRoute, &kAssumeRoleRoute};
  return kRoutes;
}

const access::Rule* find_access_rule(const Operation& operation) {
  for (const auto entries : {registered_operations(), registered_own_operations(), registered_other_services()}) {
    for (const RegisteredOperation& entry : entries) {
      if (&entry.operation == &operation) return &entry.rule;
    }
  }
  return nullptr;
}

}  // namespace stator::api
