// A launcher's folder lists its nodes in cluster.json; a single server's folder has api.url and admin.url.
#include "cli/cluster/local/local_server.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <fstream>

#include "cli/cluster/local/cluster_folder.h"
#include "cli/cluster/local/region_folders.h"
#include "cli/server_names.h"
#include "server/output/terminal.h"
#include "server/serve/address_files.h"

namespace stator::cli {
namespace {

// A server holds a write lock on LOCK while it runs (storage/files/layout.h).
bool is_folder_in_use(const std::string& data_dir) {
  const int file = ::open((data_dir + "/LOCK").c_str(), O_RDONLY | O_CLOEXEC);
  if (file < 0) return false;
  struct flock lock = {};
  lock.l_type = F_WRLCK;
  lock.l_whence = SEEK_SET;
  const bool unlocked = ::fcntl(file, F_GETLK, &lock) == 0 && lock.l_type == F_UNLCK;
  ::close(file);
  return !unlocked;
}

bool holds_server_data(const std::string& data_dir) { return ::access((data_dir + "/FORMAT").c_str(), F_OK) == 0; }

std::string not_running_problem(const std::string& folder) {
  return "no server is running in " + folder + ": start it, or name another with --data-dir or --endpoint-url";
}

// Of a folder that names no server. Empty only if it can be read, and nothing in it is of a cluster.
std::string unusable_folder_problem(const std::string& data_dir) {
  namespace fs = std::filesystem;
  const std::string remedy = ", or name a server with --endpoint-url";
  const std::string start = "write it again with `stator cluster start --data-dir " + shell_quoted(data_dir);
  std::error_code error;
  if (!fs::exists(fs::symlink_status(data_dir, error))) return {};
  fs::directory_iterator entry(data_dir, error);
  if (error && error != std::errc::not_a_directory)
    return data_dir + " cannot be read (" + error.message() + "): make it readable" + remedy;
  bool has_regions = ::access(regions_file(data_dir).c_str(), F_OK) == 0;
  for (; !error && entry != fs::directory_iterator(); entry.increment(error)) {
    const ClusterFolder inner(entry->path());
    if (!inner.holds_a_cluster()) continue;
    const auto state = inner.load();
    has_regions = has_regions || (state && state->setting("region") == entry->path().filename().string());
  }
  if (has_regions) return regions_file(data_dir) + " cannot be used: give the folder of a region to --data-dir" + remedy;
  return ClusterFolder(data_dir).holds_node_data() ? data_dir + "/cluster.json is missing: " + start + "`" + remedy : "";
}

LocalServer read_launched_cluster(const ClusterFolder& folder) {
  const auto state = folder.load();
  if (!state) return {folder.path(), state.error()};
  LocalServer server{.folder = folder.path(), .region = state->setting("region"), .nodes = state->nodes};
  const ClusterEndpoint& shared = state->endpoint;
  if (shared.port != 0) server.all_endpoints.push_back({shared.tls, host_to_call(shared.host), shared.port});
  if (process_state(shared.process) == ProcessState::kUp) server.live_endpoints = server.all_endpoints;
  bool has_process = false;
  for (const ClusterNode& node : state->nodes) {
    server.all_endpoints.push_back(node.api_address().endpoint());
    if (process_state(node.process) == ProcessState::kDown) continue;
    server.live_endpoints.push_back(server.all_endpoints.back());
    has_process = true;
  }
  server.instances_recorded = std::ranges::none_of(state->nodes, [&](const ClusterNode& node) {
    const std::string path = folder.node_path(node.id);
    // A new or wiped folder has neither file.
    return process_state(node.process) != ProcessState::kDown && has_admin_address(path) && recorded_instance(path).empty();
  });
  if (!has_process) server.problem = not_running_problem(folder.path());
  return server;
}

}  // namespace

std::vector<LocalServer> read_local_servers(const std::string& data_dir) {
  if (const ClusterFolder folder(data_dir); folder.holds_a_cluster()) return {read_launched_cluster(folder)};
  std::vector<LocalServer> servers;
  for (const std::string& region : regions_in(data_dir)) {
    servers.push_back(read_launched_cluster(ClusterFolder(data_dir + "/" + region)));
    servers.back().region = region;
  }
  if (!servers.empty()) return servers;

  LocalServer server{.folder = data_dir, .instances_recorded = !recorded_instance(data_dir).empty()};
  std::string api_url;
  std::getline(std::ifstream(data_dir + kApiUrlFile), api_url);
  std::getline(std::ifstream(data_dir + kAdminUrlFile), server.admin_url);
  const auto api = net::parse_endpoint(api_url);
  if (server.instances_recorded && !api) server.admin_url.clear();  // api.url is damaged, or is being written
  if (server.admin_url.empty()) {
    server.starting = is_folder_in_use(data_dir);
    if (server.starting || holds_server_data(data_dir)) {
      server.problem = server.starting
                           ? "the server in " + data_dir + " has not finished starting: try again, or give --endpoint-url"
                           : not_running_problem(data_dir);
      return {server};
    }
    server.problem = unusable_folder_problem(data_dir);
    if (server.problem.empty()) return {};
    return {server};
  }
  if (api) server.all_endpoints.push_back(*api);
  if (is_folder_in_use(data_dir)) {
    server.live_endpoints = server.all_endpoints;
  } else {
    server.problem = not_running_problem(data_dir);
  }
  return {server};
}

std::string recorded_instance(const std::string& data_dir) {
  // An earlier version writes only admin.url, and leaves the api.url of a later one behind.
  std::error_code ignored;
  const auto written = [&](const char* file) { return std::filesystem::last_write_time(data_dir + file, ignored); };
  if (!has_admin_address(data_dir) || written(kApiUrlFile) < written(kAdminUrlFile)) return {};
  std::string url, instance, identity;
  std::ifstream(data_dir + kApiUrlFile) >> url >> instance >> identity;
  // In a copy of the folder, the instance is that of the original's server. A damaged file must not end the check either.
  return identity == folder_identity(data_dir) ? instance : "unknown";
}

bool folder_has_instance(const std::string& data_dir, const std::string& instance) {
  namespace fs = std::filesystem;
  std::error_code error;
  for (fs::directory_iterator entry(data_dir, error), end; !error && entry != end; entry.increment(error)) {
    if (entry->path().filename().string().starts_with("node-") && recorded_instance(entry->path()) == instance) return true;
  }
  return recorded_instance(data_dir) == instance;
}

bool has_admin_address(const std::string& data_dir) { return ::access((data_dir + kAdminUrlFile).c_str(), F_OK) == 0; }

std::optional<std::string> refuse_launcher_folder(const std::string& data_dir) {
  if (holds_server_data(data_dir)) return std::nullopt;
  if (!ClusterFolder(data_dir).holds_a_cluster() && regions_in(data_dir).empty()) return std::nullopt;
  return data_dir + " holds a cluster: start it with `stator cluster start --data-dir " + shell_quoted(data_dir) +
         "`, or give `stator serve` another --data-dir or --in-memory";
}

}  // namespace stator::cli
