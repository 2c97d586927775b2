// `stator cluster ...`: the command line of the launcher to one plain struct. Pure but for reading --config; errors are one line.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cli/cluster/local/cluster_certs.h"
#include "cli/options/admin_flags.h"
#include "cli/server_names.h"
#include "net/link/link_identity.h"
#include "server/remote/link_secrets.h"
#include "server/settings/config.h"
#include "server/settings/setting_sources.h"

namespace stator::cli {

inline constexpr unsigned kClusterNodesMax = 9;  // at a time
inline constexpr unsigned kClusterNodeIdMax = kNodeIdMax;
inline constexpr unsigned kClusterNodesDefault = 3;
inline constexpr unsigned kClusterZonesDefault = 3;
inline constexpr unsigned kLogLinesDefault = 100;
inline constexpr unsigned kLogLinesMax = 100'000;
inline constexpr unsigned kDrillRoundsDefault = 5;
inline constexpr unsigned kDrillRoundsMax = 1'000;
inline constexpr unsigned kDrillRateDefault = 200;
inline constexpr unsigned kDrillRateMax = 2'000;
inline constexpr unsigned kSplitPartitionsMax = 10'000;
inline constexpr char kClusterFolderDefault[] = "./stator-data";

enum class ClusterVerb : uint8_t {
  kStart,
  kStatus,
  kKill,
  kPause,
  kResume,
  kRestart,
  kLogs,
  kStop,
  kPurge,
  kInit,
  kDrill,
  kAdd,
  kDecommission,
  kDrain,
  kUndrain,
  kReplace,
  kPauseMoves,
  kResumeMoves,
  kRollingRestart,
  kFinalizeVersion,
  kClosePorts,
  kSplit,
  kCerts,
  kEndpoint,
  kRecover,
  kGrow,
  kCut,
  kHeal,
  kDelay,
};

struct ClusterCommand {
  ClusterVerb verb = ClusterVerb::kStatus;
  std::string data_dir = kClusterFolderDefault;
  bool searches_folder = false;  // the verb takes --data-dir, and none was given
  bool json = false;  // start, status: one object on stdout, all else on stderr
  bool json_report = false;  // of verbs without JSON of their own (cli/client/json_report.h)
  AdminFlags admin;          // status, as the next two
  bool watch = false;
  bool check = false;
  bool check_restart = false;
  // start: what is not given is as the folder has it, else the default.
  std::optional<unsigned> node_count;  // 1 or 3 to kClusterNodesMax
  std::optional<unsigned> zone_count;  // 1 to the number of nodes
  std::optional<uint16_t> port;  // of the first node's clients
  std::optional<uint16_t> admin_port;  // of the first node
  SettingValues settings;              // of `stator serve`, for all nodes: those given as flags
  SettingValues file_settings;         // ... and in the file of --config
  // Of a region that is added to existing ones: their security settings, which it treats as if it had stored them.
  std::optional<SettingValues> inherited_security = std::nullopt;
  bool has_config = false;             // --config was given, which replaces STATOR_CONFIG
  std::vector<std::string> reset;      // names of stored settings that get their defaults again
  bool foreground = false;
  std::optional<bool> prometheus;  // start: run Prometheus beside the nodes
  std::string table;        // split: TABLE or TABLE/INDEX
  unsigned partitions = 0;  // split: that it is to have, at least; 0: one more than it has
  std::vector<std::string> folders;  // recover: of nodes that were started by hand
  std::string master_key;            // recover: where it is; empty: as the settings or the folders have it
  std::string disable_keys;          // recover: all, none or ids; empty: not said
  bool yes = false;                  // recover: does not ask
  bool by_hand = false;              // grow: starts no node

  std::string zone;  // add; empty: the one with the fewest nodes
  // kill, pause, resume, restart: at least one; logs, decommission, drain, undrain, replace: exactly one.
  std::vector<unsigned> nodes;
  bool cancel = false;  // decommission
  bool follow = false;  // logs
  unsigned lines = kLogLinesDefault;
  unsigned rounds = kDrillRoundsDefault;  // drill: 1 to kDrillRoundsMax
  unsigned rate = kDrillRateDefault;      // drill: writes a second, 1 to kDrillRateMax
  // init: 1 or at least 3, each once; decommission, finalize-version, split: of a cluster that was started by hand, whom to ask.
  std::vector<net::LinkAddress> peers;
  LinkSecrets link;              // with peers; if neither is given, the folder's
  // cli/cluster/commands/region_launcher.h
  std::vector<std::string> regions;  // start
  std::string region;                // the one that is meant; empty: all
  unsigned delay_ms = 0;             // delay
  bool quiet = false;                // start: no banner, as the cluster is one region of several
  CertificateOptions certificates;  // certs
};

// Whether a flag names the server by its address, so that the launcher's folder does not matter.
bool names_running_server(const ClusterCommand& command);

// Those that help lists.
std::vector<std::string> cluster_verb_names();

// `arguments` after the word `cluster`. `program`: what a user writes to run this binary, for help.
model::Result<ClusterCommand, Message> read_cluster_command(const std::vector<std::string>& arguments,
                                                            std::string_view program);

}  // namespace stator::cli
