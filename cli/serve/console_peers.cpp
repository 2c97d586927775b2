// One connection a question.
#include "cli/serve/console_peers.h"

#include "cli/remote/admin_client.h"
#include "cli/settings/aws_settings.h"
#include "net/client/http_client.h"

namespace stator::cli {

model::Result<net::AdminReply, std::string> ask_console_peer(const net::PeerQuestion& question,
                                                             const std::string& own_certificate) {
  constexpr std::chrono::milliseconds kTimeout{1'500};
  const auto endpoint = net::parse_endpoint(question.address);
  if (!endpoint) return model::Failure(endpoint.error());
  const AdminRequest request{question.target, question.token};
  auto answer = admin_call({endpoint->host, endpoint->port, endpoint->tls ? own_certificate : ""}, request, kTimeout);
  if (answer) return net::AdminReply{static_cast<uint16_t>(answer->status), std::move(answer->body)};
  if (!endpoint->tls) return model::Failure(answer.error());
  net::HttpClient client(*endpoint, environment_variable("AWS_CA_BUNDLE").value_or(""), kAdminAnswerBytesMax);
  auto reply = client.send("GET", question.target, request.headers(), {}, kTimeout);
  if (!reply) return model::Failure(reply.error());
  return net::AdminReply{static_cast<uint16_t>(reply->status), std::move(reply->body)};
}

}  // namespace stator::cli
