// The command line of `stator serve`.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "cli/server_names.h"
#include "model/result.h"
#include "server/settings/config.h"

namespace stator::cli {

// This flag is not a setting. The caller removes it from the arguments, and starts a process with the others.
inline constexpr char kDetachFlag[] = "--detach";

// `arguments` without the program's name, not rewritten yet. `version`: what --version says.
model::Result<ServeConfig, Message> read_config(const std::vector<std::string>& arguments, const Environment& environment,
                                                std::string_view version);

}  // namespace stator::cli
