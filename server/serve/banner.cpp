// The Python and Node packages read the lines that begin with "endpoint", "metrics" and "Ctrl-C".
#include "server/serve/banner.h"

#include <cstdio>
#include <string>

#include "server/output/client_lines.h"
#include "server/serve/server_ports.h"

namespace stator::server {

void print_banner(const ServeConfig& config, bool auth, std::string_view version, uint16_t port, uint16_t admin_port) {
  const std::string endpoint = local_url(config, port);
  std::printf(
      "Stator %.*s serves the DynamoDB API\n\n"
      "  endpoint  %s\n"
      "  console   %s/console\n"
      "  metrics   %s/metrics\n"
      "  data      %s\n%s\n"
      "%s\n%s",
      static_cast<int>(version.size()), version.data(), endpoint.c_str(), local_url(config, admin_port).c_str(),
      local_url(config, admin_port).c_str(), config.in_memory ? "in memory, gone with this process" : config.data_dir.c_str(),
      config.dev ? dev_lines("{}").c_str() : "",
      client_lines(endpoint, auth, config.security.tls_cert, config.region.name).c_str(), kBannerEnd);
  std::fflush(stdout);
}

}  // namespace stator::server
