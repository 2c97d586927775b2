// LocalServer: what a data folder on this machine says about the server or cluster that uses it.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "cli/cluster/local/cluster_state.h"
#include "net/client/http_client.h"

namespace stator::cli {

struct LocalServer {
  std::string folder;
  // Why it cannot be called; empty while it runs. The ports of a stopped server may belong to another one by now.
  std::string problem = {};
  // The API's addresses that are in use, a cluster's endpoint first. Servers of earlier versions have not recorded theirs.
  std::vector<net::HttpEndpoint> live_endpoints = {};
  std::vector<net::HttpEndpoint> all_endpoints = {};  // also those of processes that are down
  std::string region = {};                            // of a cluster that has a name
  std::vector<ClusterNode> nodes = {};                // of a launcher's cluster
  std::string admin_url = {};                         // of a single server
  bool instances_recorded = false;                    // false if a process is of a version that records none
  bool starting = false;                              // a single server holds the folder, and has not recorded its addresses yet

  bool is_running() const { return problem.empty(); }
};

// The folder's server or cluster, or one for each of its regions. Empty if no server has used the folder.
std::vector<LocalServer> read_local_servers(const std::string& data_dir);

// Whether the process with this instance (net/http/admin_hint.h) is the latest one of the folder's server or of one of its nodes.
bool folder_has_instance(const std::string& data_dir, const std::string& instance);
// That of the folder's own latest process. Empty if it was of a version that records none, and no process's in a copy.
std::string recorded_instance(const std::string& data_dir);

// Whether a single server has recorded its addresses in the folder.
bool has_admin_address(const std::string& data_dir);

// Why `stator serve` cannot use the folder, if it belongs to `stator cluster`.
std::optional<std::string> refuse_launcher_folder(const std::string& data_dir);

}  // namespace stator::cli
