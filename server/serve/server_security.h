// What `stator serve` needs of keys, certificates and tokens, made from its settings before anything listens or is opened.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "model/master_key.h"
#include "model/result.h"
#include "net/admin/admin_server.h"
#include "net/link/link_tls.h"
#include "server/settings/config.h"
#include "storage/files/encryption.h"

namespace stator::server {

// Reads the certificate and the token of the admin port; the API has the same certificate. Warns where anybody can read /metrics.
model::Result<net::AdminAccess, std::string> admin_access(const ServeConfig& config, monitoring::AuditLog& audit);
model::Result<net::LinkTls, std::string> link_tls(const ServeConfig& config);

monitoring::AuditOptions audit_options(const ServeConfig& config);

// `encrypted`: the data folder is. Warns of a --weaken that is not needed any more.
model::Protections running_protections(const ServeConfig& config, bool encrypted);

// Null where nothing is encrypted, or is to be. `disk` outlives it.
model::Result<std::unique_ptr<storage::Encryption>, std::string> encryption_of(const ServeConfig& config,
                                                                               storage::FileSystem& disk,
                                                                               const model::MasterKeys* keys);

// This process's variables, as NAME=VALUE, without the server's secrets: for the commands of triggers. `keys` may be null.
std::vector<std::string> environment_without_secrets(const SecurityConfig& security, const model::MasterKeys* keys);

}  // namespace stator::server
