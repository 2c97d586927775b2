// `stator serve --database-per-key`: one port in front of a separate server for each access key (docs/reference/faults.md).
//
//   a request that is signed with KEY ──▶ the API of KEY's server, which starts at the first request
//   an API request to /databases/KEY  ──▶ the same, whoever has signed it
//   /databases/KEY/reset and the like ──▶ the admin port of that server
//   a request without a key           ──▶ one more server, whose start also shows that the settings and --init work
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "server/settings/config.h"

namespace stator::server {

// `arguments` are those that `config` was read from. Returns the exit code.
int serve_database_per_key(const ServeConfig& config, std::vector<std::string> arguments, std::string_view version);

}  // namespace stator::server
