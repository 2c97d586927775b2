// What a request needs to be allowed, as policies speak of it: its demands; and what their conditions may ask of them. Both are
// taken from the parsed request that is then executed, never from its text. Pure.
#pragma once

#include <string_view>

#include "api/access/demand.h"
#include "api/access/rule.h"
#include "api/operation.h"

namespace stator::access {

extern const Resources kOnNothing;
extern const Resources kOnTable;
extern const Resources kOnItem;          // its table
extern const Resources kOnPage;          // its table or index
extern const Resources kOnIndex;         // of a page that always names one
extern const Resources kOnEachTable;     // of a batch
extern const Resources kOnEachAction;    // of a transaction: its table
extern const Resources kOnStatements;    // the table or index of each
extern const Resources kOnTaggedTable;   // and UpdateTable, for a tag that is a setting (model/server_tags.h)
extern const Resources kOnNewTable;      // and TagResource and PutResourcePolicy, if it comes with tags or a policy
extern const Resources kOnUpdatedTable;  // and what creating or deleting a replica needs
extern const Resources kOnInsights;      // the table or index
extern const Resources kOnResourceArn;   // the table or stream
extern const Resources kOnGlobalTable;
extern const Resources kOnScaledReplicas;  // the table, in each region that the request names
extern const Resources kOnStream;
extern const Resources kOnCurrentStream;   // of the table; any of its streams if it has none
extern const Resources kOnNewDestination;  // the table, and kinesis:PutRecords on the Kinesis stream
extern const Resources kOnBackup;
extern const Resources kOnCancelledBackup;  // and dynamodb:DeleteBackup on it
extern const Resources kOnAllBackups;       // of one table or all
extern const Resources kOnRestoredBackup;   // and the actions on items of the new table
extern const Resources kOnRestoredTable;    // likewise
extern const Resources kOnLoadedTable;      // the table, and the actions on its items
extern const Resources kOnTableToLoad;      // and what creating it with its settings needs
extern const Resources kOnExport;
extern const Resources kOnExportedTable;  // and s3:PutObject under the prefix
extern const Resources kOnImport;
extern const Resources kOnImportedTable;   // and s3:GetObject under the prefix
extern const Resources kOnNewTrigger;      // its table, and GetRecords on the table's stream
extern const Resources kOnUpdatedTrigger;  // the same, and DeleteTrigger
extern const Resources kOnTrigger;         // its table
extern const Resources kOnScalableTarget;
extern const Resources kOnScaledTable;  // the scalable target, and UpdateTable on its table
extern const Resources kOnTaggedTarget;
extern const Resources kOnAllTargets;

Facts facts_of(const api::Request& request, const Demand& demand, const api::FindTable& tables);

// Demands that are checked again for as long as a live tail, a trigger, a Kinesis destination, an export or an import runs.
Demand reading_stream(std::string_view table, std::string_view label);
Demands delivering_to_kinesis(std::string_view table, std::string_view stream_arn);
Demands exporting_object(std::string_view table, std::string_view bucket, std::string_view key);
Demands importing_object(std::string_view table, std::string_view bucket, std::string_view key);

// Refuses a tag that no client may set, whatever the policies say.
api::Result<void> check_client_tags(const api::Request& request);

}  // namespace stator::access
