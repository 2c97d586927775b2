// Calls that wait for their answer.
#include "server/remote/link_init_transport.h"

#include <future>

#include "os/random.h"
#include "server/settings/aws_settings.h"
#include "server/settings/master_key_source.h"

namespace stator::server {
namespace {

using Answer = model::Result<net::LinkBody, net::CallError>;

const char* describe(net::CallError::Kind kind) {
  switch (kind) {
    case net::CallError::Kind::kNotConnected:
      return "no connection";
    case net::CallError::Kind::kTimeout:
      return "no answer in time";
    case net::CallError::Kind::kLost:
      return "the connection ended";
    case net::CallError::Kind::kRefused:
      return "refused";
    case net::CallError::Kind::kTooLarge:
    case net::CallError::Kind::kFull:
      break;
  }
  return "the request could not be sent";
}

// The answer that a body holds, by its decoder.
template <typename Reply>
model::Result<Reply, std::string> read(const model::Result<net::LinkBody, std::string>& body,
                                       cluster::InitMessage<Reply> (*decode)(std::string_view)) {
  if (!body) return model::Failure(body.error());
  auto reply = decode(**body);
  if (!reply) return model::Failure(std::string("its answer is malformed"));
  return std::move(*reply);
}

}  // namespace

// Nobody calls a tool that does not listen.
class LinkInitTransport::Handler final : public net::LinkHandler {
 public:
  std::optional<std::string> refuse(const net::LinkIdentity&) override { return std::nullopt; }
  void peer_up(const net::LinkIdentity&) override {}
  void peer_lost(model::NodeId) override {}
  void message(const net::LinkIdentity&, uint16_t, net::LinkBody) override {}
  void request(const net::LinkIdentity&, uint16_t, net::LinkBody, std::chrono::steady_clock::time_point,
               net::Reply reply) override {
    reply(model::Failure(std::string("this is not a node")));
  }
  void drained(model::NodeId, net::LinkClass) override {}
};

LinkInitTransport::LinkInitTransport(std::chrono::milliseconds timeout)
    : timeout_(timeout), handler_(std::make_unique<Handler>()) {}
LinkInitTransport::~LinkInitTransport() {
  if (link_) link_->stop();
}

LinkInitTransport::Started LinkInitTransport::start(std::chrono::milliseconds timeout, std::string_view version,
                                                    const LinkSecrets& secrets) {
  const auto keys = read_master_keys(secrets.master_key, environment_variable);
  Started started = start_link(timeout, version, secrets.certs, keys ? std::make_shared<model::MasterKeys>(*keys) : nullptr);
  if (started && !keys && secrets.master_key.kind != KeySource::Kind::kNone) (*started)->key_error_ = keys.error();
  return started;
}

LinkInitTransport::Started LinkInitTransport::start(std::chrono::milliseconds timeout, std::string_view version,
                                                    const ServeConfig& config, std::shared_ptr<const model::MasterKeys> keys) {
  const bool has_certs = config.security.cluster_tls != net::LinkTlsMode::kOff;
  if (!config.access.auth) keys = nullptr;
  return start_link(timeout, version, has_certs ? config.security.cluster_certs : "", std::move(keys));
}

LinkInitTransport::Started LinkInitTransport::start_link(std::chrono::milliseconds timeout, std::string_view version,
                                                         const std::string& certs, std::shared_ptr<const model::MasterKeys> keys) {
  std::unique_ptr<LinkInitTransport> transport(new LinkInitTransport(timeout));
  net::LinkOptions options;
  options.listen = false;
  if (!certs.empty()) {
    auto tls = net::load_link_tls(net::LinkTlsMode::kOptional, certs);
    if (!tls) return model::Failure(tls.error());
    options.tls = std::move(*tls);
  }
  if (keys) {
    transport->key_error_ = "it does not have the key " + keys->id();
    options.tls.mode = net::LinkTlsMode::kOptional;
    options.tls.keys = std::move(keys);
  }
  net::LinkIdentity identity;  // of no cluster, and node 0
  identity.version = version;
  identity.boot_epoch = os::random<uint64_t>();
  auto link = net::Link::start(options, identity, *transport->handler_);
  if (!link) return model::Failure("the link cannot be used: " + link.error().text);
  transport->link_ = std::move(*link);
  return transport;
}

model::Result<net::LinkBody, std::string> LinkInitTransport::call(const net::LinkAddress& peer, uint16_t kind,
                                                                  std::string body) {
  auto promise = std::make_shared<std::promise<Answer>>();
  std::future<Answer> answer = promise->get_future();
  link_->call_address(peer, kind, std::move(body), timeout_,
                      [promise](Answer result) { promise->set_value(std::move(result)); });
  Answer result = answer.get();  // the link ends each call, at the latest by its timeout
  if (result) return std::move(*result);
  const net::CallError& error = result.error();
  if (error.text == net::kProofRequired) {
    ++refused_for_key_;
    return model::Failure(error.text + (key_error_.empty() ? "" : " (" + key_error_ + ")"));
  }
  return model::Failure(describe(error.kind) + (error.text.empty() ? std::string() : ": " + error.text));
}

model::Result<cluster::IdentifyReply, std::string> LinkInitTransport::identify(const net::LinkAddress& peer) {
  return read(call(peer, cluster::kIdentify, {}), cluster::decode_identify_reply);
}

model::Result<cluster::BootstrapReply, std::string> LinkInitTransport::bootstrap(
    const net::LinkAddress& peer, const cluster::BootstrapRequest& bootstrap) {
  return read(call(peer, cluster::kBootstrap, encode(bootstrap)), cluster::decode_bootstrap_reply);
}

model::Result<cluster::AdministerReply, std::string> LinkInitTransport::administer(
    const net::LinkAddress& peer, const cluster::AdministerRequest& request) {
  return read(call(peer, cluster::kAdminister, encode(request)), cluster::decode_administer_reply);
}

cluster::ClusterId new_cluster_id() { return os::random<cluster::ClusterId>(); }

}  // namespace stator::server
