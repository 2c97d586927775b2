// Called before the settings are stored, and before any node is stopped.
#include "cli/cluster/commands/init_check.h"

#include "cli/cluster/local/launcher.h"
#include "cli/server_names.h"
#include "server/init/init_plan.h"
#include "server/output/terminal.h"
#include "server/settings/aws_settings.h"

namespace stator::cli {

model::Result<void, std::string> check_init_files(const ClusterState& state, bool required) {
  InitConfig config{state.setting("init"), state.setting("init-stack-name"), state.setting("init-stage"), {}};
  if (config.path.empty()) return {};
  set_init_parameters(config, state.setting("init-parameter"));
  set_init_functions(config, state.setting("init-function"));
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

}  // namespace stator::cli
