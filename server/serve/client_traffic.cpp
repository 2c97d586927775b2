// Addresses and the drain delay.
#include "server/serve/client_traffic.h"

#include <spdlog/spdlog.h>
#include <unistd.h>

#include <chrono>
#include <thread>

#include "net/link/link_identity.h"
#include "server/serve/open_server.h"

namespace stator::server {
namespace {

constexpr unsigned kDrainDelayDefault = 5;  // two failed health checks, at the usual interval of 2 s
constexpr std::chrono::milliseconds kBusyClientsTimeout{250};

}  // namespace

std::string advertised_url(const ServeConfig& config, uint16_t port) {
  std::string host = config.advertise_host;
  const std::string& reached_at = config.cluster ? config.cluster->listen_host : config.region.listen_host;
  if (host.empty()) host = config.host == "0.0.0.0" || config.host == "::" ? reached_at : config.host;
  return (config.security.tls_cert.empty() ? "http://" : "https://") + net::to_string(net::LinkAddress{host, port});
}

unsigned drain_delay_seconds(const ServeConfig& config) {
  return config.drain_delay_s.value_or(config.cluster && !serves_only_loopback(config) ? kDrainDelayDefault : 0);
}

ClientTraffic::ClientTraffic(const ServeConfig& config, net::HttpServer& server, std::function<bool()> ready)
    : server_(server),
      in_cluster_(config.cluster.has_value()),
      drain_delay_s_(drain_delay_seconds(config)),
      receiver_(net::HandoffReceiver::start({getpid(), config.host, !config.security.tls_cert.empty()},
                                            {std::move(ready), [&server](int descriptor) { server.adopt(descriptor); }})) {
  if (!receiver_) spdlog::debug("this node takes no connections from a launcher's endpoint");
}

// The launcher's endpoint needs no drain delay, but a client learns only from its next response that it should leave.
void ClientTraffic::wait_for_busy_clients() const {
  const auto deadline = std::chrono::steady_clock::now() + kBusyClientsTimeout;
  while (in_cluster_ && server_.open_connections() != 0 && std::chrono::steady_clock::now() < deadline)
    std::this_thread::sleep_for(std::chrono::milliseconds(5));
}

void ClientTraffic::end(bool drain, const sigset_t& signals) {
  receiver_.reset();
  if (!drain) return;
  if (drain_delay_s_ == 0) return wait_for_busy_clients();
  spdlog::info("draining: /readyz fails, and requests are still answered seconds={}", drain_delay_s_);
  pthread_sigmask(SIG_UNBLOCK, &signals, nullptr);
  std::this_thread::sleep_for(std::chrono::seconds(drain_delay_s_));
}

}  // namespace stator::server
