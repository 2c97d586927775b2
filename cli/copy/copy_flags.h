// The flags that name one of a command's two servers.
#pragma once

#include <string>

#include "cli/options/service_options.h"

namespace CLI {
class Option;
}

namespace stator::cli {

// Adds `flag`, such as --to, which it returns, and --to-profile, --to-region and --to-ca-bundle. `options` outlives the parsing.
CLI::Option* add_copy_side_options(CLI::App& app, const std::string& flag, const char* heading, ServiceOptions& options);

}  // namespace stator::cli
