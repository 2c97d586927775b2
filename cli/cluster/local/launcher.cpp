// Texts, and checks of the nodes.
#include "cli/cluster/local/launcher.h"

#include <cctype>
#include <cstdio>
#include <sstream>

#include "cli/cluster/local/node_log.h"
#include "cli/server_names.h"
#include "model/outside_text.h"
#include "server/output/terminal.h"

namespace stator::cli {
namespace {

constexpr size_t kExcerptLines = 12;

}  // namespace

std::string command_line(const Launcher& launcher, const std::string& verb, const std::string& data_dir) {
  return shell_quoted(launcher.program) + " cluster " + verb + " --data-dir " + shell_quoted(data_dir);
}

int fail(const std::string& why) {
  std::fprintf(stderr, "stator: %s\n", printable_lines(why).c_str());
  return 1;
}

void say(const std::string& what) { std::fprintf(stderr, "%s\n", printable_lines(what).c_str()); }

std::string log_excerpt(const ClusterFolder& folder, unsigned node) {
  const std::string path = folder.log_path(node);
  std::istringstream lines(last_lines(path, kExcerptLines).text);
  std::string text;
  for (std::string line; std::getline(lines, line);) text += "    " + model::unmarked(line) + "\n";
  return text + "  the whole log: " + path;
}

model::Result<void, std::string> require_all_nodes_up(const ClusterState& state) {
  for (const ClusterNode& node : state.nodes) {
    const ProcessState process = process_state(node.process);
    if (process == ProcessState::kUp) continue;
    return model::Failure("node " + std::to_string(node.id) + " is not running, and stopping another could lose the majority: " +
                          (process == ProcessState::kPaused ? "resume it first" : "start it first"));
  }
  return {};
}

model::Result<ClusterNode*, std::string> find_node(ClusterState& state, unsigned id,
                                                   const ClusterFolder& folder) {
  if (ClusterNode* node = state.find(id)) return node;
  std::string there = state.nodes.size() == 1 ? "node " : "nodes ";
  for (const ClusterNode& node : state.nodes)
    there += (node.id == state.nodes.front().id ? "" : ", ") + std::to_string(node.id);
  return model::Failure("there is no node " + std::to_string(id) + " in " + folder.path() + ": it has " +
                        there);
}

}  // namespace stator::cli
