// The registry: one line an operation, in order of name. Pure.
#include "api/registry/registry.h"

#include <algorithm>
#include <array>

#include "api/access/bulk_demands.h"
#include "api/access/request_demands.h"
#include "api/operations/backups/bulk_operations.h"
#include "api/operations/shared/absent_feature.h"
#include "api/operations/backups/backup_operations.h"
#include "api/operations/statements/batch_execute_statement.h"
#include "api/operations/items/batch_get_item.h"
#include "api/operations/items/batch_write_item.h"
#include "api/operations/tables/contributor_insights.h"
#include "api/operations/tables/create_table.h"
#include "api/operations/items/delete_item.h"
#include "api/operations/tables/delete_resource_policy.h"
#include "api/operations/tables/delete_table.h"
#include "api/operations/tables/describe_endpoints.h"
#include "api/operations/tables/describe_limits.h"
#include "api/operations/streams/describe_stream.h"
#include "api/operations/tables/describe_table.h"
#include "api/operations/tables/describe_time_to_live.h"
#include "api/operations/statements/execute_statement.h"
#include "api/operations/statements/execute_transaction.h"
#include "api/operations/backups/export_operations.h"
#include "api/operations/items/get_item.h"
#include "api/operations/streams/get_records.h"
#include "api/operations/tables/get_resource_policy.h"
#include "api/operations/backups/import_operations.h"
#include "api/operations/streams/get_shard_iterator.h"
#include "api/operations/streams/kinesis_operations.h"
#include "api/operations/streams/list_streams.h"
#include "api/operations/tables/list_tables.h"
#include "api/operations/tables/list_tags_of_resource.h"
#include "api/operations/items/put_item.h"
#include "api/operations/tables/put_resource_policy.h"
#include "api/operations/items/query.h"
#include "api/operations/items/scan.h"
#include "api/operations/items/search_vectors.h"
#include "api/operations/tables/tag_resource.h"
#include "api/operations/items/transact_get_items.h"
#include "api/operations/items/transact_write_items.h"
#include "api/operations/tables/untag_resource.h"
#include "api/operations/items/update_item.h"
#include "api/operations/tables/update_table.h"
#include "api/operations/tables/update_time_to_live.h"
#include "api/regions/replica_scaling.h"
#include "api/registry/registered_operation.h"

namespace stator::api {
namespace {

using namespace access;

constexpr ConditionKeys kItemKeys = kLeadingKeys | kAttributes | kReturnConsumedCapacity;
constexpr ConditionKeys kStatementKeys = kLeadingKeys | kAttributes | kSelect | kReturnValues | kFullTableScan;
constexpr std::string_view kTransactionActions =
    "dynamodb:PutItem dynamodb:UpdateItem dynamodb:DeleteItem dynamodb:ConditionCheckItem";
constexpr std::string_view kStatementActions =
    "dynamodb:PartiQLSelect dynamodb:PartiQLInsert dynamodb:PartiQLUpdate dynamodb:PartiQLDelete";
constexpr std::string_view kStatementTransactionActions =
    "dynamodb:PartiQLSelect dynamodb:PartiQLInsert dynamodb:PartiQLUpdate dynamodb:PartiQLDelete dynamodb:ConditionCheckItem";

// Source: "Actions, resources, and condition keys for Amazon DynamoDB", in the Service Authorization Reference.
constexpr RegisteredOperation kRegistered[] = {
    {kBatchExecuteStatement, {kStatementActions, kOnStatements, kStatementKeys}},
    {kBatchGetItem, {"dynamodb:BatchGetItem", kOnEachTable, kItemKeys | kSelect}},
    {kBatchWriteItem, {"dynamodb:BatchWriteItem", kOnEachTable, kItemKeys}},
    {kCancelBulkOperation, {"dynamodb:CancelBulkOperation", kOnBulkOperation, kNoKeys}},
    {kCreateBackup, {"dynamodb:CreateBackup", kOnTable, kNoKeys}},
    {kCreateGlobalTable, {"dynamodb:CreateGlobalTable", kOnGlobalTable, kNoKeys}},
    {kCreateTable, {"dynamodb:CreateTable", kOnNewTable, kRequestTags}},
    {kDeleteBackup, {"dynamodb:DeleteBackup", kOnBackup, kNoKeys}},
    {kDeleteItem, {"dynamodb:DeleteItem", kOnItem, kItemKeys | kReturnValues}},
    {kDeleteResourcePolicy, {"dynamodb:DeleteResourcePolicy", kOnPolicyOwner, kNoKeys}},
    {kDeleteTable, {"dynamodb:DeleteTable", kOnTable, kNoKeys}},
    {kDescribeBackup, {"dynamodb:DescribeBackup", kOnBackup, kNoKeys}},
    {kDescribeBulkOperation, {"dynamodb:DescribeBulkOperation", kOnBulkOperation, kNoKeys}},
    {kDescribeContinuousBackups, {"dynamodb:DescribeContinuousBackups", kOnTable, kNoKeys}},
    {kDescribeContributorInsights, {"dynamodb:DescribeContributorInsights", kOnInsights, kNoKeys}},
    {kDescribeEndpoints, {"dynamodb:DescribeEndpoints", kOnNothing, kNoKeys}},
    {kDescribeExport, {"dynamodb:DescribeExport", kOnExport, kNoKeys}},
    {kDescribeGlobalTable, {"dynamodb:DescribeGlobalTable", kOnGlobalTable, kNoKeys}},
    {kDescribeGlobalTableSettings, {"dynamodb:DescribeGlobalTableSettings", kOnGlobalTable, kNoKeys}},
    {kDescribeImport, {"dynamodb:DescribeImport", kOnImport, kNoKeys}},
    {kDescribeKinesisStreamingDestination, {"dynamodb:DescribeKinesisStreamingDestination", kOnTable, kNoKeys}},
    {kDescribeLimits, {"dynamodb:DescribeLimits", kOnNothing, kNoKeys}},
    {kDescribeStream, {"dynamodb:DescribeStream", kOnStream, kNoKeys}},
    {kDescribeTable, {"dynamodb:DescribeTable", kOnTable, kNoKeys}},
    {kDescribeTableReplicaAutoScaling, {"dynamodb:DescribeTableReplicaAutoScaling", kOnTable, kNoKeys}},
    {kDescribeTimeToLive, {"dynamodb:DescribeTimeToLive", kOnTable, kNoKeys}},
    {kDisableKinesisStreamingDestination, {"dynamodb:DisableKinesisStreamingDestination", kOnTable, kNoKeys}},
    {kEnableKinesisStreamingDestination, {"dynamodb:EnableKinesisStreamingDestination", kOnNewDestination, kNoKeys}},
    {kExecuteStatement, {kStatementActions, kOnStatements, kStatementKeys}},
    {kExecuteTransaction, {kStatementTransactionActions, kOnStatements, kStatementKeys | kEnclosingOperation}},
    {kExportTableToPointInTime, {"dynamodb:ExportTableToPointInTime", kOnExportedTable, kNoKeys}},
    {kGetItem, {"dynamodb:GetItem", kOnItem, kItemKeys | kSelect}},
    {kGetRecords, {"dynamodb:GetRecords", kOnStream, kNoKeys}},
    {kGetResourcePolicy, {"dynamodb:GetResourcePolicy", kOnPolicyOwner, kNoKeys}},
    {kGetShardIterator, {"dynamodb:GetShardIterator", kOnStream, kNoKeys}},
    {kImportTable, {"dynamodb:ImportTable", kOnImportedTable, kNoKeys}},
    {kListBackups, {"dynamodb:ListBackups", kOnAllBackups, kNoKeys}},
    {kListBulkOperations, {"dynamodb:ListBulkOperations", kOnNothing, kNoKeys}},
    {kListContributorInsights, {"dynamodb:ListContributorInsights", kOnNothing, kNoKeys}},
    {kListExports, {"dynamodb:ListExports", kOnNothing, kNoKeys}},
    {kListGlobalTables, {"dynamodb:ListGlobalTables", kOnNothing, kNoKeys}},
    {kListImports, {"dynamodb:ListImports", kOnNothing, kNoKeys}},
    {kListStreams, {"dynamodb:ListStreams", kOnNothing, kNoKeys}},
    {kListTables, {"dynamodb:ListTables", kOnNothing, kNoKeys}},
    {kListTagsOfResource, {"dynamodb:ListTagsOfResource", kOnTable, kNoKeys}},
    {kPutItem, {"dynamodb:PutItem", kOnItem, kItemKeys | kReturnValues}},
    {kPutResourcePolicy, {"dynamodb:PutResourcePolicy", kOnPolicyOwner, kNoKeys}},
    {kQuery, {"dynamodb:Query", kOnPage, kItemKeys | kSelect | kReturnValues}},
    {kRestoreTableFromBackup, {"dynamodb:RestoreTableFromBackup", kOnRestoredBackup, kNoKeys}},
    {kRestoreTableToPointInTime, {"dynamodb:RestoreTableToPointInTime", kOnRestoredTable, kNoKeys}},
    {kScan, {"dynamodb:Scan", kOnPage, kAttributes | kSelect | kReturnValues | kReturnConsumedCapacity}},
    {kSearchVectors, {"dynamodb:SearchVectors", kOnIndex, kNoKeys}},
    {kStartBulkPutItems, {"dynamodb:StartBulkOperation", kOnNewBulkPut, kNoKeys}},
    {kTagResource, {"dynamodb:TagResource", kOnTaggedTable, kRequestTags}},
    {kTransactGetItems, {"dynamodb:GetItem", kOnEachAction, kItemKeys | kSelect | kEnclosingOperation}},
    {kTransactWriteItems, {kTransactionActions, kOnEachAction, kItemKeys | kReturnValues | kEnclosingOperation}},
    {kUntagResource, {"dynamodb:UntagResource", kOnTaggedTable, kRequestTags}},
    {kUpdateContinuousBackups, {"dynamodb:UpdateContinuousBackups", kOnTable, kNoKeys}},
    {kUpdateContributorInsights, {"dynamodb:UpdateContributorInsights", kOnInsights, kNoKeys}},
    {kUpdateGlobalTable, {"dynamodb:UpdateGlobalTable", kOnGlobalTable, kNoKeys}},
    {kUpdateGlobalTableSettings, {"dynamodb:UpdateGlobalTableSettings", kOnGlobalTable, kNoKeys}},
    {kUpdateItem, {"dynamodb:UpdateItem", kOnItem, kItemKeys | kReturnValues}},
    {kUpdateKinesisStreamingDestination, {"dynamodb:UpdateKinesisStreamingDestination", kOnTable, kNoKeys}},
    {kUpdateTable, {"dynamodb:UpdateTable", kOnUpdatedTable, kNoKeys}},
    {kUpdateTableReplicaAutoScaling, {"dynamodb:UpdateTableReplicaAutoScaling", kOnUpdatedTable, kNoKeys}},
    {kUpdateTimeToLive, {"dynamodb:UpdateTimeToLive", kOnTable, kNoKeys}},
};
constexpr auto kOperations = operations_of(kRegistered);

}  // namespace

std::span<const Operation* const> operations() { return kOperations; }

const Operation* find_operation(std::string_view name) {
  const auto found = std::ranges::lower_bound(kOperations, name, {}, &Operation::name);
  return found != kOperations.end() && (*found)->name() == name ? *found : nullptr;
}

std::span<const RegisteredOperation> registered_operations() { return kRegistered; }

}  // namespace stator::api
