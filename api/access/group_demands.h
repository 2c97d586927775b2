// What a request on the table of consumer groups needs besides its own action: the right to read the streams whose groups it
// reaches. A request that names its rows' keys needs the streams of those rows, and any other needs all streams. Pure.
#pragma once

#include <string_view>

#include "api/access/demand.h"
#include "api/operation.h"
#include "api/operations/tables/create_table.h"

namespace stator::access {

// REQUIRES: `demand` is on that table. `request`, from which it comes, may be null.
Demands group_demands(const api::TableView& tables, const Demand& demand, const api::Request* request);

// Whether the request is a Scan for whole rows of that table. It has no group_demands(), so its pages must be filtered
// (net/gateway/readable_groups.h).
bool lists_groups(const api::Request& request);

// With other keys or limits than those that consumers give it, the table would stop the groups of all streams.
Demands creating_groups_table(const api::TableView& tables, const api::CreateTableRequest& request);

// `group` is a row's partition key, "TABLE/GROUP".
Demand reaching_group(const api::TableView& tables, std::string_view group);
Demands reaching_all_groups(const api::TableView& tables);

}  // namespace stator::access
