// `stator cluster`: a verb, its command; and the two that are short.
#include "cli/cluster/commands/cluster_commands.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <cstdio>
#include <thread>

#include "cli/cluster/commands/cluster_recover.h"
#include "cli/cluster/commands/region_launcher.h"
#include "cli/cluster/launch/cluster_endpoint.h"
#include "cli/cluster/launch/cluster_prometheus.h"
#include "cli/cluster/local/cluster_certs.h"
#include "cli/cluster/local/node_log.h"
#include "cli/cluster/remote/admin_ports.h"
#include "cli/cluster/status/cluster_status.h"
#include "cli/server_names.h"
#include "server/output/terminal.h"
#include "server/remote/cluster_init.h"
#include "server/remote/link_init_transport.h"
#include "server/serve/port_guard.h"

namespace stator::cli {
namespace {

constexpr auto kInitPatience = std::chrono::milliseconds(15'000);
constexpr auto kInitRetry = std::chrono::milliseconds(100);
constexpr auto kInitCallTimeout = std::chrono::milliseconds(2'000);
constexpr auto kFirstLeaderTimeout = std::chrono::seconds(60);

int await_first_leader(server::InitTransport& transport, const std::vector<net::LinkAddress>& peers) {
  const auto deadline = std::chrono::steady_clock::now() + kFirstLeaderTimeout;
  while (true) {
    const std::string waiting = server::find_node_without_leader(transport, peers);
    if (waiting.empty()) return 0;
    if (std::chrono::steady_clock::now() >= deadline) return fail(waiting);
    std::this_thread::sleep_for(kInitRetry);
  }
}

int write_certificates(const CertificateOptions& options) {
  const auto made = make_certificates(options);
  if (!made) return fail(made.error());
  std::printf("%s\n", made->c_str());
  return 0;
}

// What the flags name; else what the launcher's folder has; else what a node with this process's settings would have.
LinkSecrets link_secrets_of(const ClusterCommand& command) {
  if (!command.link.certs.empty() || command.link.master_key.kind != KeySource::Kind::kNone) return command.link;
  const ClusterFolder folder(command.data_dir);
  const auto state = folder.load();
  LinkSecrets secrets = state ? folder.link_secrets(*state) : LinkSecrets{folder.certs_path_if_made()};
  if (!command.peers.empty() && secrets.master_key.kind == KeySource::Kind::kNone)
    secrets.master_key = configured_key_source(command.data_dir == kClusterFolderDefault ? "" : command.data_dir);
  return secrets;
}

int close_ports(const ClusterCommand& command) {
  constexpr std::chrono::seconds kTimeout{15};  // longer than the request's own deadline
  const auto admin = find_admin_ports(command.admin, DefaultPort::kRefuse);
  if (!admin) return fail(admin.error());
  const auto runs = [](const AdminPort& port) { return !port.node || process_state(port.node->process) == ProcessState::kUp; };
  const auto port = std::ranges::find_if(admin->ports, runs);
  const AdminRequest request{kClosePortsPath, admin->token, "{}"};
  const auto done = ask_admin_port(port == admin->ports.end() ? admin->ports.front() : *port, request, kTimeout);
  if (!done) return fail(done.error());
  reload_prometheus(ClusterFolder(command.data_dir));  // one that 0.2.0 has started sends no token yet
  std::puts("the ports are closed: the admin port needs a token, and the port between nodes the master key or a certificate");
  return 0;
}

}  // namespace

int run(const ClusterCommand& command, const Launcher& called) {
  Launcher launcher = called;
  launcher.link = link_secrets_of(command);
  spdlog::set_level(spdlog::level::off);  // what the link logs would go to stdout, which is for the command's answer
  if (const auto code = run_on_regions(command, called)) return *code;
  switch (command.verb) {
    case ClusterVerb::kCut:
    case ClusterVerb::kHeal:
    case ClusterVerb::kDelay:
      break;  // only for regions
    case ClusterVerb::kStart:
      return start_cluster(command, launcher);
    case ClusterVerb::kStatus:
      return show_status(command, launcher);
    case ClusterVerb::kKill:
      return kill_nodes(command);
    case ClusterVerb::kPause:
      return pause_nodes(command);
    case ClusterVerb::kResume:
      return resume_nodes(command);
    case ClusterVerb::kRestart:
      return restart_nodes(command, launcher);
    case ClusterVerb::kLogs:
      return show_log(command);
    case ClusterVerb::kStop:
      return stop_cluster(command);
    case ClusterVerb::kPurge:
      return purge_cluster(command);
    case ClusterVerb::kInit:
      return initialise(command, launcher);
    case ClusterVerb::kDrill:
      return drill(command, launcher);
    case ClusterVerb::kAdd:
      return add_node(command, launcher);
    case ClusterVerb::kDecommission:
      return decommission_node(command, launcher);
    case ClusterVerb::kDrain:
      return send_request(command, launcher, cluster::AdministerVerb::kDrain);
    case ClusterVerb::kUndrain:
      return send_request(command, launcher, cluster::AdministerVerb::kUndrain);
    case ClusterVerb::kReplace:
      return send_request(command, launcher, cluster::AdministerVerb::kReplace);
    case ClusterVerb::kPauseMoves:
      return send_request(command, launcher, cluster::AdministerVerb::kPauseMoves);
    case ClusterVerb::kResumeMoves:
      return send_request(command, launcher, cluster::AdministerVerb::kResumeMoves);
    case ClusterVerb::kRollingRestart:
      return rolling_restart(command, launcher);
    case ClusterVerb::kFinalizeVersion:
      return send_request(command, launcher, cluster::AdministerVerb::kFinalizeVersion);
    case ClusterVerb::kClosePorts:
      return close_ports(command);
    case ClusterVerb::kSplit:
      return split_table(command, launcher);
    case ClusterVerb::kRecover:
      return recover_cluster(command, launcher);
    case ClusterVerb::kGrow:
      return grow_cluster(command, launcher);
    case ClusterVerb::kEndpoint:
      return run_endpoint(command.data_dir);
    case ClusterVerb::kCerts:
      return write_certificates(command.certificates);
  }
  return 1;
}

int show_log(const ClusterCommand& command) {
  const ClusterFolder folder(command.data_dir);
  auto state = folder.load();
  if (!state) return fail(state.error());
  if (command.nodes.empty() && state->nodes.size() != 1)
    return print_message(usage_error("logs needs the number of a node, as in `stator cluster logs 1`").error);
  const auto node = find_node(*state, command.nodes.empty() ? state->nodes.front().id : command.nodes.front(), folder);
  if (!node) return fail(node.error());
  const std::string path = folder.log_path((*node)->id);
  const LogEnd end = last_lines(path, command.lines);
  std::fputs(printable_lines(end.text).c_str(), stdout);
  std::fflush(stdout);
  if (command.follow) follow(path, end.until, [] { return std::ferror(stdout) != 0; });  // until nobody reads any more
  return 0;
}

int initialise(const ClusterCommand& command, const Launcher& launcher) {
  auto transport = LinkInitTransport::start(kInitCallTimeout, launcher.version, launcher.link);
  if (!transport) return fail(transport.error());
  const cluster::ClusterId id = new_cluster_id();  // one for all attempts
  const auto deadline = std::chrono::steady_clock::now() + kInitPatience;
  while (true) {
    const InitOutcome outcome = attempt_init(**transport, command.peers, id);
    switch (outcome.kind) {
      case InitOutcome::Kind::kInitialised:
      case InitOutcome::Kind::kAlready:
        std::printf("%s\n", printable(outcome.text).c_str());
        std::fflush(stdout);
        return await_first_leader(**transport, command.peers);
      case InitOutcome::Kind::kRefused:
        return fail(outcome.text);
      case InitOutcome::Kind::kAgain:
        break;
    }
    if (std::chrono::steady_clock::now() >= deadline || (*transport)->refused_for_key() != 0)
      return fail("not initialised: " + outcome.text);
    std::this_thread::sleep_for(kInitRetry);
  }
}

}  // namespace stator::cli
