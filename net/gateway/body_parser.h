// BodyParser: turns a body into a typed request. It charges the exchange for the memory that this takes, and keeps no large
// buffer between requests. Each function runs on the thread of its exchange, and uses that thread's parser.
#pragma once

#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "api/arn_watch.h"
#include "api/json.h"
#include "net/gateway/served_operations.h"
#include "net/http/http_server.h"

namespace stator::net {

// Smaller bodies are not worth an estimate of what parsing them costs.
inline constexpr size_t kCostedBodyBytes = 8 * 1024;

class BodyParser {
 public:
  // `options` outlives this.
  explicit BodyParser(const GatewayOptions& options);

  static api::Result<void> unpack_body(Exchange& exchange);
  // Also removes the fields that no client may send from the body, since other nodes parse it again.
  api::Result<api::RequestPtr> parse_from_client(Exchange& exchange, const ServedOperation& served) {
    return parse_body(exchange, served, true);
  }
  // For a body that parse_from_client() has accepted, and to which the server has added a field.
  api::Result<api::RequestPtr> parse(Exchange& exchange, const ServedOperation& served) {
    return parse_body(exchange, served, false);
  }
  // Returns the error if the body is no JSON. REQUIRES: the body is small, because this charges nothing.
  std::optional<api::Error> find_syntax_error(Exchange& exchange);
  // The region in which a request is authorized and served, on every route.
  std::string_view region_of(const HttpRequest& request) const;
  api::Result<void> check_arns_are_local(const api::ArnWatch& arns) const;

 private:
  static api::Result<void> charge_body(Exchange& exchange, uint64_t& parsing_bytes);
  api::RequestPtr parse_directly(Exchange& exchange, const ServedOperation& served);
  api::Result<api::RequestPtr> parse_body(Exchange& exchange, const ServedOperation& served, bool is_from_client);
  api::Result<api::RequestPtr> parse_charged(Exchange& exchange, const ServedOperation& served, bool is_from_client);

  const GatewayOptions& options_;
  std::vector<std::unique_ptr<api::json::Parser>> parsers_;  // by Exchange::worker()
};

}  // namespace stator::net
