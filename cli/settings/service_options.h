// ServiceOptions: which server a command speaks to, as its command line has it. Pure.
#pragma once

#include <string>

namespace CLI {
class App;
}

namespace stator::cli {

inline constexpr char kServiceEndpointDefault[] = "http://localhost:8000";
inline constexpr char kServerOptionsHeading[] = "Server";  // in help

struct ServiceOptions {
  std::string endpoint;  // URLs separated by commas; empty: as the environment has it, else kServiceEndpointDefault
  std::string region;    // empty: as the endpoint or the environment has it
  std::string profile;
  std::string ca_file;  // certificates to trust; empty: as the environment has it
};

// --endpoint, --region, --profile and --ca-bundle. `options` outlives the parsing.
void add_service_options(CLI::App& app, ServiceOptions& options);

}  // namespace stator::cli
