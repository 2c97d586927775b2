// Asks a node's admin port: blocking, with a deadline. For tools on the same machine, not for servers.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <string>

#include "model/result.h"
#include "server/remote/local_http.h"

namespace stator::server {

inline constexpr size_t kAdminAnswerBytesMax = 64 * 1024 * 1024;

struct AdminRequest {
  std::string path;
  std::string token = {};  // empty: none is sent
  std::string body = {};   // of a command, as JSON; empty: the request is a GET

  net::HttpClient::Headers headers() const;
};

struct AdminAnswer {
  int status = 0;
  std::string body;
};

// The error says what failed: refused, no answer in time, no HTTP.
model::Result<AdminAnswer, std::string> admin_call(const LocalAddress& address, const AdminRequest& request,
                                                   std::chrono::milliseconds timeout,
                                                   std::shared_ptr<const net::ConnectionCheck> check = nullptr);

// For an address that the user did not name, where another server may listen. Sends the request by `send`, and its token only if
// the server has proved that it has the same one (net/admin/admin_token.h).
using AdminSender = std::function<model::Result<AdminAnswer, std::string>(const AdminRequest&)>;
model::Result<AdminAnswer, std::string> send_guarding_token(const AdminSender& send, AdminRequest request);

}  // namespace stator::server
