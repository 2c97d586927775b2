// Times on a command line (api/time_parser.h). An age counts back from this machine's clock.
#pragma once

#include <string>

#include "cli/server_names.h"
#include "model/ids.h"
#include "server/settings/config.h"

namespace stator::cli {

// `option`: in messages.
model::Result<model::Stamp, Message> read_time(const std::string& text, const std::string& option);

}  // namespace stator::cli
