// `stator serve --database-per-key`: one port in front of a separate server for each access key (docs/develop/shared_server.md).
//
//   a request that is signed with KEY ──▶ the API of KEY's server, which starts at the first request
//   an API request to /databases/KEY  ──▶ the same, whoever has signed it
//   /databases/KEY/reset and the like ──▶ the admin port of that server
//   /reset and the like of a command  ──▶ the same, on either port (server/remote/database_choice.h)
//   a request without a key           ──▶ one more server, whose start also shows that the settings and --init work
#pragma once

#include <string_view>

#include "server/settings/config.h"

namespace stator::server {

// Returns the exit code.
int serve_database_per_key(ServeConfig config, std::string_view version, std::string_view build);

}  // namespace stator::server
