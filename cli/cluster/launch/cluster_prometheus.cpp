// Starts and stops Prometheus.
#include "cli/cluster/launch/cluster_prometheus.h"

#include <signal.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <optional>
#include <sstream>
#include <thread>

#include "cli/cluster/local/cluster_ports.h"
#include "cli/cluster/local/cluster_process.h"
#include "cli/cluster/local/launcher.h"
#include "cli/server_names.h"
#include "os/durable_file.h"
#include "server/output/terminal.h"
#include "server/remote/admin_client.h"
#include "server/serve/address_files.h"

namespace stator::cli {
namespace {

constexpr uint16_t kPrometheusPort = 9090;  // its own default
constexpr uint16_t kPrometheusPortsTried = 100;
constexpr std::chrono::seconds kPrometheusStartTimeout{60};  // it replays its write-ahead log
constexpr std::chrono::seconds kPrometheusStopTimeout{20};
constexpr std::chrono::milliseconds kPrometheusPoll{20};

struct RunningPrometheus {
  ProcessId process;
  uint16_t port = 0;

  std::string address() const { return std::string(kClusterHost) + ":" + std::to_string(port); }
};

std::string prometheus_record_path(const ClusterFolder& folder) { return folder.prometheus_data_path() + "/process"; }
std::string prometheus_log_path(const ClusterFolder& folder) { return folder.prometheus_data_path() + "/prometheus.log"; }

// A process id means nothing after a reboot, and a copy of the folder must not stop the Prometheus of the original.
std::string prometheus_owner(const ClusterFolder& folder) {
  return boot_id() + ":" + folder_identity(folder.prometheus_data_path());
}

std::optional<RunningPrometheus> running_prometheus(const ClusterFolder& folder) {
  RunningPrometheus running;
  std::string owner;
  std::ifstream record(prometheus_record_path(folder));
  if (!(record >> owner >> running.process.pid >> running.process.start_time >> running.port)) return std::nullopt;
  if (owner != prometheus_owner(folder) || process_state(running.process) == ProcessState::kDown) return std::nullopt;
  return running;
}

bool record_prometheus(const ClusterFolder& folder, const RunningPrometheus& running) {
  std::ostringstream record;
  record << prometheus_owner(folder) << ' ' << running.process.pid << ' ' << running.process.start_time << ' ' << running.port
         << '\n';
  return !os::replace_file(prometheus_record_path(folder), record.str());
}

void end_prometheus(ProcessId process) {
  for (const int signal_number : {SIGTERM, SIGKILL}) {
    send_signal(process, signal_number);
    send_signal(process, SIGCONT);
    const auto deadline = std::chrono::steady_clock::now() + kPrometheusStopTimeout;
    while (process_state(process) != ProcessState::kDown && std::chrono::steady_clock::now() < deadline)
      std::this_thread::sleep_for(kPrometheusPoll);
  }
}

// A node that is down keeps its ports.
std::optional<uint16_t> free_prometheus_port(const ClusterState& state) {
  for (uint16_t port = kPrometheusPort; port < kPrometheusPort + kPrometheusPortsTried; ++port) {
    const auto has_port = [port](const ClusterNode& node) {
      return node.port == port || node.admin_port == port || node.link_port == port;
    };
    if (std::ranges::none_of(state.nodes, has_port) && port_is_free(port)) return port;
  }
  return std::nullopt;
}

// Why it is not ready; nothing if it is.
std::optional<std::string> await_prometheus(const RunningPrometheus& running) {
  const auto deadline = std::chrono::steady_clock::now() + kPrometheusStartTimeout;
  const LocalAddress address{kClusterHost, running.port};
  while (std::chrono::steady_clock::now() < deadline) {
    if (const auto how = how_it_ended(running.process)) return "it ended with " + *how;
    const auto answer = admin_call(address, {"/-/ready"}, std::chrono::seconds(1));
    if (answer && answer->status == 200) return std::nullopt;
    if (stop_signal_came(kPrometheusPoll)) return "interrupted";
  }
  return "it was not ready within " + std::to_string(kPrometheusStartTimeout.count()) + " s";
}

}  // namespace

model::Result<std::string, std::string> find_prometheus() {
  const char* search_path = std::getenv("PATH");
  std::istringstream folders(search_path == nullptr ? "/usr/local/bin:/usr/bin" : search_path);
  for (std::string folder; std::getline(folders, folder, ':');) {
    const std::string program = folder + "/prometheus";
    std::error_code error;
    if (std::filesystem::is_regular_file(program, error) && ::access(program.c_str(), X_OK) == 0) return program;
  }
  return model::Failure(std::string(
      "--prometheus: there is no program `prometheus` in PATH; install it (apt install prometheus --no-install-recommends)"));
}

model::Result<void, std::string> start_prometheus(ClusterFolder& folder) {
  const auto program = find_prometheus();
  if (!program) return model::Failure(program.error());
  const auto lock = folder.lock(kLockPatience);
  if (!lock) return model::Failure(lock.error());
  if (const auto running = running_prometheus(folder)) {
    send_signal(running->process, SIGHUP);
    return {};
  }
  const auto state = folder.load();
  if (!state) return model::Failure(state.error());
  std::error_code ignored;  // start_process() says why the log cannot be written
  std::filesystem::create_directory(folder.prometheus_data_path(), ignored);

  const PortsLock ports(kLockPatience);
  const auto port = free_prometheus_port(*state);
  if (!port) return model::Failure("no port from " + std::to_string(kPrometheusPort) + " on is free for Prometheus");
  RunningPrometheus running{{}, *port};
  const auto process = start_process({"--config.file=" + folder.prometheus_path(), "--web.listen-address=" + running.address(),
                                      "--storage.tsdb.path=" + folder.prometheus_data_path()},
                                     prometheus_log_path(folder), {}, *program);
  if (!process) return model::Failure(process.error());
  running.process = *process;
  const auto why =
      record_prometheus(folder, running) ? await_prometheus(running) : "cannot write " + prometheus_record_path(folder);
  if (!why) return {};
  end_prometheus(running.process);
  return model::Failure("Prometheus did not start: " + *why + "; its log is " + prometheus_log_path(folder));
}

std::string prometheus_line(const ClusterFolder& folder) {
  if (const auto running = running_prometheus(folder))
    return "Prometheus: http://" + running->address() + " (pid " + std::to_string(running->process.pid) + ")";
  return "prometheus --config.file=" + shell_quoted(folder.prometheus_path()) +
         " --storage.tsdb.path=" + shell_quoted(folder.prometheus_data_path());
}

void reload_prometheus(const ClusterFolder& folder) {
  if (const auto running = running_prometheus(folder)) send_signal(running->process, SIGHUP);
}

void stop_prometheus(const ClusterFolder& folder) {
  if (const auto running = running_prometheus(folder)) end_prometheus(running->process);
}

}  // namespace stator::cli
