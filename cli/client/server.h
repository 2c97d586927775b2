// Server: whom a command calls, and as whom. Each setting comes from the command line, else the environment, else the AWS
// profile, as in the AWS CLI (docs/reference/configuration.md).
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "api/signature.h"
#include "cli/options/service_options.h"
#include "cli/server_names.h"
#include "net/client/http_client.h"
#include "net/client/request_signer.h"
#include "server/settings/aws_settings.h"
#include "server/settings/config.h"
#include "server/settings/credential_provider.h"

namespace stator::cli {

struct Server {
  std::vector<net::HttpEndpoint> endpoints;  // of one cluster; at least one
  net::ServerTrust trust;
  api::Credentials credentials;
  std::string region;
  CredentialProvider temporary_credentials = nullptr;  // if set, it replaces `credentials`
  std::string credentials_problem = {};                // why `credentials` are placeholders, for a server that refuses them
  std::optional<net::HttpEndpoint> streams = {};       // of DynamoDB Streams, if a flag names it
  std::string side_flag = {};                          // such as "--from", if the command has two servers

  void use_credentials_of(const AwsSettings& settings);
  // For one request. May block while keys are renewed.
  model::Result<net::RequestSigner, std::string> signer() const;
  // For when signer() fails: placeholder keys, which a server without --auth accepts. Returns nothing for AWS itself.
  std::optional<net::RequestSigner> placeholder_signer() const;
};

// Knows no data folders: commands call find_server() (cli/cluster/remote/server_search.h). Refuses to call AWS itself without
// credentials. Pure.
model::Result<Server, Message> choose_server(const ServiceOptions& options, const AwsSettings& settings);
// The region that requests are signed for, unless a flag or the endpoint names one.
std::string default_region(const AwsSettings& settings);

// Returns where the operations of DynamoDB Streams go, or nothing if `server.endpoints` serve them too. Pure.
std::optional<net::HttpEndpoint> streams_endpoint(const Server& server);

// Whether the body of an error response says that the server does not know the request's access key.
bool refuses_access_key(const std::string& body);

// Returns the scheme, host and port.
std::string origin_url(const net::HttpEndpoint& endpoint);

// What to add to the message of a call that failed with `fault`, if the server has never answered. May be empty.
std::string connection_advice(net::HttpFault fault, const char* address_flag = "--endpoint-url");
std::string connection_advice(net::HttpFault fault, const Server& server);

}  // namespace stator::cli
