// Reads and changes tables through the API, for --init and `stator table`. The calls block.
#pragma once

#include <string>
#include <vector>

#include "client/cluster_api.h"
#include "os/retry.h"
#include "server/init/table_steps.h"

namespace stator::server {

model::Result<std::vector<std::string>, std::string> list_all_tables(client::ClusterApi& api);

model::Result<TableState, api::ServiceError> read_table_state(client::ClusterApi& api, const std::string& table);

// Waits until the table and its indexes are no longer being created, changed or deleted. Returns false if `retry` gives up first.
model::Result<bool, api::ServiceError> await_settled_table(client::ClusterApi& api, const std::string& table, os::Retry retry);

}  // namespace stator::server
