// Starts nodes of a local cluster as processes, and waits until they serve.
#pragma once

#include <chrono>
#include <set>
#include <string>
#include <vector>

#include "cli/cluster/local/cluster_folder.h"
#include "cli/cluster/local/launcher.h"

namespace stator::cli {

inline constexpr std::chrono::milliseconds kReadyPatience{30'000};

// The words after the binary's name. `data_dir`: of the node. `certs`: for TLS between nodes. A cluster of one is a plain `serve`.
// The settings that all nodes share are passed as variables (cli/cluster/local/cluster_settings.h). Pure.
std::vector<std::string> node_arguments(const ClusterState& state, const ClusterNode& node,
                                        const std::string& data_dir, const std::string& certs = {});

// Chooses ports for `nodes`, starts them one after the other, writes down each at once, and waits until they listen or have
// ended. Refused where nodes of this cluster run that were started from another copy of the folder. Requires the lock, and that
// `nodes` do not run.
model::Result<void, std::string> launch(ClusterFolder& folder, ClusterState& state,
                                        const std::set<unsigned>& nodes, uint16_t first_port);

struct Readiness {
  std::set<unsigned> ready;    // /readyz said 200
  std::set<unsigned> died;     // ended while they were waited for; told on stderr, with the end of the log
  std::string init_refusal;    // not empty: they cannot be made one cluster
  std::string init_waits_for;  // the last attempt's text, while it was not done
  bool interrupted = false;    // by Ctrl-C
};

// Waits until each of `nodes` is ready or has died, for up to `patience`, but no longer once so many have
// died that no majority is left; tells on stderr as they get ready. `initialise`: makes one cluster of all
// nodes meanwhile, where they are none yet and all run; requires a cluster of several. Requires
// block_stop_signals() before. Waits longer for nodes that are loading the tables of --init.
Readiness await_ready(const Launcher& launcher, const ClusterFolder& folder, const ClusterState& state,
                      const std::set<unsigned>& nodes, bool initialise, std::chrono::milliseconds patience);

// Empty if its admin port asks for none.
model::Result<std::string, std::string> admin_token_of(const ClusterNode& node);

// Whether /readyz says 200.
bool is_ready(const ClusterNode& node);

}  // namespace stator::cli
