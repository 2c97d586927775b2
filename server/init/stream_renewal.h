// The calls with which a reset replaces a table's stream (api/internal/renew_stream.h). They block.
#pragma once

#include <optional>
#include <stop_token>
#include <string>

#include "client/cluster_api.h"
#include "model/ids.h"
#include "model/result.h"

namespace stator::server {

struct StreamOutline {
  size_t partitions = 0;
  model::Stamp read_at;  // no record so far is later, by the node's clock
};

// Returns nothing if the table's latest stream cannot be read, or has lost records.
std::optional<StreamOutline> outline_stream(client::ClusterApi& api, const std::string& table);

// Both return once all partitions have followed.
model::Result<void, std::string> end_stream(client::ClusterApi& api, const std::string& table, const std::stop_token& stop);
model::Result<void, std::string> renew_stream(client::ClusterApi& api, const std::string& table, model::Stamp seed_end,
                                              const std::stop_token& stop);

}  // namespace stator::server
