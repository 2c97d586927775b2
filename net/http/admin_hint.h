// How a command that knows only a server's API port finds its admin port. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <sstream>
#include <string>
#include <string_view>

namespace stator::net {

// In the answer to GET / on the API port: "PORT INSTANCE". INSTANCE is a random number that the process drew when it started.
inline constexpr char kAdminPortHeader[] = "x-stator-admin";

// In the same answer: the server's clock, in microseconds since 1970.
inline constexpr char kServerTimeHeader[] = "x-stator-time";

// In the same response, and only if all nodes of the cluster encrypt their data. `stator restore` looks for it.
inline constexpr char kEncryptedHeader[] = "x-stator-encrypted";

// On the admin port; answers with instance_json(), which shows that both ports belong to the same process.
inline constexpr char kInstancePath[] = "/instance";

// The admin port redirects GET / there. It is relative, so that it also works below a proxy's path.
inline constexpr char kConsoleLocation[] = "console";

struct AdminHint {
  uint16_t port = 0;
  std::string instance;
};

// Reads a value of kAdminPortHeader.
inline std::optional<AdminHint> parse_admin_hint(std::string_view value) {
  AdminHint hint;
  if (std::istringstream(std::string(value)) >> hint.port >> hint.instance) return hint;
  return std::nullopt;
}

inline std::string instance_json(const std::string& instance) { return R"({"instance":")" + instance + "\"}\n"; }

}  // namespace stator::net
