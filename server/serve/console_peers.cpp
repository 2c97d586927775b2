// One connection a question.
#include "server/serve/console_peers.h"

#include "net/admin/admin_token.h"
#include "net/client/http_client.h"
#include "server/remote/admin_client.h"
#include "server/settings/aws_settings.h"

namespace stator::server {

namespace {

model::Result<AdminAnswer, std::string> call_console_peer(const net::HttpEndpoint& peer, const AdminRequest& request,
                                                          const std::string& own_certificate) {
  constexpr std::chrono::milliseconds kTimeout{1'500};
  auto answer = admin_call({peer.host, peer.port, peer.tls ? own_certificate : ""}, request, kTimeout);
  if (answer || !peer.tls) return answer;
  net::HttpClient client(peer, environment_variable("AWS_CA_BUNDLE").value_or(""), kAdminAnswerBytesMax);
  auto reply = client.send("GET", request.path, request.headers(), {}, kTimeout);
  if (!reply) return model::Failure(reply.error());
  return AdminAnswer{reply->status, std::move(reply->body)};
}

// Blocks for a few seconds at most. Over HTTPS the other node must show `own_certificate`, which the nodes of a cluster often
// share, or one that an authority of AWS_CA_BUNDLE or of the system has signed.
model::Result<net::AdminReply, std::string> ask_console_peer(const net::PeerQuestion& question,
                                                             const std::string& own_certificate) {
  const auto endpoint = net::parse_endpoint(question.address);
  if (!endpoint) return model::Failure(endpoint.error());
  const auto send = [&](const AdminRequest& request) { return call_console_peer(*endpoint, request, own_certificate); };
  auto answer = send_guarding_token(send, {question.target, question.token});
  if (!answer) return model::Failure(answer.error());
  // The page would take a 401 for a refusal of its token by this node.
  if (answer->status == 401)
    return model::Failure(question.address + " has another admin token, is another server, or is not upgraded yet");
  return net::AdminReply{static_cast<uint16_t>(answer->status), std::move(answer->body)};
}

}  // namespace

net::Console::Sources console_sources(const SecurityConfig& security, monitoring::Metrics& metrics, const ServerRegions& regions,
                                      std::shared_ptr<const net::AdminToken> token,
                                      std::function<std::optional<std::string>()> cluster) {
  return {
      .metrics = [&metrics] { return metrics.collect(); },
      .cluster = std::move(cluster),
      .ask_peer = [own = security.tls_cert](const net::PeerQuestion& question) { return ask_console_peer(question, own); },
      .token = [token = std::move(token)] { return token ? token->text() : std::string(); },
      .region_admins = [&regions] { return regions.region_admins(); },
  };
}

}  // namespace stator::server
