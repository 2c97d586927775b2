// Whether the ports are closed follows from group 0's state, and from a mark in the data folder that outlasts a loss of that
// state.
#include "server/serve/port_guard.h"

#include <spdlog/spdlog.h>
#include <unistd.h>

#include <utility>
#include <vector>

#include "api/access/access_change.h"
#include "api/internal/requirements.h"
#include "api/json.h"
#include "api/operations/shared/records.h"
#include "client/node_api.h"
#include "cluster/metadata/state_view.h"
#include "model/text.h"
#include "net/admin/admin_call.h"
#include "os/durable_file.h"

namespace stator::server {
namespace {

constexpr uint32_t kAdminTokensFormatVersion = 14;  // earlier releases would take the document for an access key
constexpr char kClosedMarkFile[] = "/PORTS-CLOSED";

const std::string* stored_tokens_document(const cluster::ClusterState& state) {
  return state.documents.find({model::DocumentKind::kAccessKey, std::string(access::kAdminTokensKey)});
}

bool data_folder_has(const ServeConfig& config, const char* file) {
  return !config.in_memory && ::access((config.data_dir + file).c_str(), F_OK) == 0;
}

std::vector<std::string> ports_without_own_protection(const ServeConfig& config) {
  std::vector<std::string> ports;
  if (config.security.admin_token_file.empty()) ports.emplace_back("its admin port");
  if (config.cluster && config.security.cluster_tls != net::LinkTlsMode::kRequired)
    ports.emplace_back("its port for other nodes");
  if (!config.region.name.empty() && config.region.certs.empty()) ports.emplace_back("its port for regions");
  return ports;
}

net::AdminReply close_ports_failure(uint16_t status, std::string_view message) {
  return {status, net::admin_error(status, message).body};
}

}  // namespace

void PortGuard::guard_admin_port(net::AdminAccess& access, const std::string& token_prefix) {
  if (!config_.access.auth) return;
  if (!access.token) access.demands_token = closed();
  tokens_.emplace(token_prefix, access);
}

void PortGuard::before_node_starts(std::shared_ptr<const model::MasterKeys> keys) {
  const os::MutexLock lock(mutex_);
  keys_ = std::move(keys);
  is_marked_ = data_folder_has(config_, kClosedMarkFile);
  state_is_recent_ = !config_.cluster || data_folder_has(config_, "/CLUSTER");
  // A member that has wiped its damaged store has no state to ask, and its peers may still run 0.2.0.
  if (!is_marked_ && data_folder_has(config_, "/FORMER-CLUSTER")) closed_ = false;
}

void PortGuard::node_has_started() {
  if (tokens_) tokens_->start_writing();
}

std::function<bool()> PortGuard::closed() const {
  return [this] { return closed_.load(); };
}

bool PortGuard::may_stay_open() const {
  if (is_marked_ || !state_ || stored_tokens_document(*state_) != nullptr) return false;
  return state_->active_version < kAdminTokensFormatVersion ||
         api::find_requirements(cluster::StateView(*state_)).required.is_strongest(model::Protection::kAuth);
}

void PortGuard::mark_folder() {
  if (std::exchange(is_marked_, true) || config_.in_memory) return;
  const char* text = "With --auth on, this node asks for a token or a key at every port.\n";
  if (const auto error = os::replace_file(config_.data_dir + kClosedMarkFile, text))
    spdlog::warn("cannot write {}{}: {}", config_.data_dir, kClosedMarkFile, error.message());
}

void PortGuard::state_changed(std::shared_ptr<const cluster::ClusterState> state) {
  if (!tokens_) return;
  const os::MutexLock lock(mutex_);
  state_ = std::move(state);
  if (const std::string* document = stored_tokens_document(*state_)) {
    closed_ = true;
    mark_folder();
    // A node that lacks the master key keeps the tokens of its files.
    const auto record = access::decode_key(*document);
    if (!record || !keys_) return;
    if (const auto secret = keys_->open(record->sealed, access::key_place(access::kAdminTokensKey))) tokens_->adopt(*secret);
  } else if (state_is_recent_ && (state_->bootstrapped() || !config_.cluster)) {
    closed_ = !may_stay_open();
  }
}

bool PortGuard::has_stored_tokens() const {
  const os::MutexLock lock(mutex_);
  return state_ && stored_tokens_document(*state_) != nullptr;
}

std::string PortGuard::store_command() const {
  const std::string sealed = keys_->seal(tokens_->secret(), access::key_place(access::kAdminTokensKey));
  std::string body;
  api::json::Writer out(body);
  out.begin_object().key("Command").string("StoreAdminTokens").key("Sealed").string(api::json::base64(sealed)).end_object();
  return body;
}

bool PortGuard::settle(net::Dispatcher& node, const std::stop_token& stop) {
  if (!tokens_ || has_stored_tokens()) return true;
  client::NodeApi api(node, stop);
  // A read waits until this node has applied all changes of group 0.
  const auto catch_up = [&] { return api.call("ListTables", R"({"Limit":1})").ok(); };
  os::MutexLock lock(mutex_);
  if (!state_is_recent_) {
    lock.unlock();
    if (!catch_up()) return false;
    lock.lock();
    state_is_recent_ = true;
  }
  closed_ = !may_stay_open();
  const bool stores = closed_ && keys_ && state_ && state_->active_version >= kAdminTokensFormatVersion;
  lock.unlock();
  if (!stores) return true;
  const auto stored = api.call("AccessChange", store_command());
  if (!stored && !stop.stop_requested())
    spdlog::warn("this node cannot store the admin port's tokens: {}", stored.error().message);
  return stored && catch_up();
}

void PortGuard::add_problems(const std::string& node, monitoring::Problems& problems) const {
  if (!tokens_) return;
  if (const auto ports = ports_without_own_protection(config_); !closed_ && !ports.empty()) {
    problems.push_back(make_problem(monitoring::ProblemKind::kWeakProtections, node,
                                    node + " has --auth on, but strangers can still use " + model::joined(ports, " and ")));
    problems.back().advice =
        "Finish the upgrade from 0.2.0, and run `stator cluster close-ports`. Prometheus then needs a token.";
  }
  if (const std::string error = tokens_->write_error(); !error.empty()) {
    problems.push_back(make_problem(monitoring::ProblemKind::kReloadFailing, "tokens of " + node,
                                    node + " cannot write the tokens of its admin port: " + error));
    problems.back().advice = "Make room or correct the permissions, and restart the node; or give it --admin-token-file.";
    problems.back().blocks_restarts = false;
  }
}

net::AdminRoute PortGuard::route(std::function<net::Dispatcher*()> node) {
  return net::command_route(kClosePortsPath, [this, node = std::move(node)](const std::string&, net::AdminDone done) {
    net::Dispatcher* running = node();
    os::MutexLock lock(mutex_);
    const auto state = state_;
    lock.unlock();
    if (!tokens_)
      return done(close_ports_failure(400, "This server runs without --auth on: turn that on, which closes its ports"));
    if (running == nullptr || !state) return done(close_ports_failure(503, "The node is starting or stopping"));
    if (!keys_) return done(close_ports_failure(400, "This node has no master key: give all nodes the same --master-key"));
    if (state->active_version < kAdminTokensFormatVersion)
      return done(close_ports_failure(400, "Upgrade all nodes and run `stator cluster finalize-version` first"));
    net::admin_execute(*running, api::kAccessChange, store_command(), [done = std::move(done)](api::Result<api::Answer> result) {
      done(result ? net::AdminReply{200, "{}"} : close_ports_failure(503, result.error().message));
    });
  });
}

}  // namespace stator::server
