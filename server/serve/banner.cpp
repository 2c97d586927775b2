// Earlier Python and Node packages read the lines that begin with "endpoint", "metrics" and "Ctrl-C".
#include "server/serve/banner.h"

#include <unistd.h>

#include <cstdio>
#include <string>

#include "api/json.h"
#include "server/output/client_lines.h"
#include "server/serve/server_ports.h"

namespace stator::server {
namespace {

void print_json_banner(const std::string& endpoint, const std::string& admin_url) {
  std::string json;
  api::json::Writer out(json);
  out.begin_object().key("endpoint").string(endpoint).key("admin_url").string(admin_url);
  out.key("pid").integer(::getpid()).end_object();
  std::puts(json.c_str());
}

void print_per_key_banner(const ServeConfig& config, std::string_view version, const std::string& endpoint) {
  std::printf(
      "Stator %.*s serves the DynamoDB API, with a database for each access key\n\n"
      "  endpoint   %s\n"
      "  databases  %s/databases (at most %u, in memory)\n\n"
      "For pytest, vitest and jest, set this variable for the run that should get this server's tables:\n"
      "  STATOR_TEST_SERVER=%s pytest\n\n%s",
      static_cast<int>(version.size()), version.data(), endpoint.c_str(), endpoint.c_str(), config.databases_max,
      endpoint.c_str(), kBannerEnd);
}

void print_text_banner(const ServeConfig& config, bool auth, std::string_view version, uint16_t port, uint16_t admin_port,
                       const std::string& token_file) {
  const std::string endpoint = local_url(config, port);
  std::printf(
      "Stator %.*s serves the DynamoDB API\n\n"
      "  endpoint  %s\n"
      "  console   %s/console\n"
      "  metrics   %s/metrics\n"
      "  data      %s\n%s%s\n"
      "%s\n%s",
      static_cast<int>(version.size()), version.data(), endpoint.c_str(), local_url(config, admin_port).c_str(),
      local_url(config, admin_port).c_str(), config.in_memory ? "in memory, gone with this process" : config.data_dir.c_str(),
      token_file.empty() ? "" : ("  token     " + token_file + "\n").c_str(), config.dev ? dev_lines("{}").c_str() : "",
      client_lines(endpoint, auth, config.security.tls_cert, config.region.name).c_str(), kBannerEnd);
}

}  // namespace

void print_banner(const ServeConfig& config, bool auth, std::string_view version, uint16_t port, uint16_t admin_port,
                  const std::string& token_file) {
  if (config.prints_json) {
    print_json_banner(local_url(config, port), local_url(config, admin_port));
  } else if (config.database_per_key) {
    print_per_key_banner(config, version, local_url(config, port));
  } else {
    print_text_banner(config, auth, version, port, admin_port, token_file);
  }
  std::fflush(stdout);
}

}  // namespace stator::server
