// Connects the console of a node to the node, to the admin ports of the others, to other regions, and to the launcher's endpoint.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "monitoring/metrics.h"
#include "net/admin/admin_token.h"
#include "net/console/console.h"
#include "server/serve/server_regions.h"
#include "server/settings/security_settings.h"

namespace stator::server {

// `metrics` and `regions` must outlive the console. `cluster` returns what /cluster answers. `token` may be null.
// `data_dir` is the node's data folder.
net::Console::Sources console_sources(const SecurityConfig& security, monitoring::Metrics& metrics, const ServerRegions& regions,
                                      const std::string& data_dir, std::shared_ptr<const net::AdminToken> token,
                                      std::function<std::optional<std::string>()> cluster);

}  // namespace stator::server
