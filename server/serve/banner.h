// What a server prints on stdout when it begins to serve.
#pragma once

#include <cstdint>
#include <string_view>

#include "server/settings/config.h"

namespace stator::server {

// The last line, which `stator serve --detach` waits for.
inline constexpr char kBannerEnd[] = "Ctrl-C stops it.\n";
// How the only line of `-o json` begins.
inline constexpr char kJsonBannerStart[] = R"({"endpoint":)";

void print_banner(const ServeConfig& config, bool auth, std::string_view version, uint16_t port, uint16_t admin_port,
                  const std::string& token_file = {});

}  // namespace stator::server
