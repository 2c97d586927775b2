// Finds the admin ports that a command is meant for, and calls them with the token.
#pragma once

#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "cli/cluster/local/cluster_state.h"
#include "cli/cluster/remote/server_search.h"
#include "cli/options/admin_flags.h"
#include "cli/server_names.h"
#include "model/result.h"
#include "server/remote/admin_client.h"

namespace stator::cli {

struct AdminPort {
  std::string url;
  std::optional<ClusterNode> node;  // set if the launcher started it
  net::ServerTrust trust = {};      // of other servers
  // The user gave this address, or the folder of its running server. Any other gets the token only if it has it already.
  bool named = false;
  std::shared_ptr<const net::ConnectionCheck> check = nullptr;  // if a folder gave the address
};

struct AdminPorts {
  std::vector<AdminPort> ports;  // at least one
  std::string token;             // empty: none was given
};

enum class DefaultPort : uint8_t { kUse, kRefuse };

// Takes --admin, else the server of cli/cluster/remote/server_search.h. Fails for a folder in which no server runs: its port may
// belong to another server by now. With Precedence::kVariables, another region of the same folder is refused, because the
// variables may name it only by default, and the default server is that of the data commands.
model::Result<AdminPorts, std::string> find_admin_ports(const AdminFlags& flags, DefaultPort fallback = DefaultPort::kUse,
                                                        Precedence precedence = Precedence::kFolder);

// The port at an address that a node advertises. It counts as named if the user has named the same address.
AdminPort advertised_port(const AdminPorts& admin, const std::string& url);

// A POST if there is a body, else a GET. The error says why there is no answer.
model::Result<AdminAnswer, std::string> call_admin_port(const AdminPort& port, const AdminRequest& request,
                                                        std::chrono::milliseconds timeout);
// What to tell the user about an answer other than 200.
std::string admin_refusal(const AdminPort& port, const AdminRequest& request, const AdminAnswer& answer);

// Returns the body of an answer with status 200, or else what to tell the user.
model::Result<std::string, std::string> ask_admin_port(const AdminPort& port, const AdminRequest& request,
                                                       std::chrono::milliseconds timeout);

// The admin ports of all nodes. The launcher knows them; otherwise the one port that is known is asked.
model::Result<std::vector<AdminPort>, std::string> ports_of_all_nodes(const AdminPorts& admin);

}  // namespace stator::cli
