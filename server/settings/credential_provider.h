// Gives the keys with which to sign a request now. Temporary keys are obtained at the first call, shared by all copies of the
// provider, and renewed before they expire. Any thread; a call may block while it runs a command or asks STS.
#pragma once

#include <functional>
#include <string>

#include "server/settings/aws_settings.h"

namespace stator::server {

// An error names the source and never contains a secret.
using CredentialProvider = std::function<model::Result<api::Credentials, std::string>()>;

// For a command, which reads its settings once.
CredentialProvider credential_provider(AwsSettings settings);
// For a server, which reads the profiles at each call so that they can change. `service` is for errors: "the object store".
CredentialProvider credential_provider(Environment environment, ReadFile read, std::string service);

}  // namespace stator::server
