// The one check of what a table's state allows. The router makes it for items and streams, and group 0 for everything else.
// Pure; any thread.
//
//   state             description   settings   items    shards   records
//   being restored    yes           absent     absent   absent   absent
//   deleted           absent        absent     absent   yes      yes       (for as long as its streams are kept)
//   key disabled      yes           yes        locked   yes      locked
//   a new replica     yes           yes        absent   yes      yes       (of a global table, until it is filled)
#pragma once

#include <cstdint>
#include <string_view>

#include "api/error.h"
#include "api/operation.h"
#include "api/operations/shared/records.h"
#include "api/view.h"
#include "model/table.h"

namespace stator::api {

enum class TableUse : uint8_t {
  kDescription,  // DescribeTable and DeleteTable
  kSettings,     // tags, policies, throughput and the like
  kItems,        // reads and writes, and whatever copies items elsewhere: backups, exports, triggers
  kShards,       // DescribeStream
  kRecords,      // of a stream
};

// ResourceNotFoundException where the table is absent for this use; the error of KMS where its key locks it.
Result<void> check_table_state(const model::Table& table, TableUse use, access::EncryptionKeyRecord::State key,
                               std::string_view region);

// The table that the request names, if it passes that check. `absent`: the operation's own error where there is none.
Result<const model::Table*> find_usable_table(const TableView& tables, const Request& request, TableUse use, Failure absent);

// The table that has the stream with this label, or had it when it was deleted. Null: there is none.
const model::Table* find_stream_table(const TableView& tables, std::string_view table, std::string_view label);
// The same by its id for clients (TableId).
const model::Table* find_table_by_uuid(const TableView& tables, std::string_view table, std::string_view uuid);

}  // namespace stator::api
