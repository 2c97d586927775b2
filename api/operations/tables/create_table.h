// CreateTable: a table with its keys, indexes, billing mode, throughput, class, protection and tags. Evaluated by group 0's
// leader, which adds id and uuid, makes the partitions and the tables of the global indexes. Source: API_CreateTable. Pure.
#pragma once

#include <optional>

#include "api/operations/shared/record_operation.h"

namespace stator::api {

struct CreateTableRequest : Request {
  model::Table table;  // all that the request says of it, but for ...
  std::optional<model::StreamView> stream;
  std::string resource_policy;  // in its canonical form; empty: none

  TagChanges tag_changes() const override { return {.added = table.tags}; }
};

extern const RecordOperation kCreateTable;

}  // namespace stator::api
