// Reads the kind of HTTP head that SDKs send, in a third of the instructions that Beast's parser takes for it.
//
// It never refuses a request. RequestParser gives every other head to Beast, which therefore still defines what is legal.
// tests/unit/net/http/parser_agreement.h checks that the two read a plain head alike.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "net/http/http_message.h"
#include "net/http/http_server.h"

namespace stator::net {

struct PlainHead {
  size_t head_bytes = 0;  // including the empty line
  uint64_t content_length = 0;
};

// Reads the head with which `bytes` begin into `request`, which must be empty. Returns nothing, and leaves `request` empty,
// unless the head is complete, within `limits`, and plain:
//  - It begins with "POST / HTTP/1.1", and has exactly one Host and one Content-Length.
//  - Names consist of letters, digits and hyphens. Values are printable ASCII on one line.
//  - No other header affects how the body is sent or whether the connection stays open.
std::optional<PlainHead> read_plain_head(std::string_view bytes, const HttpLimits& limits, HttpRequest& request);

}  // namespace stator::net
