// The one rule by which commands find their server (docs/reference/configuration.md): the flags, then the variables and the
// profile, then the server that was started in this folder or above it, then the default port. find_server() applies it to the
// API, find_admin_ports() to admin ports.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "cli/client/server.h"
#include "cli/cluster/local/local_server.h"

namespace stator::cli {

// Which server counts if ./stator-data has one and the AWS variables name another. The variables are meant for SDKs, and
// often stay set for another server, so commands that manage a server take kFolder. Whether the folder's server happens to run
// must not decide where a user or a key is removed.
enum class Precedence : uint8_t { kFolder, kVariables };

// Which server of a folder a command waits for, some seconds. Scripts start a server in the background, and a consumer right
// after it.
enum class AwaitedServer : uint8_t { kStarting, kAnyThatDoesNotAnswer };

struct ServerQuery {
  ServiceOptions options = {};
  AwsSettings settings = {};
  std::string region = {};  // is chosen if the folder has several regions and this is one of them; else the first
  Precedence precedence = Precedence::kVariables;
};

enum class ServerSource : uint8_t { kEndpointFlag, kFolderFlag, kOverriddenProfile, kEnvironment, kCurrentFolder, kDefault };

struct ServerChoice {
  ServerSource source;
  // One of the `locals`, in any state. With kEnvironment, it is set only if the environment names one of its addresses.
  const LocalServer* local = nullptr;
  std::string warning = {};  // if two sources name different servers
};

// `locals` are the servers of --data-dir or, without that flag, those of read_nearby_servers(). Chooses the default only if
// there is none, and the command may use it. Pure.
model::Result<ServerChoice, std::string> search_server(const ServerQuery& query, const std::vector<LocalServer>& locals);

// Reads the `locals` of search_server(). Waits only for a server that the query chooses.
std::vector<LocalServer> local_servers_for(const ServerQuery& query, AwaitedServer awaited = AwaitedServer::kStarting);

// Whether the first of `urls`, which is the one that a data command calls, names one of `endpoints`.
bool starts_among(const std::vector<net::HttpEndpoint>& endpoints, const std::string& urls);

// Whether nothing takes a connection there, or only a process that the endpoint's check refuses.
bool is_unreachable(const net::HttpEndpoint& endpoint);

struct FoundServer {
  Server server;
  std::string warning;  // empty: there is none
  ServerSource source;
};

// The API of the server that the rule finds. Pure.
model::Result<FoundServer, Message> resolve_server(const ServerQuery& query, const std::vector<LocalServer>& locals);

// The same with the settings of `environment` and the folders on disk. Prints the warning on stderr.
model::Result<Server, Message> find_server(const ServiceOptions& options, const Environment& environment = environment_variable,
                                           AwaitedServer awaited = AwaitedServer::kStarting);

}  // namespace stator::cli
