// Reads a plain head line by line, and gives up at the first thing that is not plain.
#include "net/http/plain_head.h"

#include <algorithm>
#include <array>
#include <cstring>

#include "model/text.h"

namespace stator::net {
namespace {

constexpr std::string_view kPlainRequestLine = "POST / HTTP/1.1\r\n";
constexpr std::string_view kPlainLineEnd = "\r\n";

constexpr std::array<bool, 256> kIsPlainNameByte = [] {
  std::array<bool, 256> table{};
  for (const char c : std::string_view("abcdefghijklmnopqrstuvwxyz0123456789-"))
    table[static_cast<uint8_t>(c)] = table[static_cast<uint8_t>(model::to_upper(c))] = true;
  return table;
}();

// Returns how many bytes at the start of `text` are printable ASCII.
size_t count_printable(std::string_view text) {
  constexpr uint64_t kOnes = 0x0101010101010101ULL;
  size_t count = 0;
  for (uint64_t word = 0; count + sizeof word <= text.size(); count += sizeof word) {
    std::memcpy(&word, text.data() + count, sizeof word);
    // The difference sets the highest bit of a byte that is below 0x20 or is 0xFF, and the sum that of one from 0x7F to 0xFE.
    if ((((word - kOnes * ' ') | (word + kOnes)) & (kOnes * 0x80)) != 0) break;
  }
  while (count < text.size() && text[count] >= ' ' && text[count] <= '~') ++count;
  return count;
}

struct PlainField {
  std::string_view name;
  std::string_view value;
};

// Removes one header line from the start of `text`. The continuation of a folded line has no name, so it is not plain.
std::optional<PlainField> take_plain_field(std::string_view& text) {
  const auto colon = std::find_if_not(text.begin(), text.end(), [](char c) { return kIsPlainNameByte[static_cast<uint8_t>(c)]; });
  if (colon == text.begin() || colon == text.end() || *colon != ':') return std::nullopt;
  const std::string_view name(text.begin(), colon);
  text.remove_prefix(name.size() + 1);
  const std::string_view value = text.substr(0, count_printable(text));
  text.remove_prefix(value.size());
  if (!text.starts_with(kPlainLineEnd)) return std::nullopt;
  text.remove_prefix(kPlainLineEnd.size());
  return PlainField{name, model::trimmed(value, " ")};
}

// Removes the header lines and the empty line from the start of `text`, and returns the Content-Length.
std::optional<uint64_t> take_plain_fields(std::string_view& text, size_t count_max, HttpRequest& request) {
  std::optional<uint64_t> length;
  size_t hosts = 0;
  size_t lengths = 0;
  for (size_t count = 0; !text.starts_with(kPlainLineEnd); ++count) {
    const std::optional<PlainField> field = take_plain_field(text);
    if (!field || count == count_max) return std::nullopt;
    const auto is = [&field](std::string_view name) { return model::equals_ignoring_case(field->name, name); };
    if (is("transfer-encoding") || is("expect") || is("proxy-connection")) return std::nullopt;
    if (is("connection") && !model::equals_ignoring_case(field->value, "keep-alive")) return std::nullopt;
    if (is("host")) ++hosts;
    if (is("content-length")) {
      ++lengths;
      length = model::to_number<uint64_t>(field->value);
    }
    request.add_header(field->name, field->value);
  }
  text.remove_prefix(kPlainLineEnd.size());
  return hosts == 1 && lengths == 1 ? length : std::nullopt;
}

}  // namespace

[[gnu::flatten]] std::optional<PlainHead> read_plain_head(std::string_view bytes, const HttpLimits& limits,
                                                          HttpRequest& request) {
  bytes = bytes.substr(0, limits.head_bytes_max);
  if (!bytes.starts_with(kPlainRequestLine)) return std::nullopt;
  std::string_view rest = bytes.substr(kPlainRequestLine.size());
  request.method = Method::kPost;
  request.keep_alive = true;
  request.set_target("/");
  const std::optional<uint64_t> length = take_plain_fields(rest, limits.header_count_max, request);
  if (length && *length <= limits.body_bytes_max) return PlainHead{bytes.size() - rest.size(), *length};
  request.clear();
  return std::nullopt;
}

}  // namespace stator::net
