// What the cluster commands share: how they are called, how they fail, how they see Ctrl-C.
#pragma once

#include <chrono>
#include <string>
#include <string_view>

#include "cli/cluster/local/cluster_folder.h"
#include "cli/server_names.h"
#include "server/serve/stop_signals.h"

namespace stator::cli {

// How this binary was called, for lines that are to be pasted, and what it is.
struct Launcher {
  std::string program;  // argv[0], or `stator`
  std::string version;
  LinkSecrets link = {};
};

inline constexpr int kInterrupted = 130;  // exit code

// "PROGRAM cluster VERB --data-dir DIR", quoted for a shell.
std::string command_line(const Launcher& launcher, const std::string& verb, const std::string& data_dir);

// One line on stderr; returns the exit code of what failed.
int fail(const std::string& why);
// One line on stderr: what is going on.
void say(const std::string& what);

// The end of a node's log, indented, and where all of it is: for a node that ended or does not get ready.
std::string log_excerpt(const ClusterFolder& folder, unsigned node);

// For commands that stop a node: fails if one is down or paused already.
model::Result<void, std::string> require_all_nodes_up(const ClusterState& state);

// The node of that number; the error names those that there are.
model::Result<ClusterNode*, std::string> find_node(ClusterState& state, unsigned id,
                                                   const ClusterFolder& folder);

}  // namespace stator::cli
