// The one rule by which commands find their server (docs/configuration.md): the flags, then the variables and the profile, then
// the server of ./stator-data, then the default port. find_server() applies it to the API, find_admin_ports() to admin ports.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "cli/client/server.h"
#include "cli/cluster/local/local_server.h"

namespace stator::cli {

enum class ServerSource : uint8_t { kEndpointFlag, kFolderFlag, kEnvironment, kCurrentFolder, kDefault };

struct ServerChoice {
  ServerSource source = ServerSource::kDefault;
  // The server of the folder, which may be stopped. With kEnvironment it is that of the current folder, if there is one.
  std::optional<LocalServer> local = std::nullopt;
  bool environment_names_local = false;
};

// `locals` are the servers of --data-dir or, without that flag, of ./stator-data. If they are several regions, `region` is
// chosen, else the first. Pure.
model::Result<ServerChoice, std::string> search_server(const ServiceOptions& options, const AwsSettings& settings,
                                                       const std::vector<LocalServer>& locals, const std::string& region);

// Reads the `locals` of search_server(). Waits some seconds for a server that is starting for the first time.
std::vector<LocalServer> local_servers_for(const ServiceOptions& options);

// What to tell a user whose environment leads away from the server that runs in the current folder. Empty in any other case.
std::string passed_over_warning(const ServerChoice& choice, const AwsSettings& settings);

struct FoundServer {
  Server server;
  std::string warning;  // empty: there is none
};

// The API of the server that the rule finds. Pure.
model::Result<FoundServer, Message> resolve_server(const ServiceOptions& options, const AwsSettings& settings,
                                                   const std::vector<LocalServer>& locals);

// The same with the settings of `environment` and the folders on disk. Prints the warning on stderr.
model::Result<Server, Message> find_server(const ServiceOptions& options, const Environment& environment = environment_variable);

}  // namespace stator::cli
