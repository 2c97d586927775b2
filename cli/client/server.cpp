// Each setting from the first place that has it.
#include "cli/client/server.h"

#include <sstream>
#include <utility>

#include "api/service_error.h"

namespace stator::cli {
namespace {

model::Failure<Message> no_server(const std::string& why, int exit_code = 1) {
  return model::Failure(Message{"stator: " + why, exit_code});
}

}  // namespace

void Server::use_credentials_of(const AwsSettings& settings) {
  credentials = settings.credentials;
  credentials_problem = settings.credentials_problem;
  if (!settings.source.is_static()) temporary_credentials = credential_provider(settings);
}

model::Result<net::RequestSigner, std::string> Server::signer() const {
  if (!temporary_credentials) return net::RequestSigner(credentials, region);
  auto keys = temporary_credentials();
  if (!keys) return model::Failure("there are no credentials: " + keys.error());
  return net::RequestSigner(std::move(*keys), region);
}

std::optional<net::RequestSigner> Server::placeholder_signer() const {
  if (!region_of_host(endpoints.front().host).empty()) return std::nullopt;
  return net::RequestSigner({}, region);
}

bool refuses_access_key(const std::string& body) {
  const auto error = api::read_service_error(body);
  return error && error->type == "UnrecognizedClientException";
}

model::Result<Server, Message> choose_server(const ServiceOptions& options, const AwsSettings& settings) {
  if (options.endpoint.empty() && !settings.endpoint_problem.empty()) return no_server(settings.endpoint_problem);
  Server server{{}, {options.ca_file.empty() ? settings.ca_file : options.ca_file}, {}, options.region};
  server.use_credentials_of(settings);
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
  if (server.region.empty()) server.region = aws_region.empty() ? default_region(settings) : aws_region;
  if (!server.credentials.access_key.empty() || server.temporary_credentials) return server;
  if (!aws_region.empty() && !settings.credentials_problem.empty()) return no_server(settings.credentials_problem);
  if (!aws_region.empty())
    return no_server("no credentials were found: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or give --profile");
  server.credentials = {"local", "local", ""};  // a server without --auth accepts any
  return server;
}

std::string default_region(const AwsSettings& settings) { return settings.region.empty() ? "us-east-1" : settings.region; }

std::optional<net::HttpEndpoint> streams_endpoint(const Server& server) {
  if (server.streams || server.endpoints.empty() || region_of_host(server.endpoints.front().host).empty()) return server.streams;
  net::HttpEndpoint endpoint = server.endpoints.front();
  endpoint.host = "streams." + endpoint.host;
  return endpoint;
}

std::string origin_url(const net::HttpEndpoint& endpoint) {
  return (endpoint.tls ? "https://" : "http://") + endpoint.host_header();
}

std::string connection_advice(net::HttpFault fault, const char* address_flag) {
  if (fault == net::HttpFault::kUntrusted) return "; name the server's certificate authority with --ca-bundle or AWS_CA_BUNDLE";
  if (fault == net::HttpFault::kUnreachable) return std::string("; start the server, or name another with ") + address_flag;
  return {};
}

std::string connection_advice(net::HttpFault fault, const Server& server) {
  if (server.side_flag.empty()) return connection_advice(fault);
  if (fault == net::HttpFault::kUntrusted) return "; name its certificate authority with " + server.side_flag + "-ca-bundle";
  return connection_advice(fault, server.side_flag.c_str());
}

}  // namespace stator::cli
