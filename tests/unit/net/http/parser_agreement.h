// Compares RequestParser's two ways to read a head: read_plain_head() and Beast. Shared by a seeded test and a fuzz target.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "net/http/http_parser.h"

namespace stator::net {

// Returns all that a connection learns from parsing `bytes`, as text. Only the first bytes that a parser gets can be a plain
// head, so feeding it a single byte first leaves the head to Beast.
inline std::string parser_transcript(std::string_view bytes, const HttpLimits& limits, bool only_beast) {
  using Status = RequestParser::Status;
  RequestParser parser(limits);
  HttpRequest request;
  parser.begin(request);
  std::string_view first = bytes.substr(0, 1);
  if (only_beast && first == "P") parser.feed(first);
  std::string text;
  const auto note = [&text](auto... numbers) { ((text += std::to_string(static_cast<size_t>(numbers)) + " "), ...); };
  Status status = parser.feed(bytes);
  if (status == Status::kHead) {
    note(bytes.size(), parser.content_length().has_value(), parser.content_length().value_or(0), parser.expects_continue());
    status = parser.feed(bytes);
  }
  note(status, parser.refusal(), bytes.size(), request.method, request.keep_alive, request.head_bytes());
  text.append(request.target());
  for (size_t i = 0; i < request.header_count(); ++i)
    text.append("\n").append(request.header_at(i).first).append(":").append(request.header_at(i).second);
  return text + "\n\n" + request.body;
}

}  // namespace stator::net
