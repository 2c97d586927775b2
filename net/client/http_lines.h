// HttpLines: an answer that goes on, read line by line, as Server-Sent Events are. Blocking; for tools. One thread at a time.
#pragma once

#include <chrono>
#include <memory>
#include <optional>
#include <string>

#include "net/client/http_client.h"

namespace stator::net {

class HttpLines {
 public:
  HttpLines(HttpEndpoint endpoint, ServerTrust trust);
  ~HttpLines();

  // Asks for `target`, once, and reads the head of the answer. Returns its status, or why there is none.
  model::Result<int, std::string> get(const std::string& target, const HttpClient::Headers& headers,
                                      std::chrono::milliseconds connect_timeout, std::chrono::milliseconds silence_max);
  // The body's next line without its end. Nothing: the answer is over, or silent for so long, or the line has over 32 MiB.
  std::optional<std::string> line(std::chrono::milliseconds silence_max);
  // The rest of the body, up to about 32 MiB.
  std::string rest(std::chrono::milliseconds silence_max);
  HttpFault fault() const;

 private:
  const std::unique_ptr<HttpTransfer> transfer_;
  size_t searched_ = 0;  // bytes at the start of the unread body that have no line break
};

}  // namespace stator::net
