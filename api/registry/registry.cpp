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
#include "api/operations/streams/describe_stream.h"
#include "api/operations/statements/execute_statement.h"
#include "api/operations/statements/execute_transaction.h"
#include "api/operations/backups/export_operations.h"
#include "api/operations/items/get_item.h"
#include "api/operations/streams/get_records.h"
#include "api/operations/backups/import_operations.h"
#include "api/operations/streams/get_shard_iterator.h"
#include "api/operations/streams/kinesis_operations.h"
#include "api/operations/streams/list_streams.h"
#include "api/operations/tables/list_tables.h"
#include "api/operations/items/put_item.h"
#include "api/operations/items/query.h"
#include "api/operations/items/scan.h"
#include "api/operations/items/search_vectors.h"
#include "api/operations/tables/table_operations.h"
#include "api/operations/items/transact_get_items.h"
#include "api/operations/items/transact_write_items.h"
#include "api/operations/items/update_item.h"
#include "api/operations/tables/update_table.h"
#include "api/operations/tables/update_time_to_live.h"
#include "api/regions/replica_scaling.h"
#include "api/registry/property_sets.h"
#include "api/registry/registered_operation.h"
#include "api/wire/codecs.h"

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
    {kBatchExecuteStatement, kPageWork, {kStatementActions, kOnStatements, kStatementKeys}},
    {kBatchGetItem, kPageWork, {"dynamodb:BatchGetItem", kOnEachTable, kItemKeys | kSelect}},
    {kBatchWriteItem, kItemWork, {"dynamodb:BatchWriteItem", kOnEachTable, kItemKeys}, &wire::kBatchWriteCodec},
    {kCancelBulkOperation, kMetadataWork, {"dynamodb:CancelBulkOperation", kOnBulkOperation, kNoKeys}},
    {kCreateBackup, kMetadataWork, {"dynamodb:CreateBackup", kOnTable, kNoKeys}},
    {kCreateGlobalTable, kMetadataWork, {"dynamodb:CreateGlobalTable", kOnGlobalTable, kNoKeys}},
    {kCreateTable, kCreationWork, {"dynamodb:CreateTable", kOnNewTable, kRequestTags}},
    {kDeleteBackup, kMetadataWork, {"dynamodb:DeleteBackup", kOnBackup, kNoKeys}},
    {kDeleteItem, kItemWork, {"dynamodb:DeleteItem", kOnItem, kItemKeys | kReturnValues}, &wire::kItemWriteCodec},
    {kDeleteResourcePolicy, kRegionalWork, {"dynamodb:DeleteResourcePolicy", kOnResourceArn, kNoKeys}},
    {kDeleteTable, kDeletionWork, {"dynamodb:DeleteTable", kOnTable, kNoKeys}},
    {kDescribeBackup, kMetadataWork, {"dynamodb:DescribeBackup", kOnBackup, kNoKeys}},
    {kDescribeBulkOperation, kMetadataWork, {"dynamodb:DescribeBulkOperation", kOnBulkOperation, kNoKeys}},
    {kDescribeContinuousBackups, kMetadataWork, {"dynamodb:DescribeContinuousBackups", kOnTable, kNoKeys}},
    {kDescribeContributorInsights, kMetadataWork, {"dynamodb:DescribeContributorInsights", kOnInsights, kNoKeys}},
    {kDescribeEndpoints, kMetadataWork, {"dynamodb:DescribeEndpoints", kOnNothing, kNoKeys}},
    {kDescribeExport, kMetadataWork, {"dynamodb:DescribeExport", kOnExport, kNoKeys}},
    {kDescribeGlobalTable, kMetadataWork, {"dynamodb:DescribeGlobalTable", kOnGlobalTable, kNoKeys}},
    {kDescribeGlobalTableSettings, kMetadataWork, {"dynamodb:DescribeGlobalTableSettings", kOnGlobalTable, kNoKeys}},
    {kDescribeImport, kMetadataWork, {"dynamodb:DescribeImport", kOnImport, kNoKeys}},
    {kDescribeKinesisStreamingDestination, kMetadataWork, {"dynamodb:DescribeKinesisStreamingDestination", kOnTable, kNoKeys}},
    {kDescribeLimits, kMetadataWork, {"dynamodb:DescribeLimits", kOnNothing, kNoKeys}},
    {kDescribeStream, kPageWork, {"dynamodb:DescribeStream", kOnStream, kNoKeys}},
    {kDescribeTable, kDescriptionWork, {"dynamodb:DescribeTable", kOnTable, kNoKeys}},
    {kDescribeTableReplicaAutoScaling, kMetadataWork, {"dynamodb:DescribeTableReplicaAutoScaling", kOnTable, kNoKeys}},
    {kDescribeTimeToLive, kMetadataWork, {"dynamodb:DescribeTimeToLive", kOnTable, kNoKeys}},
    {kDisableKinesisStreamingDestination, kRegionalWork, {"dynamodb:DisableKinesisStreamingDestination", kOnTable, kNoKeys}},
    {kEnableKinesisStreamingDestination, kRegionalWork,
     {"dynamodb:EnableKinesisStreamingDestination", kOnNewDestination, kNoKeys}},
    {kExecuteStatement, kPageWork, {kStatementActions, kOnStatements, kStatementKeys}},
    {kExecuteTransaction, kItemWork, {kStatementTransactionActions, kOnStatements, kStatementKeys | kEnclosingOperation}},
    {kExportTableToPointInTime, kMetadataWork, {"dynamodb:ExportTableToPointInTime", kOnExportedTable, kNoKeys}},
    {kGetItem, kItemWork, {"dynamodb:GetItem", kOnItem, kItemKeys | kSelect}, &wire::kGetItemCodec},
    {kGetRecords, kPageWork, {"dynamodb:GetRecords", kOnStream, kNoKeys}, &wire::kGetRecordsCodec},
    {kGetResourcePolicy, kMetadataWork, {"dynamodb:GetResourcePolicy", kOnResourceArn, kNoKeys}},
    {kGetShardIterator, kPageWork, {"dynamodb:GetShardIterator", kOnStream, kNoKeys}},
    {kImportTable, kMetadataWork, {"dynamodb:ImportTable", kOnImportedTable, kNoKeys}},
    {kListBackups, kMetadataWork, {"dynamodb:ListBackups", kOnAllBackups, kNoKeys}},
    {kListBulkOperations, kMetadataWork, {"dynamodb:ListBulkOperations", kOnNothing, kNoKeys}},
    {kListContributorInsights, kMetadataWork, {"dynamodb:ListContributorInsights", kOnNothing, kNoKeys}},
    {kListExports, kMetadataWork, {"dynamodb:ListExports", kOnNothing, kNoKeys}},
    {kListGlobalTables, kMetadataWork, {"dynamodb:ListGlobalTables", kOnNothing, kNoKeys}},
    {kListImports, kMetadataWork, {"dynamodb:ListImports", kOnNothing, kNoKeys}},
    {kListStreams, kMetadataWork, {"dynamodb:ListStreams", kOnNothing, kNoKeys}},
    {kListTables, kMetadataWork, {"dynamodb:ListTables", kOnNothing, kNoKeys}},
    {kListTagsOfResource, kMetadataWork, {"dynamodb:ListTagsOfResource", kOnResourceArn, kNoKeys}},
    {kPutItem, kItemWork, {"dynamodb:PutItem", kOnItem, kItemKeys | kReturnValues}, &wire::kItemWriteCodec},
    {kPutResourcePolicy, kRegionalWork, {"dynamodb:PutResourcePolicy", kOnResourceArn, kNoKeys}},
    {kQuery, kPageWork, {"dynamodb:Query", kOnPage, kItemKeys | kSelect | kReturnValues}, &wire::kQueryCodec},
    {kRestoreTableFromBackup, kMetadataWork, {"dynamodb:RestoreTableFromBackup", kOnRestoredBackup, kNoKeys}},
    {kRestoreTableToPointInTime, kMetadataWork, {"dynamodb:RestoreTableToPointInTime", kOnRestoredTable, kNoKeys}},
    {kScan, kPageWork, {"dynamodb:Scan", kOnPage, kAttributes | kSelect | kReturnValues | kReturnConsumedCapacity},
     &wire::kScanCodec},
    {kSearchVectors, kSearchWork, {"dynamodb:SearchVectors", kOnIndex, kNoKeys}},
    {kStartBulkPutItems, kMetadataWork, {"dynamodb:StartBulkOperation", kOnNewBulkPut, kNoKeys}},
    {kTagResource, kRegionalWork, {"dynamodb:TagResource", kOnTaggedTable, kRequestTags}},
    {kTransactGetItems, kItemWork, {"dynamodb:GetItem", kOnEachAction, kItemKeys | kSelect | kEnclosingOperation}},
    {kTransactWriteItems, kItemWork, {kTransactionActions, kOnEachAction, kItemKeys | kReturnValues | kEnclosingOperation}},
    {kUntagResource, kRegionalWork, {"dynamodb:UntagResource", kOnTaggedTable, kRequestTags}},
    {kUpdateContinuousBackups, kRegionalWork, {"dynamodb:UpdateContinuousBackups", kOnTable, kNoKeys}},
    {kUpdateContributorInsights, kRegionalWork, {"dynamodb:UpdateContributorInsights", kOnInsights, kNoKeys}},
    {kUpdateGlobalTable, kMetadataWork, {"dynamodb:UpdateGlobalTable", kOnGlobalTable, kNoKeys}},
    {kUpdateGlobalTableSettings, kMetadataWork, {"dynamodb:UpdateGlobalTableSettings", kOnGlobalTable, kNoKeys}},
    {kUpdateItem, kItemWork, {"dynamodb:UpdateItem", kOnItem, kItemKeys | kReturnValues}, &wire::kItemWriteCodec},
    {kUpdateKinesisStreamingDestination, kRegionalWork, {"dynamodb:UpdateKinesisStreamingDestination", kOnTable, kNoKeys}},
    {kUpdateTable, kTableChangeWork, {"dynamodb:UpdateTable", kOnUpdatedTable, kNoKeys}},
    {kUpdateTableReplicaAutoScaling, kAgreedWork, {"dynamodb:UpdateTableReplicaAutoScaling", kOnScaledReplicas, kNoKeys}},
    {kUpdateTimeToLive, kSettingWork, {"dynamodb:UpdateTimeToLive", kOnTable, kNoKeys}},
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
