// Nodes are asked in parallel, so that those that hang cost one timeout together.
#include "cli/cluster/status/remote_status.h"

#include <algorithm>
#include <future>
#include <set>
#include <utility>

#include "api/json_fields.h"
#include "cli/server_names.h"
#include "cluster/wire/init_messages.h"
#include "monitoring/connection_fault.h"
#include "server/remote/link_init_transport.h"

namespace stator::cli {
namespace {

constexpr std::chrono::seconds kRemoteStatusTimeout{3};

model::Result<NodeAnswer, std::string> fetch_node_answer(const AdminPort& port, const std::string& token) {
  const AdminRequest request{"/cluster", token};
  const auto reply = call_admin_port(port, request, kRemoteStatusTimeout);
  if (!reply) return model::Failure(reply.error());
  if (reply->status != 200) return model::Failure(admin_refusal(port, request, *reply));
  return parse_node_answer(reply->body);
}

// A single process advertises no address, but its API is on the host of its admin port. Returns an empty text if it does not
// tell.
std::string endpoint_of_single_server(const AdminPort& port, const std::string& token) {
  const auto response = ask_admin_port(port, {"/console/server", token}, kRemoteStatusTimeout);
  auto endpoint = net::parse_endpoint(port.url);
  if (!response || !endpoint) return {};
  api::json::Parser parser;
  const auto body = parser.parse(*response);
  endpoint->port = static_cast<uint16_t>(body ? api::json::number_field(*body, "api_port").value_or(0) : 0);
  return endpoint->port == 0 ? "" : origin_url(*endpoint);
}

NodeView view_of_member(const MemberView& member, const AdminPort& port, const std::string& token,
                        const std::string& cluster_id) {
  NodeView view;
  view.node.id = static_cast<unsigned>(member.id);
  view.node.zone = member.zone;
  view.member = member;
  // An address that the node advertises may lead to another process from here.
  auto answer = fetch_node_answer(port, token);
  if (answer && answer->node == member.id && answer->cluster_id == cluster_id) {
    view.answer = std::move(*answer);
    const auto ready = call_admin_port(port, {"/readyz"}, kRemoteStatusTimeout);
    view.ready = ready && ready->status == 200;
    if (const auto jobs = ask_admin_port(port, {"/jobs", token}, kRemoteStatusTimeout)) view.jobs = read_job_views(*jobs);
  } else {
    view.error = answer ? "another server responds there" : answer.error();
  }
  view.state = view.answer || member.connected ? ProcessState::kUp : ProcessState::kDown;
  return view;
}

// Asks the nodes that `source` lists. `seed` is the one at the first port of `admin`.
std::vector<NodeView> view_of_members(const NodeAnswer& source, uint64_t seed, const AdminPorts& admin) {
  std::vector<std::future<NodeView>> asked;
  for (const MemberView& member : source.members) {
    AdminPort port = member.id == seed ? admin.ports.front() : advertised_port(admin, member.admin);
    port.adds_advice = false;  // The node's problem has its own.
    asked.push_back(std::async(std::launch::async, view_of_member, member, port, admin.token, source.cluster_id));
  }
  std::vector<NodeView> nodes;
  nodes.reserve(asked.size());
  for (auto& future : asked) nodes.push_back(future.get());
  return nodes;
}

}  // namespace

model::Result<AdminPorts, std::string> find_status_ports(const ClusterCommand& command, const Launcher& launcher) {
  AdminFlags flags = command.admin;
  if (command.peers.empty()) return find_admin_ports(flags, DefaultPort::kRefuse);
  const auto transport = LinkInitTransport::start(kRemoteStatusTimeout, launcher.version, launcher.link);
  if (!transport) return model::Failure(transport.error());
  std::string why;
  std::set<std::string> clusters;
  for (const net::LinkAddress& peer : command.peers) {
    const auto identity = (*transport)->identify(peer);
    if (identity) clusters.insert(identity->cluster_id == cluster::ClusterId{} ? "" : cluster::to_hex(identity->cluster_id));
    if (identity) flags.url += identity->self.admin_address + ",";
    if (!identity) why = net::to_string(peer) + " does not answer: " + identity.error();
  }
  if (flags.url.empty() && is_rejected_certificate(monitoring::classify_connection_error(why)))
    return model::Failure(why + "; check the certificates of --certs and of the node before you restart any node");
  if (flags.url.empty() && (*transport)->refused_for_key() != 0) return model::Failure(why);
  if (flags.url.empty()) return model::Failure(why + "; --peers takes the nodes' --cluster-addr, and needs --certs for TLS");
  flags.data_dir.clear();  // --peers has named the nodes
  flags.endpoint.clear();
  auto admin = find_admin_ports(flags);
  if (!admin) return admin;
  // A node on another machine may advertise 127.0.0.1, where this machine has a server of its own.
  for (AdminPort& port : admin->ports) {
    port.named = false;
    const auto answer = fetch_node_answer(port, admin->token);
    if (answer && (clusters.contains(answer->cluster_id) || clusters.contains(""))) return AdminPorts{{port}, admin->token};
    why = answer ? port.url + ", which a node advertises, is another server from here: give --admin" : answer.error();
  }
  return model::Failure(why);
}

model::Result<ClusterView, std::string> gather_remote(AdminPorts& admin) {
  auto first = fetch_node_answer(admin.ports.front(), admin.token);
  for (size_t other = 1; !first && other < admin.ports.size(); ++other) {
    if (auto answer = fetch_node_answer(admin.ports[other], admin.token)) {
      first = std::move(answer);
      std::swap(admin.ports.front(), admin.ports[other]);
    }
  }
  if (!first) return model::Failure(first.error());
  const AdminPort seed = admin.ports.front();
  // A single process lists no nodes.
  if (first->members.empty())
    first->members.push_back(
        {.id = first->node, .endpoint = endpoint_of_single_server(seed, admin.token), .admin = seed.url, .connected = true});

  std::vector<NodeView> nodes = view_of_members(*first, first->node, admin);
  // An isolated node does not know who is up, nor who has joined.
  const auto informed = std::ranges::find_if(nodes, [](const NodeView& one) { return one.answer && one.answer->has_majority; });
  if (!first->has_majority && informed != nodes.end() && informed->answer)
    nodes = view_of_members(*informed->answer, first->node, admin);
  for (const NodeView& node : nodes) {
    const bool known = std::ranges::find(admin.ports, node.member->admin, &AdminPort::url) != admin.ports.end();
    if (node.answer && node.answer->node != first->node && !known)
      admin.ports.push_back({node.member->admin, std::nullopt, seed.trust});
  }
  return combine({}, std::move(nodes));
}

}  // namespace stator::cli
