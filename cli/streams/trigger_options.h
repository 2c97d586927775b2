// `stator trigger ...`: the command line to one plain struct. Pure but for a file of headers; errors are one line.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "api/internal/trigger.h"
#include "cli/options/service_options.h"
#include "cli/server_names.h"
#include "server/settings/config.h"

namespace stator::cli {

enum class TriggerVerb : uint8_t { kCreate, kUpdate, kAdopt, kPause, kResume, kDelete, kList, kStatus };

struct TriggerCommand {
  TriggerVerb verb = TriggerVerb::kList;
  api::Trigger trigger;  // kCreate; otherwise its name, which may be empty for kStatus
  bool json = false;     // else text for people
  ServiceOptions service;
  std::vector<std::function<void(api::Trigger&)>> changes;  // kUpdate: one for each setting that was given
};

// `arguments` after the word `trigger`.
model::Result<TriggerCommand, Message> read_trigger_command(const std::vector<std::string>& arguments, std::string_view program);

}  // namespace stator::cli
