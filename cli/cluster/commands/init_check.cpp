// The files are checked before the settings are stored, and before any node is stopped.
#include "cli/cluster/commands/init_check.h"

#include <fstream>

#include "cli/cluster/local/launcher.h"
#include "cli/cluster/local/node_log.h"
#include "cli/server_names.h"
#include "model/outside_text.h"
#include "server/init/init_plan.h"
#include "server/output/terminal.h"
#include "server/settings/aws_settings.h"

namespace stator::cli {

model::Result<void, std::string> check_init_files(const ClusterState& state, bool required) {
  InitConfig config{state.setting("init"), state.setting("init-stack-name"), state.setting("init-stage"), {}};
  if (config.path.empty()) return {};
  set_init_parameters(config, state.setting("init-parameter"));
  set_init_functions(config, state.setting("init-function"));
  set_init_text_columns(config, state.setting("init-text"));
  set_init_dates(config, state.setting("init-dates"));
  set_init_decimal(config, state.setting("init-decimal"));
  const auto plan = read_init_plan(config, environment_variable);
  if (!plan && required) return model::Failure("init: " + plan.error() + "; no node was started, and no setting was stored");
  if (!plan) {
    say("warning: init: " + printable(plan.error()) +
        "; the tables stay as they are. `stator cluster start --reset init` forgets the path");
  } else if (required) {
    for (const std::string& warning : plan->warnings) say("warning: init: " + printable(warning));
  }
  return {};
}

NodeLogSizes node_log_sizes(const ClusterFolder& folder, const std::set<unsigned>& nodes) {
  NodeLogSizes sizes;
  for (const unsigned id : nodes) sizes[folder.log_path(id)] = last_lines(folder.log_path(id), 0).until;
  return sizes;
}

void print_init_table_warnings(const NodeLogSizes& before) {
  std::set<std::string> printed;
  for (const auto& [path, size] : before) {
    std::ifstream log(path);
    log.seekg(static_cast<std::streamoff>(size));
    for (std::string line; std::getline(log, line);) {
      line.erase(0, line.find(' ') + 1);  // the timestamp
      const bool is_about_table = line.starts_with("warning init: ") && line.find(" table=") != std::string::npos;
      if (is_about_table && printed.insert(line).second)
        say("warning:" + printable(model::unmarked(line.substr(line.find(' ')))));
    }
  }
}

}  // namespace stator::cli
