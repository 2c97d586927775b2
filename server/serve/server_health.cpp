// Combines the node's health with the state of the server around it.
#include "server/serve/server_health.h"

#include <spdlog/spdlog.h>

#include <string_view>
#include <utility>

#include "monitoring/metrics.h"
#include "net/admin/cluster_document.h"
#include "net/admin/problems_json.h"
#include "net/http/query_string.h"
#include "server/serve/master_key_place.h"
#include "server/serve/open_server.h"

namespace stator::server {
namespace {

constexpr char kKeyIsInside[] =
    " is in the data folder that it encrypts: a copy of the folder can be read, and losing the folder makes its backups "
    "unreadable";

net::AdminRoute probe_route(const ServerHealth& health, std::string path, std::string refusal) {
  auto respond = [&health, refusal = std::move(refusal)](const net::HttpRequest& request) {
    const uint16_t status = health.probe(request).value_or(503);
    return net::admin_text(status, status == 200 ? std::string("ok\n") : refusal);
  };
  return net::get_route(std::move(path), net::AdminCaller::kAnybody, std::move(respond));
}

// If all nodes were restarted without an old master key, none is worse than its peers, and so none counts as impaired.
void add_unopened_secrets(const net::AccessGuard& guard, const std::string& node, monitoring::Problems& problems) {
  const auto users = guard.required() ? guard.directory() : nullptr;
  if (!users || users->unopened_secrets() == 0 || has_problem(problems, monitoring::ProblemKind::kNodeImpaired)) return;
  if (has_problem(problems, monitoring::ProblemKind::kSettingsDiffer)) return;  // it names a key that only this node lacks
  const std::string text = node + " lacks a master key, and cannot open " + std::to_string(users->unopened_secrets());
  problems.push_back(make_problem(monitoring::ProblemKind::kReloadFailing, node, text + " of the users' secrets"));
  problems.back().advice = "Add the key that `stator master-key status` shows as missing.";
  problems.back().blocks_restarts = false;
}

// From nine tenths on, so that the problem does not come and go with each connection.
void add_connection_limit(const net::HttpServer& api, const std::string& node, monitoring::Problems& problems) {
  const uint64_t open = api.open_connections();
  if (open * 10 < api.connections_max() * 9) return;
  std::string text = node + " has " + std::to_string(open) + " of at most " + std::to_string(api.connections_max());
  text += " client connections";
  if (const auto client = api.largest_client(); !client.address.empty())
    text += ", " + std::to_string(client.connections) + " of them from " + client.address;
  problems.push_back(make_problem(monitoring::ProblemKind::kConnectionLimit, node, std::move(text)));
}

}  // namespace

void ServerHealth::check_master_key_place(const model::MasterKeys* keys) {
  steps_to_move_key_ = steps_to_move_master_key(parts_.config.data_dir, parts_.config.security.master_key, keys);
  if (steps_to_move_key_) spdlog::warn("the master key{}. {}", kKeyIsInside, *steps_to_move_key_);
}

bool ServerHealth::ready() const {
  const actors::Node* node = parts_.serving;
  const bool is_ready = node != nullptr && node->ready() && admits_clients();
  if (is_ready) was_ready_ = true;
  return is_ready;
}

bool ServerHealth::routable() const {
  const actors::Node* node = parts_.serving;
  return node != nullptr && node->routable() && admits_clients();
}

bool ServerHealth::caught_up() const {
  const actors::Node* node = parts_.serving;
  return node != nullptr && node->caught_up() && admits_clients();
}

bool ServerHealth::healthy() const {
  const actors::Node* node = parts_.running;
  return !parts_.guard.is_too_weak() && (node == nullptr || !(ready() || was_ready_) || node->has_majority());
}

std::optional<uint16_t> ServerHealth::probe(const net::HttpRequest& request) const {
  std::string_view path = request.target().substr(0, request.target().find('?'));
  const std::string_view query = request.target().substr(path.size());
  if (path.ends_with('/')) path.remove_suffix(1);
  const auto status = [](bool passes) -> uint16_t { return passes ? 200 : 503; };
  if (path == "/caught-up") return status(caught_up());
  if (path == "/readyz") return status(ready() && routable());
  if (path != "/routable") return std::nullopt;
  if (routable()) return status(true);
  // By 404, HAProxy knows that it must leave the open connections alone. The node ends them itself, between requests.
  const actors::Node* node = parts_.running;
  const bool leaving = stopping() || (node != nullptr && node->sheds_clients());
  return leaving && net::query_parameter(query, "leaving") == "404" ? uint16_t{404} : status(false);
}

monitoring::Problems ServerHealth::problems() const {
  using monitoring::ProblemKind;
  const actors::Node* node = parts_.running;
  if (node == nullptr) return {make_problem(ProblemKind::kNotServing, {}, "the node is starting or stopping")};
  monitoring::Problems problems = node->problems();
  const std::string subject = monitoring::node_subject(node->id().value);
  const bool too_weak = parts_.guard.is_too_weak();
  const bool explained = has_problem(problems, ProblemKind::kMajorityLost) || node->sheds_clients() || parts_.watchdog.stuck();
  if (too_weak || (!routable() && !explained)) {
    const char* why = too_weak ? " serves no clients: it has less protection than the cluster requires" : " is not ready";
    problems.push_back(make_problem(ProblemKind::kNotServing, subject, subject + why));
  }
  if (const net::HttpServer* api = api_) add_connection_limit(*api, subject, problems);
  if (auto open = open_server_problem(parts_.config, subject); open && !too_weak) problems.push_back(std::move(*open));
  parts_.ports.add_problems(subject, problems);
  if (steps_to_move_key_) {
    const std::string key = "the master key of " + subject;
    problems.push_back(make_problem(ProblemKind::kWeakProtections, key, key + kKeyIsInside));
    problems.back().advice = *steps_to_move_key_ + ".";
  }
  if (parts_.tests.may_lack_policies()) {
    problems.push_back(make_problem(ProblemKind::kWeakProtections, "--init of " + subject,
                                    subject + " has not applied --init, so its tables may lack the resource policies in it"));
    problems.back().advice = "Correct what the warning that begins with `init:` in the node's log names, and restart the node.";
  }
  parts_.reloads.add_problems(subject, problems);
  add_unopened_secrets(parts_.guard, subject, problems);
  return problems;
}

std::string ServerHealth::cluster_json(const actors::Node& node) const {
  net::ClusterDocument document = node.status();
  parts_.keeper->describe(document);
  document.problems = monitoring::summarize_problems(problems());
  return net::encode_cluster_document(document);
}

net::AdminRoutes ServerHealth::routes(monitoring::Metrics& metrics) const {
  metrics.on_collect([this](monitoring::Scrape& out) { monitoring::write_problem_counts(problems(), out); });
  // Here a drained node passes /readyz, because released commands and scripts wait for that before they undrain it.
  net::AdminRoutes routes = net::health_routes(metrics, [this] { return ready(); });
  routes.push_back(probe_route(*this, "/routable", "not routable\n"));
  routes.push_back(probe_route(*this, "/caught-up", "not caught up\n"));
  routes.push_back(net::document_route(
      "/problems", [this] { return R"({"problems":)" + net::problems_json(monitoring::summarize_problems(problems())) + "}"; }));
  return routes;
}

}  // namespace stator::server
