// A token goes only to the address that its own running server has recorded. What a port says about itself decides nothing.
#include "cli/cluster/remote/local_token.h"

#include <algorithm>
#include <optional>

#include "cli/cluster/local/cluster_options.h"
#include "cli/cluster/local/local_server.h"
#include "net/admin/admin_token.h"
#include "server/serve/address_files.h"
#include "server/serve/server_record.h"
#include "server/settings/aws_settings.h"

namespace stator::cli {
namespace {

constexpr char kServiceDataFolder[] = "/var/lib/stator";  // of the Debian package, whose records other accounts cannot see

struct LocalTokenFile {
  std::string admin_url;
  std::string path;
};

std::vector<LocalTokenFile> local_token_files(const std::string& data_dir) {
  std::vector<LocalTokenFile> files;
  for (const std::string& folder : {data_dir, environment_variable("STATOR_DATA_DIR").value_or(""),
                                    std::string(kClusterFolderDefault), std::string(kServiceDataFolder)}) {
    for (const LocalServer& server : folder.empty() ? std::vector<LocalServer>() : read_local_servers(folder)) {
      if (!server.is_running()) continue;
      if (server.nodes.empty()) files.push_back({admin_url_of(server.admin), server.folder + "/" + kAdminTokenFile});
      for (const ClusterNode& node : server.nodes) {
        if (process_state(node.process) != ProcessState::kDown) files.push_back({node.admin(), node.token_file});
      }
    }
  }
  for (const RecordedServer& server : all_recorded_servers())
    files.push_back({server.admin_url, server.token_prefix + kAdminTokenFile});
  return files;
}

// The name localhost may also lead to ::1, where another program can listen on the same port. Without a certificate to tell the
// two apart, the port gets the recorded address.
bool match_recorded_address(AdminPort& port, const std::string& admin_url) {
  auto address = net::parse_endpoint(port.url);
  if (!address) return false;
  if (address->host == "localhost") address->host = "127.0.0.1";
  if (admin_url_of(*address) != admin_url) return false;
  if (!address->tls) port.url = admin_url;
  return true;
}

std::optional<std::string> token_of_local_port(AdminPort& port, const std::vector<LocalTokenFile>& files) {
  for (const LocalTokenFile& file : port.node ? std::vector<LocalTokenFile>{{port.url, port.node->token_file}} : files) {
    const auto token = net::AdminToken::read(file.path);
    if (token && (port.node || match_recorded_address(port, file.admin_url))) return *token;
  }
  return std::nullopt;
}

}  // namespace

std::string find_local_token(std::vector<AdminPort>& ports, const std::string& data_dir) {
  const std::vector<LocalTokenFile> files = local_token_files(data_dir);
  std::vector<std::optional<std::string>> tokens;
  for (AdminPort& port : ports) tokens.push_back(token_of_local_port(port, files));
  const auto first = std::ranges::find_if(tokens, [](const auto& token) { return token.has_value(); });
  if (first == tokens.end()) return {};
  for (size_t i = 0; i < ports.size(); ++i) ports[i].named &= tokens[i] == *first;
  return **first;
}

}  // namespace stator::cli
