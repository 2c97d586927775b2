// HttpClient: calls one server, over TLS where its URL says so: one connection, kept from call to call, blocking, with a deadline
// a call. It uses no proxy, follows no redirect and sends a POST at most once. One thread at a time.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "model/result.h"

namespace stator::net {

struct HttpReply;

// Tells the intended server from another process that has taken its port. Each new connection begins with a GET of `path`, and
// carries requests only if the reply is accepted. Otherwise the call fails with HttpFault::kUnreachable and `refusal`.
struct ConnectionCheck {
  std::string path;
  std::function<bool(const HttpReply&)> accepts;  // called on the thread of each client
  std::string refusal;
};

struct HttpEndpoint {
  bool tls = false;
  std::string host;  // without brackets
  uint16_t port = 0;
  std::string path = "/";
  std::shared_ptr<const ConnectionCheck> check = nullptr;

  // As the header Host has it: the port only where it is not the scheme's own.
  std::string host_header() const;
};
// "http://localhost:8000", "https://[::1]/path". The error says what is wrong with it.
model::Result<HttpEndpoint, std::string> parse_endpoint(std::string_view url);

struct HttpReply {
  int status = 0;
  std::string body;
  std::string etag = {};  // the header ETag: which version of a resource this is
  std::vector<std::pair<std::string, std::string>> headers = {};

  // The first header of that name, in any case.
  std::optional<std::string_view> header(std::string_view name) const;
};

// How the certificate of an https:// server is checked.
struct ServerTrust {
  std::string ca_file = {};  // authorities to trust instead of the system's; empty: those
  // If set, the server must have the key of this certificate, and neither its name nor its authority is checked.
  std::string certificate = {};
};

// Why a call has no reply.
enum class HttpFault : uint8_t {
  kNone,
  kUnreachable,  // nothing was sent
  kUntrusted,    // nothing was sent: no trusted authority vouches for the server
  kNoReply,      // the server may have done what was asked for
};

class HttpTransfer;

class HttpClient {
 public:
  using Headers = std::vector<std::pair<std::string, std::string>>;
  // `ca_file`: certificates to trust instead of the system's; empty: those.
  HttpClient(HttpEndpoint endpoint, std::string ca_file, size_t reply_bytes_max);
  HttpClient(ServerTrust trust, HttpEndpoint endpoint, size_t reply_bytes_max);
  ~HttpClient();

  const HttpEndpoint& endpoint() const;
  // The error says why there is no reply; the server may have done what was asked for. `headers` beside Host and Content-Length.
  model::Result<HttpReply, std::string> post(const Headers& headers, std::string_view body, std::chrono::milliseconds timeout);
  model::Result<HttpReply, std::string> get(const Headers& headers, std::chrono::milliseconds timeout);
  // For `target`, not the endpoint's path. Large bodies take their time: fails once nothing has moved for `silence_max`.
  model::Result<HttpReply, std::string> send(const std::string& method, const std::string& target, const Headers& headers,
                                             std::string_view body, std::chrono::milliseconds silence_max);
  HttpFault last_fault() const;
  // The call under way fails, and so do all that come. Any thread.
  void cancel();

 private:
  std::unique_ptr<HttpTransfer> transfer_;
};

}  // namespace stator::net
