// `stator stream ...`: the command line to one plain struct. Pure; errors are one line.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "cli/options/service_options.h"
#include "cli/server_names.h"
#include "consumers/options.h"
#include "server/settings/config.h"

namespace stator::cli {

enum class StreamVerb : uint8_t { kTail, kConsume, kGroups };
enum class GroupVerb : uint8_t { kList, kDescribe, kRewind, kDelete };

struct StreamCommand {
  StreamVerb verb = StreamVerb::kTail;
  std::string table;            // kGroups: empty: all tables
  std::string from = "latest";  // latest, trim_horizon, a time, or an event's id
  bool from_given = false;
  bool pretty = false;  // else a JSON object a line
  ServiceOptions service;
  std::string group;  // kConsume, as the next
  consumers::ConsumerOptions consumer;
  GroupVerb group_verb = GroupVerb::kList;  // kGroups, as the rest; all but kList also use `group`, and kRewind uses `from`
  std::string lone_verb;                    // a verb without arguments, which may be the name of a table
  std::string kind;                         // "group", "trigger" or "kinesis"; empty: any
  bool skip_unread = false;
};

// `arguments` after the word `stream`.
model::Result<StreamCommand, Message> read_stream_command(const std::vector<std::string>& arguments, std::string_view program);

}  // namespace stator::cli
