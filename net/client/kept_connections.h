// POST requests for callers that have no HttpClient of their own. The process keeps HTTPS connections from call to call.
// Blocking; any thread.
#pragma once

#include <chrono>
#include <cstddef>
#include <stop_token>
#include <string>
#include <string_view>

#include "net/client/http_client.h"

namespace stator::net {

// Calls share a connection only if all of this is equal, including the endpoint's path.
struct PostDestination {
  HttpEndpoint endpoint;  // without a check
  std::string ca_file;    // empty: the system's authorities
  size_t reply_bytes_max = 0;
};

struct PostTimeout {
  std::chrono::milliseconds duration;
  bool restarts_with_progress = false;
};

// As HttpClient::post(), but fails soon after `abort` is requested. The server may close a kept connection just as the request
// arrives, or misread the request. It is then sent again on a new one. REQUIRES: the server tolerates duplicates.
model::Result<HttpReply, std::string> post_on_kept_connection(const PostDestination& destination,
                                                              const HttpClient::Headers& headers, std::string_view body,
                                                              PostTimeout timeout, const std::stop_token& abort);

}  // namespace stator::net
