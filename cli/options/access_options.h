// `stator user`, `key`, `group`, `role`, `policy` and `kms`: their command lines to one plain struct. Pure; errors are one line.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cli/options/admin_flags.h"
#include "cli/server_names.h"
#include "server/settings/config.h"

namespace stator::cli {

struct AccessCommand {
  std::string verb;   // what the server is asked for: "AddUser" (api/access/access_change.h)
  std::string name;   // whom or what it is about
  std::string owner;  // of a policy "user/alice"; of a key, or in a group, "alice"; of an alias the encryption key
  std::string file;   // with a policy; "-": standard input; empty: the built-in one of that name
  std::string action, resource;
  std::vector<std::string> context;
  std::optional<int64_t> days;  // that an encryption key waits before it goes
  bool flag = false;            // a boundary; disabled; the one flag of each verb of master-key
  bool administrator = false;   // the new user may do everything
  bool key = false;             // ... and gets a key
  bool json = false;
  bool aligned = false;  // lists are aligned, although the output may be a pipe
  AdminFlags admin;
};

// `arguments` with one of these nouns in front. `program`: what a user writes to run this binary, for help.
model::Result<AccessCommand, Message> read_access_command(const std::vector<std::string>& arguments, std::string_view program);

}  // namespace stator::cli
