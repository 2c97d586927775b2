// PurgeDeleted: a reset has group 0 forget what it keeps of deleted tables, without waiting for the retention of their streams.
// It destroys records that consumers may still need, so no client can call it. It never changes a table that exists. Pure.
#pragma once

#include <string>

#include "api/operations/shared/record_operation.h"
#include "api/typed_call.h"

namespace stator::api {

extern const RecordOperation kPurgeDeleted;

// `hidden_name` is the name under which a deleted table is kept. Its streams end at once. So do its partitions, unless something
// may still need them; then the streams actor drops them later.
TypedCall purge_table_call(std::string hidden_name);
// Deletes the resource policies and scalable targets of tables and streams that are gone, so this comes last. Also deletes the
// records of finished exports, imports and bulk puts, and with them their tokens. Their files stay.
TypedCall purge_documents_call();

}  // namespace stator::api
