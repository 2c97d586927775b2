// A table that a command makes to fill it: with a key, on demand, and ready once the call returns.
#pragma once

#include <string>
#include <vector>

#include "api/imports/item_source.h"
#include "cli/client/service_client.h"
#include "consumers/table_description.h"
#include "model/result.h"

namespace stator::cli {

// The error is one sentence.
model::Result<void, std::string> create_table(ServiceClient& client, const std::string& table,
                                              const std::vector<imports::KeyColumn>& keys);

// The same with indexes, for a table that the server has just said it lacks. Outlasts throttling and failovers.
model::Result<void, std::string> create_missing_table(ServiceClient& client, const std::string& table,
                                                      const consumers::TableDescription& description);

}  // namespace stator::cli
