// Chooses among the sources of a server's address, and turns the choice into the API's endpoints.
#include "cli/cluster/remote/server_search.h"

#include <algorithm>
#include <chrono>
#include <thread>

#include "cli/cluster/local/cluster_options.h"
#include "cli/cluster/local/launcher.h"
#include "cli/cluster/local/nearby_server.h"

namespace stator::cli {
namespace {

constexpr std::chrono::seconds kServerStartTimeout{15};
constexpr std::chrono::milliseconds kServerStartPollInterval{50};
constexpr std::chrono::seconds kProbeTimeout{1};
constexpr size_t kProbeReplyBytesMax = 4096;

bool names_this_machine(const std::string& host) { return host == "localhost" || host == kClusterHost || host == "0.0.0.0"; }

// A server that is starting again holds its folder while that still has the previous addresses.
bool is_worth_waiting_for(const LocalServer& local, AwaitedServer awaited) {
  if (awaited == AwaitedServer::kStarting) return local.state == FolderState::kStarting;
  return local.state != FolderState::kAbsent && std::ranges::all_of(local.endpoints, is_unreachable);
}

model::Failure<Message> search_failure(const std::string& why) { return model::Failure(Message{"stator: " + why, 1}); }

// The environment has an endpoint, which is not one of `local`.
ServerChoice choose_environment_or_folder(const ServerQuery& query, const LocalServer& local) {
  const std::string& endpoint = query.settings.endpoint;
  const bool differ = !local.endpoints.empty() && !endpoint.empty();
  if (query.precedence == Precedence::kFolder && local.state != FolderState::kAbsent && local.folder == kClusterFolderDefault) {
    const std::string warning = "warning: using the server in " + local.folder +
                                "; for the one that the AWS variables or profile name, give --endpoint-url " + endpoint;
    return {ServerSource::kCurrentFolder, &local, differ ? warning : ""};
  }
  const std::string flag =
      local.in_memory ? "--endpoint-url " + origin_url(local.endpoints.front()) : "--data-dir " + local.folder;
  const std::string warning =
      "warning: using " + endpoint + ", which the AWS variables or profile name; for the server of this folder, give " + flag;
  return {ServerSource::kEnvironment, nullptr, differ ? warning : ""};
}

}  // namespace

bool starts_among(const std::vector<net::HttpEndpoint>& endpoints, const std::string& urls) {
  const auto given = net::parse_endpoint(urls.substr(0, urls.find(',')));
  return given && std::ranges::any_of(endpoints, [&](const net::HttpEndpoint& own) {
           return own.port == given->port &&
                  (own.host == given->host || (names_this_machine(given->host) && names_this_machine(own.host)));
         });
}

model::Result<ServerChoice, std::string> search_server(const ServerQuery& query, const std::vector<LocalServer>& locals) {
  const ServiceOptions& options = query.options;
  const AwsSettings& settings = query.settings;
  const auto named = std::ranges::find(locals, query.region, &LocalServer::region);
  const LocalServer& local = named == locals.end() ? locals.at(0) : *named;
  if (const std::string& folder = options.data_dir; !folder.empty()) {
    if (local.folder != folder && local.region != query.region)
      return model::Failure(folder + " holds several regions: name one, as in --data-dir " + local.folder);
    return ServerChoice{ServerSource::kFolderFlag, &local};
  }
  if (!options.endpoint.empty()) return ServerChoice{ServerSource::kEndpointFlag};
  if (!options.profile.empty() && !settings.profile_endpoint.empty()) {
    const auto own = net::parse_endpoint(settings.profile_endpoint);
    if (settings.endpoint == settings.profile_endpoint || (own && starts_among({*own}, settings.endpoint)))
      return ServerChoice{ServerSource::kEndpointFlag};
    // The variables win, as in the AWS tools.
    return ServerChoice{ServerSource::kOverriddenProfile, nullptr,
                        "warning: the AWS variables name " + settings.endpoint +
                            "; for the profile's server, give --endpoint-url " + settings.profile_endpoint};
  }
  if (!settings.endpoint.empty() || !settings.endpoint_problem.empty()) {
    for (const LocalServer& one : locals) {
      if (starts_among(one.endpoints, settings.endpoint)) return ServerChoice{ServerSource::kEnvironment, &one};
    }
    return choose_environment_or_folder(query, local);
  }
  if (local.state != FolderState::kAbsent) return ServerChoice{ServerSource::kCurrentFolder, &local};
  if (!options.may_use_default_port)
    return model::Failure(local.problem + "; this command never tries " + kServiceEndpointDefault + " by itself");
  const std::string warning = std::string("warning: trying ") + kServiceEndpointDefault + ", since " + local.problem;
  return ServerChoice{ServerSource::kDefault, nullptr, local.folder == kClusterFolderDefault ? "" : warning};
}

std::vector<LocalServer> local_servers_for(const ServerQuery& query, AwaitedServer awaited) {
  const auto deadline = std::chrono::steady_clock::now() + kServerStartTimeout;
  const auto is_named = [&](const LocalServer& one) { return starts_among(one.endpoints, query.settings.endpoint); };
  for (;; std::this_thread::sleep_for(kServerStartPollInterval)) {
    auto locals = query.options.data_dir.empty() ? read_nearby_servers(is_named) : read_local_servers(query.options.data_dir);
    const auto choice = search_server(query, locals);
    const bool waits = choice && choice->local != nullptr && is_worth_waiting_for(*choice->local, awaited);
    if (!waits || std::chrono::steady_clock::now() >= deadline) return locals;
  }
}

bool is_unreachable(const net::HttpEndpoint& endpoint) {
  net::HttpClient client({}, endpoint, kProbeReplyBytesMax);
  return !client.get({}, kProbeTimeout) && client.last_fault() == net::HttpFault::kUnreachable;
}

model::Result<FoundServer, Message> resolve_server(const ServerQuery& query, const std::vector<LocalServer>& locals) {
  const ServiceOptions& options = query.options;
  if (!options.data_dir.empty() && !options.endpoint.empty())
    return model::Failure(Message{"stator: --data-dir and --endpoint-url both name a server: give one of them", 2});
  const auto choice = search_server(query, locals);
  if (!choice) return search_failure(choice.error());
  const bool by_flag = choice->source == ServerSource::kFolderFlag;
  ServiceOptions chosen = options;
  if (by_flag) chosen.endpoint = kServiceEndpointDefault;  // replaced below; the environment's must not matter
  auto server = choose_server(chosen, query.settings);
  if (!server) return model::Failure(server.error());
  FoundServer found{std::move(*server), choice->warning, choice->source};
  if (!by_flag && choice->source != ServerSource::kCurrentFolder) return found;

  const LocalServer& local = *choice->local;
  if (!local.is_running()) return search_failure(local.problem);
  if (local.endpoints.empty())
    return search_failure("the server in " + local.folder + " has not recorded its port: give --endpoint-url");
  found.server.endpoints = local.endpoints;
  for (const ClusterNode& node : local.nodes) {
    if (node.api_address().port == local.endpoints.back().port) found.server.trust = node.api_address().trust();
  }
  // A request that is signed for another region would be forwarded there.
  if (by_flag && options.region.empty() && !local.region.empty()) found.server.region = local.region;
  return found;
}

model::Result<Server, Message> find_server(const ServiceOptions& options, const Environment& environment, AwaitedServer awaited) {
  const auto settings = find_aws_settings(environment, read_text_file, options.profile);
  if (!settings) return search_failure(settings.error());
  const ServerQuery query{options, *settings, options.region.empty() ? default_region(*settings) : options.region};
  const std::vector<LocalServer> locals = local_servers_for(query, awaited);
  auto found = resolve_server(query, locals);
  if (!found) return model::Failure(found.error());
  if (!found->warning.empty()) say(found->warning);
  if (options.deletes && found->source == ServerSource::kDefault) {
    const auto checked = refuse_server_of_another_folder(found->server.endpoints.front(), locals.front().folder);
    if (!checked) return search_failure(checked.error());
  }
  if ((options.deletes && options.endpoint.empty() && options.data_dir.empty()) ||
      (options.writes && found->source == ServerSource::kDefault))
    say("using the server at " + origin_url(found->server.endpoints.front()));
  return std::move(found->server);
}

}  // namespace stator::cli
