// The demo's application: a music shop with the tables Music, Orders and Sessions, and its customers.
#pragma once

#include <memory>
#include <stop_token>
#include <string>
#include <vector>

#include "client/cluster_api.h"
#include "model/result.h"

namespace stator::cli {

// Creates and fills the tables, and a trigger that sends each order to `webhook`. The error is one line.
model::Result<void, std::string> open_sample_shop(client::ClusterApi& client, const std::string& webhook);

// Sends about 50 requests a second until `stop`, by the clients in turn, and goes on after failures. The number of items stays
// bounded.
void visit_sample_shop(const std::vector<std::unique_ptr<client::ClusterApi>>& clients, const std::stop_token& stop);

}  // namespace stator::cli
