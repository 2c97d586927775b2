// What a command proves at the port between nodes, and where it finds that (net/link/link_tls.h).
#pragma once

#include <string>

#include "server/settings/security_settings.h"

namespace stator::server {

struct LinkSecrets {
  std::string certs;          // a folder; empty: there are none
  KeySource master_key = {};  // read only when a node is called
};

// The key file of a data folder, or no source if it has none that this account can read.
KeySource key_source_in(const std::string& data_dir);

// The master key of a server that is configured as this process is: by the variables, their file of settings, or the data folder.
// A `data_dir` that is not empty takes the place of theirs.
KeySource configured_key_source(const std::string& data_dir);

}  // namespace stator::server
