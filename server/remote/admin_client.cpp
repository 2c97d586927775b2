// One connection an answer.
#include "server/remote/admin_client.h"

#include <utility>

#include "model/digest.h"
#include "net/admin/admin_token.h"
#include "os/random.h"

namespace stator::server {

net::HttpClient::Headers AdminRequest::headers() const {
  net::HttpClient::Headers headers;
  if (!token.empty()) headers.emplace_back("authorization", "Bearer " + token);
  if (!body.empty()) headers.insert(headers.end(), {{"content-type", "application/json"}, {"x-stator-command", "1"}});
  return headers;
}

model::Result<AdminAnswer, std::string> admin_call(const LocalAddress& address, const AdminRequest& request,
                                                   std::chrono::milliseconds timeout,
                                                   std::shared_ptr<const net::ConnectionCheck> check) {
  net::HttpEndpoint endpoint = address.endpoint();
  endpoint.path = request.path;
  endpoint.check = std::move(check);
  net::HttpClient client(address.trust(), std::move(endpoint), kAdminAnswerBytesMax);
  const net::HttpClient::Headers headers = request.headers();
  auto reply = request.body.empty() ? client.get(headers, timeout) : client.post(headers, request.body, timeout);
  if (!reply) return model::Failure(std::move(reply).error());
  return AdminAnswer{reply->status, std::move(reply->body)};
}

model::Result<AdminAnswer, std::string> send_guarding_token(const AdminSender& send, AdminRequest request) {
  if (request.token.empty()) return send(request);
  const std::string nonce = model::hex_of(os::random_bytes(16));
  const std::string proof = net::token_proof(request.token, net::Prover::kClient, nonce);
  auto answer = send({std::string(net::kTokenProofPath) + "?nonce=" + nonce + "&proof=" + proof});
  if (!answer) return answer;
  if (answer->body != net::token_proof(request.token, net::Prover::kServer, nonce)) request.token.clear();
  return send(request);
}

}  // namespace stator::server
