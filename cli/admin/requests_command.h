// `stator requests`: lists the slow and failed requests of all nodes.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "cli/options/admin_flags.h"
#include "cli/server_names.h"
#include "server/settings/config.h"

namespace stator::cli {

struct RequestsCommand {
  bool follow = false;
  bool json = false;
  std::string id;  // empty: all requests are shown
  AdminFlags admin;
};

// `arguments` are those after the word `requests`.
model::Result<RequestsCommand, Message> read_requests_command(const std::vector<std::string>& arguments,
                                                              std::string_view program);

// Returns the exit code.
int show_requests(const RequestsCommand& command);

}  // namespace stator::cli
