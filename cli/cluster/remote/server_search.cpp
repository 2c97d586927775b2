// Chooses among the sources of a server's address, and turns the choice into the API's endpoints.
#include "cli/cluster/remote/server_search.h"

#include <algorithm>
#include <chrono>
#include <functional>
#include <sstream>
#include <thread>

#include "cli/cluster/local/cluster_options.h"
#include "cli/cluster/local/launcher.h"

namespace stator::cli {
namespace {

constexpr std::chrono::seconds kServerStartTimeout{15};
constexpr std::chrono::milliseconds kServerStartPollInterval{50};

bool names_this_machine(const std::string& host) { return host == "localhost" || host == kClusterHost || host == "0.0.0.0"; }

// Whether one of `urls`, which are separated by commas, names one of `endpoints`.
bool has_address_among(const std::vector<net::HttpEndpoint>& endpoints, const std::string& urls) {
  std::istringstream list(urls);
  for (std::string url; std::getline(list >> std::ws, url, ',');) {
    const auto given = net::parse_endpoint(url);
    const auto is_given = [&](const net::HttpEndpoint& own) {
      return own.port == given->port &&
             (own.host == given->host || (names_this_machine(given->host) && own.host == kClusterHost));
    };
    if (given && std::ranges::any_of(endpoints, is_given)) return true;
  }
  return false;
}

model::Failure<Message> search_failure(const std::string& why) { return model::Failure(Message{"stator: " + why, 1}); }

}  // namespace

model::Result<ServerChoice, std::string> search_server(const ServiceOptions& options, const AwsSettings& settings,
                                                       const std::vector<LocalServer>& locals, const std::string& region) {
  std::optional<LocalServer> local;
  if (!locals.empty()) {
    const auto named = std::ranges::find(locals, region, &LocalServer::region);
    local = named == locals.end() ? locals.front() : *named;
  }
  if (const std::string& folder = options.data_dir; !folder.empty()) {
    if (!local)
      return model::Failure(folder + " is not the data folder of a server or cluster, or cannot be read: check --data-dir");
    if (local->folder != folder && local->region != region)
      return model::Failure(folder + " holds several regions: name one, as in --data-dir " + local->folder);
    return ServerChoice{ServerSource::kFolderFlag, local};
  }
  if (!options.endpoint.empty() || (!options.profile.empty() && !settings.endpoint.empty()))
    return ServerChoice{ServerSource::kEndpointFlag};
  if (!settings.endpoint.empty() || !settings.endpoint_problem.empty()) {
    for (const LocalServer& one : locals) {
      if (has_address_among(one.live_endpoints, settings.endpoint)) return ServerChoice{ServerSource::kEnvironment, one, true};
    }
    return ServerChoice{ServerSource::kEnvironment, local};
  }
  return ServerChoice{local ? ServerSource::kCurrentFolder : ServerSource::kDefault, local};
}

std::vector<LocalServer> local_servers_for(const ServiceOptions& options) {
  // Scripts start a server in the background, and a consumer right after it.
  const auto deadline = std::chrono::steady_clock::now() + kServerStartTimeout;
  for (;; std::this_thread::sleep_for(kServerStartPollInterval)) {
    auto locals = read_local_servers(options.data_dir.empty() ? kClusterFolderDefault : options.data_dir);
    const bool waits = options.endpoint.empty() && std::ranges::any_of(locals, &LocalServer::starting);
    if (!waits || std::chrono::steady_clock::now() >= deadline) return locals;
  }
}

std::string passed_over_warning(const ServerChoice& choice, const AwsSettings& settings) {
  if (choice.source != ServerSource::kEnvironment || choice.environment_names_local) return {};
  if (!choice.local || !choice.local->is_running() || choice.local->all_endpoints.empty()) return {};
  return "warning: using " + settings.endpoint +
         ", which the AWS variables or profile name; for the server of this folder, give " + "--data-dir " + choice.local->folder;
}

model::Result<FoundServer, Message> resolve_server(const ServiceOptions& options, const AwsSettings& settings,
                                                   const std::vector<LocalServer>& locals) {
  if (!options.data_dir.empty() && !options.endpoint.empty())
    return model::Failure(Message{"stator: --data-dir and --endpoint-url both name a server: give one of them", 2});
  const auto choice =
      search_server(options, settings, locals, options.region.empty() ? default_region(settings) : options.region);
  if (!choice) return search_failure(choice.error());
  const bool by_flag = choice->source == ServerSource::kFolderFlag;
  ServiceOptions chosen = options;
  if (by_flag) chosen.endpoint = kServiceEndpointDefault;  // replaced below; the environment's must not matter
  auto server = choose_server(chosen, settings);
  if (!server) return model::Failure(server.error());
  FoundServer found{std::move(*server), passed_over_warning(*choice, settings)};
  if (!by_flag && choice->source != ServerSource::kCurrentFolder) return found;

  const LocalServer& local = *choice->local;
  // Single servers of earlier versions have not recorded the API's port, so only the admin port suggests the default one.
  const bool has_default_admin_port = local.admin_url.ends_with(":8100");
  if (!local.is_running()) {
    // A folder is often left over beside a server in memory or in a container, and a consumer may start before its server.
    const bool had_default =
        local.all_endpoints.empty() ? has_default_admin_port : has_address_among(local.all_endpoints, kServiceEndpointDefault);
    if (by_flag || !had_default) return search_failure(local.problem);
    found.warning = "warning: no server is running in " + local.folder + "; trying " + kServiceEndpointDefault;
    return found;
  }
  if (local.live_endpoints.empty()) {
    if (!by_flag && has_default_admin_port) return found;
    return search_failure("the server in " + local.folder + " has not recorded its port: give --endpoint-url");
  }
  found.server.endpoints = local.live_endpoints;
  found.server.is_default = false;
  if (local.instances_recorded) found.server.is_own_instance = std::bind_front(folder_has_instance, local.folder);
  for (const ClusterNode& node : local.nodes) {
    if (node.api_address().port == local.live_endpoints.back().port) found.server.trust = node.api_address().trust();
  }
  // A request that is signed for another region would be forwarded there.
  if (by_flag && options.region.empty() && !local.region.empty()) found.server.region = local.region;
  return found;
}

model::Result<Server, Message> find_server(const ServiceOptions& options, const Environment& environment) {
  const auto settings = find_aws_settings(environment, read_text_file, options.profile);
  if (!settings) return search_failure(settings.error());
  auto found = resolve_server(options, *settings, local_servers_for(options));
  if (!found) return model::Failure(found.error());
  if (!found->warning.empty()) say(found->warning);
  return std::move(found->server);
}

}  // namespace stator::cli
