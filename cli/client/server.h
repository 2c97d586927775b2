// Chooses whom a command calls, and as whom. Each setting comes from the command line, else the environment, else the AWS
// profile, as in the AWS CLI (docs/reference/configuration.md).
#pragma once

#include <string>

#include "cli/options/service_options.h"
#include "cli/server_names.h"
#include "client/service_client.h"
#include "server/settings/aws_settings.h"
#include "server/settings/config.h"
#include "server/settings/credential_provider.h"

namespace stator::cli {

// For a user without credentials. A server without --auth accepts any key.
inline constexpr char kAccessKeyDefault[] = "local";

void use_credentials_of(const AwsSettings& settings, Server& server);

// Knows no data folders: commands call find_server() (cli/cluster/remote/server_search.h). Refuses to call AWS itself without
// credentials. Pure.
model::Result<Server, Message> choose_server(const ServiceOptions& options, const AwsSettings& settings);
// The region that requests are signed for, unless a flag or the endpoint names one.
std::string default_region(const AwsSettings& settings);

}  // namespace stator::cli
