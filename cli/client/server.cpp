// Each setting from the first place that has it.
#include "cli/client/server.h"

#include <sstream>
#include <utility>

#include "server/output/terminal.h"

namespace stator::cli {
namespace {

model::Failure<Message> no_server(const std::string& why, int exit_code = 1) {
  return model::Failure(Message{"stator: " + why, exit_code});
}

}  // namespace

void use_credentials_of(const AwsSettings& settings, Server& server) {
  server.credentials = settings.credentials;
  server.credentials_problem = settings.credentials_problem;
  if (!settings.source.is_static()) server.temporary_credentials = credential_provider(settings);
}

model::Result<Server, Message> choose_server(const ServiceOptions& options, const AwsSettings& settings) {
  if (options.endpoint.empty() && !settings.endpoint_problem.empty()) return no_server(settings.endpoint_problem);
  Server server{{}, {options.ca_file.empty() ? settings.ca_file : options.ca_file}, {}, options.region};
  use_credentials_of(settings, server);
  server.warn = print_error;
  const std::string& given = options.endpoint.empty() ? settings.endpoint : options.endpoint;
  std::istringstream urls(given.empty() ? kServiceEndpointDefault : given);
  for (std::string url; std::getline(urls >> std::ws, url, ',');) {
    auto endpoint = net::parse_endpoint(url);
    if (!endpoint) return no_server("endpoint: " + endpoint.error(), 2);
    server.endpoints.push_back(std::move(*endpoint));
  }
  if (server.endpoints.empty()) return no_server(std::string("endpoint: give a URL, as in ") + kServiceEndpointDefault, 2);
  if (!options.streams_endpoint.empty()) {
    auto endpoint = net::parse_endpoint(options.streams_endpoint);
    if (!endpoint) return no_server("endpoint of streams: " + endpoint.error(), 2);
    server.streams = std::move(*endpoint);
  }

  const std::string aws_region = region_of_host(server.endpoints.front().host);
  server.is_aws = !aws_region.empty();
  if (server.is_aws && !server.streams) {
    server.streams = server.endpoints.front();
    server.streams->host.insert(0, "streams.");
  }
  if (server.region.empty()) server.region = aws_region.empty() ? default_region(settings) : aws_region;
  if (!server.credentials.access_key.empty() || server.temporary_credentials) return server;
  if (!aws_region.empty() && !settings.credentials_problem.empty()) return no_server(settings.credentials_problem);
  if (!aws_region.empty())
    return no_server("no credentials were found: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or give --profile");
  server.credentials = {kAccessKeyDefault, kAccessKeyDefault, ""};
  return server;
}

std::string default_region(const AwsSettings& settings) { return settings.region.empty() ? "us-east-1" : settings.region; }

}  // namespace stator::cli
