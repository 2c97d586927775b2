// Connects the reloaders to their sources, to the node's problems and to the admin port.
#include "server/serve/server_reloads.h"

#include <spdlog/spdlog.h>

#include <memory>
#include <utility>
#include <vector>

#include "api/json_fields.h"

namespace stator::server {
namespace {

net::AdminReply key_task_failure(std::string_view message) {
  net::AdminReply reply{503, {}};
  api::json::Writer(reply.body).begin_object().key("message").string(message).end_object();
  return reply;
}

}  // namespace

void ServerReloads::watch_files(const ServerCertificates& certificates, const net::AdminAccess& access, PortGuard* generated) {
  certificates_ = certificates;
  std::vector<Reloader::Source> sources;
  const auto add_certificate = [&](const char* setting, const std::shared_ptr<net::TlsCredentials>& credentials) {
    if (credentials) sources.push_back({setting, [credentials](bool, const std::stop_token&) { return credentials->reload(); }});
  };
  add_certificate("tls-cert", certificates.api);
  add_certificate("cluster-certs", certificates.cluster);
  add_certificate("region-certs", certificates.region);
  using Token = std::shared_ptr<net::AdminToken>;
  const auto add_token = [&](const char* setting, const Token& token, const Token& other) {
    if (token) sources.push_back({setting, [token, other](bool, const std::stop_token&) { return token->reload(other.get()); }});
  };
  add_token("admin-token-file", access.token, access.metrics_token);
  add_token("metrics-token-file", access.metrics_token, access.token);
  if (generated != nullptr) {
    const auto restore = [generated](bool, const std::stop_token&) {
      generated->restore_token_files();  // it reports its own failure
      return Reloader::Outcome();
    };
    sources.push_back({"auth", restore});
  }
  files_.start(std::move(sources));
}

void ServerReloads::watch_master_keys(MasterKeyKeeper::Parts parts) {
  if (!parts.keys) return;
  keeper_.emplace(std::move(parts));
  const auto reload = [this](bool requested, const std::stop_token& stop) {
    Reloader::Outcome outcome = keeper_->reload(requested, stop);
    if (outcome) keeper_->reseal_if_alone(stop);
    return outcome;
  };
  keys_.start({Reloader::Source{"master-key", reload}});
}

void ServerReloads::stop() {
  files_.stop();
  keys_.stop();
}

void ServerReloads::request_reload() {
  spdlog::info("reloading certificates, tokens and master keys; other settings need a restart signal=SIGHUP");
  files_.request_reload();
  keys_.request_reload();
}

void ServerReloads::add_problems(const std::string& node, monitoring::Problems& problems) const {
  certificates_.add_problems(node, problems);
  for (const Reloader* reloader : {&files_, &keys_}) {
    for (const auto& [setting, error] : reloader->errors()) {
      problems.push_back(make_problem(monitoring::ProblemKind::kReloadFailing, fmt::format("{} of {}", setting, node),
                                      fmt::format("{} cannot reload {}: {}", node, setting, error)));
    }
  }
}

void ServerReloads::run_key_task(KeyTask task, const net::AdminDone& done) {
  const bool posted = keys_.post([task = std::move(task), done](const std::stop_token& stop) {
    auto json = task(stop);
    done(json ? net::AdminReply{200, std::move(*json)} : key_task_failure(json.error()));
  });
  if (!posted) done(key_task_failure("the node has no master key, or is starting, stopping or busy"));
}

net::AdminRoutes ServerReloads::routes() {
  const auto status = [this](net::Exchange exchange) {
    const auto held = std::make_shared<net::Exchange>(std::move(exchange));
    run_key_task([this](const std::stop_token& stop) { return keeper_->status_json(stop); },
                 [held](net::AdminReply reply) { held->respond(net::admin_json(reply.status, std::move(reply.body))); });
  };
  const auto reseal = [this](const std::string& body, const net::AdminDone& done) {
    api::json::Parser parser;
    const auto root = parser.parse(body);
    const auto key = root && root->is_object() ? api::json::text_field(*root, "name") : std::nullopt;
    if (!key) return done({400, R"({"message":"The field name must have the id of the current master key"})"});
    const bool revoke = api::json::truth_field(*root, "revoke_temporary_keys").value_or(false);
    const auto task = [this, id = *key, revoke](const std::stop_token& stop) -> model::Result<std::string, std::string> {
      if (const auto resealed = keeper_->reseal(id, revoke, stop); !resealed) return model::Failure(resealed.error());
      return std::string("{}");
    };
    run_key_task(task, done);
  };
  return {{net::Method::kGet, "/master-keys", net::AdminCaller::kObserver, status},
          net::command_route("/master-keys/reseal", reseal)};
}

}  // namespace stator::server
