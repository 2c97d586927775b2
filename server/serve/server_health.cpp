// Combines the node's health with the state of the server around it.
#include "server/serve/server_health.h"

#include <functional>
#include <utility>

#include "monitoring/metrics.h"
#include "net/admin/cluster_document.h"
#include "net/admin/problems_json.h"

namespace stator::server {
namespace {

net::AdminRoute probe_route(std::string path, std::string refusal, std::function<bool()> passes) {
  auto answer = [refusal = std::move(refusal), passes = std::move(passes)](const net::HttpRequest&) {
    return passes() ? net::admin_text(200, "ok\n") : net::admin_text(503, refusal);
  };
  return net::get_route(std::move(path), net::AdminCaller::kAnybody, std::move(answer));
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

}  // namespace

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

monitoring::Problems ServerHealth::problems() const {
  using monitoring::ProblemKind;
  const actors::Node* node = parts_.running;
  if (node == nullptr) return {make_problem(ProblemKind::kNotServing, {}, "the node is starting or stopping")};
  monitoring::Problems problems = node->problems();
  const std::string subject = monitoring::node_subject(node->id().value);
  const bool too_weak = parts_.guard.is_too_weak();
  const bool explained = has_problem(problems, ProblemKind::kMajorityLost) || node->sheds_clients();
  if (too_weak || (!routable() && !explained)) {
    const char* why = too_weak ? " serves no clients: it has less protection than the cluster requires" : " is not ready";
    problems.push_back(make_problem(ProblemKind::kNotServing, subject, subject + why));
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
  net::AdminRoutes routes = net::health_routes(metrics, [this] { return ready(); });
  routes.push_back(probe_route("/routable", "not routable\n", [this] { return routable(); }));
  routes.push_back(probe_route("/caught-up", "not caught up\n", [this] { return caught_up(); }));
  routes.push_back(net::document_route(
      "/problems", [this] { return R"({"problems":)" + net::problems_json(monitoring::summarize_problems(problems())) + "}"; }));
  return routes;
}

}  // namespace stator::server
