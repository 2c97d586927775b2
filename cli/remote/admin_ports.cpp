// A launcher's folder lists its nodes in cluster.json; a server's folder has admin.url.
#include "cli/remote/admin_ports.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <fstream>
#include <sstream>
#include <utility>

#include "api/json_fields.h"
#include "cli/client/server.h"
#include "cli/local/cluster_folder.h"
#include "cli/local/cluster_options.h"
#include "cli/local/region_folders.h"
#include "cli/settings/aws_settings.h"
#include "net/admin/admin_token.h"
#include "net/client/http_client.h"
#include "net/http/admin_hint.h"

namespace stator::cli {
namespace {

constexpr char kAdminDefault[] = "http://127.0.0.1:8100";
constexpr char kAdminFile[] = "/admin.url";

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

bool node_is_down(const ClusterNode& node) { return process_state(node.process) == ProcessState::kDown; }

model::Result<std::vector<AdminPort>, std::string> ports_of_folder(const std::string& given) {
  const ClusterFolder folder(given);
  const auto not_running = [&] {
    return model::Failure("no server is running in " + folder.path() + ": start it, or name another with --data-dir or --admin");
  };
  std::vector<AdminPort> ports;
  if (folder.holds_a_cluster()) {
    const auto state = folder.load();
    if (!state) return model::Failure(state.error());
    if (std::ranges::all_of(state->nodes, node_is_down)) return not_running();
    for (const ClusterNode& node : state->nodes) ports.push_back({node.admin(), node});
    return ports;
  }
  if (const auto regions = regions_in(given); !regions.empty())
    return model::Failure(given + " holds several regions: name one, as in --data-dir " + given + "/" + regions.front());
  std::ifstream file(folder.path() + kAdminFile);
  std::string url;
  if (std::getline(file, url)) {
    if (!is_folder_in_use(folder.path())) return not_running();
  } else {
    return model::Failure(given +
                          " is not the data folder of a server or cluster, or cannot be read: check --data-dir, or give --admin");
  }
  ports.push_back({std::move(url), std::nullopt, {}, true});
  return ports;
}

model::Result<std::vector<AdminPort>, std::string> ports_of_urls(const std::string& urls) {
  std::vector<AdminPort> ports;
  std::istringstream list(urls);
  for (std::string url; std::getline(list >> std::ws, url, ',');) {
    if (const auto endpoint = net::parse_endpoint(url); !endpoint) return model::Failure("--admin: " + endpoint.error());
    ports.push_back({std::move(url), std::nullopt, {}, true});
  }
  if (ports.empty()) return model::Failure(std::string("--admin: give a URL, as in ") + kAdminDefault);
  return ports;
}

// A port mapping or a load balancer may lead the port that a node names to another server, so both ports must be one process.
model::Result<AdminPort, std::string> port_of_endpoint(const net::HttpEndpoint& endpoint, const net::ServerTrust& trust) {
  constexpr std::chrono::seconds kDiscoveryTimeout{5};
  net::HttpClient api(trust, endpoint, kAdminAnswerBytesMax);
  const auto reply = api.get({}, kDiscoveryTimeout);
  if (!reply) return model::Failure(reply.error() + connection_advice(api.last_fault()));
  std::istringstream hint(std::string(reply->header(net::kAdminPortHeader).value_or("")));
  net::HttpEndpoint admin{endpoint.tls, endpoint.host};
  std::string instance;
  if (!(hint >> admin.port >> instance))
    return model::Failure(endpoint.host_header() + " does not say where its admin port is: give --admin or --data-dir");
  AdminPort port{(admin.tls ? "https://" : "http://") + admin.host_header(), std::nullopt, trust};
  const auto answer = call_admin_port(port, {net::kInstancePath}, kDiscoveryTimeout);
  if (answer && answer->status == 200 && answer->body == net::instance_json(instance)) return port;
  return model::Failure("the admin port of " + endpoint.host_header() + " cannot be reached at " + port.url +
                        ": give --admin or --data-dir");
}

model::Result<std::vector<AdminPort>, std::string> ports_of_server(const AdminFlags& flags, const AwsSettings& settings,
                                                                   DefaultPort fallback) {
  const auto server = choose_server({flags.endpoint, {}, flags.profile, flags.ca_file}, settings);
  if (!server) return model::Failure(server.error().text.substr(std::string_view("stator: ").size()));
  if (server->is_default && fallback == DefaultPort::kRefuse)
    return model::Failure(std::string(kClusterFolderDefault) +
                          " holds no cluster: name one with --data-dir, --admin or --endpoint-url");
  if (server->is_default)
    return std::vector<AdminPort>{{kAdminDefault, std::nullopt}};  // a server with --in-memory has no folder
  std::string why;
  for (const net::HttpEndpoint& endpoint : server->endpoints) {
    auto port = port_of_endpoint(endpoint, server->trust);
    if (port) return std::vector<AdminPort>{std::move(*port)};
    why = std::move(port).error();
  }
  return model::Failure(why);
}

model::Result<std::vector<AdminPort>, std::string> choose_ports(const AdminFlags& flags, DefaultPort fallback,
                                                                const model::Result<AwsSettings, std::string>& settings) {
  if (!flags.url.empty()) return ports_of_urls(flags.url);
  if (!flags.data_dir.empty()) return ports_of_folder(flags.data_dir);
  const bool named = !flags.endpoint.empty() || (!flags.profile.empty() && settings && !settings->endpoint.empty());
  const bool has_default_folder =
      ClusterFolder(kClusterFolderDefault).holds_a_cluster() || has_admin_address(kClusterFolderDefault);
  if (!named && has_default_folder) return ports_of_folder(kClusterFolderDefault);
  if (!settings) return model::Failure(settings.error());
  return ports_of_server(flags, *settings, fallback);
}

model::Result<AdminAnswer, std::string> call_admin_url(const AdminPort& port, const AdminRequest& request,
                                                       std::chrono::milliseconds timeout) {
  auto endpoint = net::parse_endpoint(port.url);
  if (!endpoint) return model::Failure(endpoint.error());
  endpoint->path = request.path;
  net::HttpClient client(port.trust, *endpoint, kAdminAnswerBytesMax);
  const net::HttpClient::Headers headers = request.headers();
  auto reply = request.body.empty() ? client.get(headers, timeout) : client.post(headers, request.body, timeout);
  if (!reply) return model::Failure(reply.error() + connection_advice(client.last_fault(), "--data-dir or --admin"));
  return AdminAnswer{reply->status, std::move(reply->body)};
}

}  // namespace

model::Result<AdminPorts, std::string> find_admin_ports(const AdminFlags& flags, DefaultPort fallback) {
  const auto settings = find_aws_settings(environment_variable, read_text_file, flags.profile);
  if (!settings && !flags.profile.empty()) return model::Failure(settings.error());
  auto ports = choose_ports(flags, fallback, settings);
  if (!ports) return model::Failure(std::move(ports).error());
  AdminPorts found{std::move(*ports), {}};
  const std::string ca_file = settings ? settings->ca_file : environment_variable("AWS_CA_BUNDLE").value_or("");
  for (AdminPort& port : found.ports) port.trust.ca_file = flags.ca_file.empty() ? ca_file : flags.ca_file;
  const std::string token_file =
      flags.token_file.empty() ? environment_variable("STATOR_ADMIN_TOKEN_FILE").value_or("") : flags.token_file;
  if (token_file.empty()) return found;
  auto token = net::AdminToken::read(token_file);
  if (!token) return model::Failure("--admin-token-file: " + token.error());
  found.token = std::move(*token);
  return found;
}

AdminPort advertised_port(const AdminPorts& admin, const std::string& url) {
  const bool named = std::ranges::any_of(admin.ports, [&](const AdminPort& port) { return port.named && port.url == url; });
  return {url, std::nullopt, admin.ports.front().trust, named};
}

model::Result<AdminAnswer, std::string> call_admin_port(const AdminPort& port, const AdminRequest& request,
                                                        std::chrono::milliseconds timeout) {
  if (port.node && node_is_down(*port.node)) return model::Failure("node " + std::to_string(port.node->id) + " is not running");
  if (port.node) return admin_call(port.node->admin_address(), request, timeout);
  const auto send = [&](const AdminRequest& one) { return call_admin_url(port, one, timeout); };
  return port.named ? send(request) : send_guarding_token(send, request);
}

std::string admin_refusal(const AdminPort& port, const AdminRequest& request, const AdminAnswer& answer) {
  if (answer.status == 401 && !request.token.empty() && !port.named && !port.node)
    return port.url + " does not prove that it has this token, so it was not sent: check --admin-token-file, or name this " +
           "address in --admin";
  if (answer.status == 401) {
    return port.url + (request.token.empty() ? " asks for a token: give --admin-token-file"
                                             : " refuses the token: give the server's own file with --admin-token-file");
  }
  api::json::Parser parser;
  const auto body = parser.parse(answer.body);
  if (const auto message = body ? api::json::text_field(*body, "message") : std::nullopt) return *message;
  return port.url + " answers with HTTP status " + std::to_string(answer.status) + ": is it the admin port?";
}

bool has_admin_address(const std::string& data_dir) { return ::access((data_dir + kAdminFile).c_str(), F_OK) == 0; }

void write_admin_address(const std::string& data_dir, const std::string& url) {
  std::ofstream(data_dir + kAdminFile, std::ios::trunc) << url << "\n";
}

}  // namespace stator::cli
