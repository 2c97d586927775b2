// Reads /instance and /cluster, and compares the addresses that nodes advertise with those that the user gave.
#include "cli/cluster/remote/process_identity.h"

#include <netdb.h>

#include <algorithm>
#include <chrono>
#include <set>

#include "api/json_fields.h"
#include "net/admin/cluster_document.h"
#include "net/http/admin_hint.h"

namespace stator::cli {
namespace {

constexpr std::chrono::seconds kIdentifyTimeout{5};

// As bytes. Empty if the name does not resolve.
std::set<std::string> socket_addresses_of(const std::string& host) {
  std::set<std::string> addresses;
  addrinfo* found = nullptr;
  if (::getaddrinfo(host.c_str(), nullptr, nullptr, &found) != 0) return addresses;
  for (const addrinfo* one = found; one != nullptr; one = one->ai_next)
    addresses.emplace(reinterpret_cast<const char*>(one->ai_addr), one->ai_addrlen);
  ::freeaddrinfo(found);
  return addresses;
}

bool are_one_host(const std::string& first, const std::string& second) {
  if (first == second) return true;
  const std::set<std::string> addresses = socket_addresses_of(first);
  return std::ranges::any_of(socket_addresses_of(second), [&](const std::string& one) { return addresses.contains(one); });
}

}  // namespace

model::Result<ProcessIdentity, std::string> identify_process(const AdminPort& port, const std::string& token) {
  const auto cluster = ask_admin_port(port, {"/cluster", token}, kIdentifyTimeout);
  if (!cluster) return model::Failure(cluster.error());
  const auto instance = call_admin_port(port, {net::kInstancePath}, kIdentifyTimeout);
  if (!instance) return model::Failure(instance.error());
  ProcessIdentity process{port};
  api::json::Parser parser;
  if (const auto body = parser.parse(instance->body)) process.instance = api::json::text_field(*body, "instance").value_or("");
  const auto document = net::decode_cluster_document(*cluster);
  if (!document) return model::Failure("the answer of " + port.url + " is not that of an admin port");
  process.cluster_id = document->cluster_id;
  process.node = document->node;
  for (const net::ClusterDocument::Member& node : document->members) process.members[node.id] = {node.endpoint, node.admin};
  process.members.try_emplace(process.node);  // a single server lists no nodes
  return process;
}

bool are_one_server(const ProcessIdentity& first, const ProcessIdentity& second) {
  if (first.node == second.node) return !first.instance.empty() && first.instance == second.instance;
  if (first.cluster_id.empty() || first.cluster_id != second.cluster_id) return false;
  // A cluster that was started from a copy of the folders has the same id, but other addresses.
  const auto listed = first.members.find(second.node);
  return listed != first.members.end() && listed->second.admin == second.members.at(second.node).admin;
}

bool has_peer_at(const ProcessIdentity& process, const net::HttpEndpoint& address) {
  const auto reached = net::parse_endpoint(process.port.url);
  const auto own = net::parse_endpoint(process.members.at(process.node).admin);
  // Behind a port mapping or a tunnel, the advertised addresses lead elsewhere from here.
  if (!reached || !own || reached->port != own->port) return false;
  const auto is_address = [&](const std::string& url) {
    const auto peer = net::parse_endpoint(url);
    // A peer on the process's machine is where that was reached, even if both advertise 127.0.0.1.
    return peer && peer->port == address.port && are_one_host(peer->host == own->host ? reached->host : peer->host, address.host);
  };
  return std::ranges::any_of(process.members, [&](const auto& member) {
    return member.first != process.node && (is_address(member.second.api) || is_address(member.second.admin));
  });
}

}  // namespace stator::cli
