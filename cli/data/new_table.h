// A table that a command makes to fill it: with a key, on demand, and ready once the call returns.
#pragma once

#include <string>
#include <vector>

#include "api/imports/item_source.h"
#include "cli/client/service_client.h"
#include "model/result.h"

namespace stator::cli {

struct TableDescription {
  std::vector<imports::KeyColumn> keys;  // empty: the answer is none of DescribeTable's
  std::vector<imports::KeyColumn> index_keys;
  std::string status;
  std::string indexes;  // members of a CreateTable request, as JSON; empty: it has none
};

TableDescription read_table_description(const std::string& answer);

// The error is one sentence.
model::Result<void, std::string> create_table(ServiceClient& client, const std::string& table,
                                              const std::vector<imports::KeyColumn>& keys);

// The same with indexes, for a table that the server has just said it lacks. Outlasts throttling and failovers.
model::Result<void, std::string> create_missing_table(ServiceClient& client, const std::string& table,
                                                      const TableDescription& description);

}  // namespace stator::cli
