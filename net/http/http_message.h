// HttpRequest and HttpResponse: one request as it was read, one answer as it will be written. Plain values
// that own their bytes; nothing here knows a socket. A request's buffers are used again for the next one.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace stator::net {

enum class Method : uint8_t { kGet, kHead, kPost, kOptions, kOther };

class HttpRequest {
 public:
  Method method = Method::kOther;
  bool keep_alive = false;  // the client would go on using the connection
  std::string body;         // chunks joined; still encoded as Content-Encoding says

  // The request target as sent: "/", "/metrics?x=1". Views are valid until the request changes or goes.
  std::string_view target() const { return std::string_view(text_).substr(0, target_bytes_); }
  // The first header of that name, in any case; nullopt where there is none.
  [[gnu::always_inline]] std::optional<std::string_view> header(std::string_view name) const {
    if ((name_bits_ & name_bit(name)) == 0) return std::nullopt;
    return find_header(name);
  }
  // Name and value of the header at `index`, which is below header_count().
  std::pair<std::string_view, std::string_view> header_at(size_t index) const {
    const Field& field = fields_[index];
    const std::string_view text = std::string_view(text_).substr(field.name_at);
    return {text.substr(0, field.name_bytes), text.substr(field.name_bytes, field.value_bytes)};
  }
  size_t header_count() const { return fields_.size(); }
  size_t head_bytes() const { return text_.size(); }

  // What the parser calls, in this order.
  void set_target(std::string_view target);
  void add_header(std::string_view name, std::string_view value);
  // Empty, with the memory of a usual request kept.
  void clear();

 private:
  struct Field {
    uint32_t name_at;  // the value follows the name
    uint32_t name_bytes;
    uint32_t value_bytes;
    uint32_t name_bit;
  };
  // A hash that ignores case, and that the compiler computes for a literal. It spares nearly all comparisons with other names.
  static constexpr uint32_t name_bit(std::string_view name) {
    return name.empty() ? 1 : uint32_t{1} << ((5 * name.size() + static_cast<uint8_t>(name.back())) % 32);
  }
  std::optional<std::string_view> find_header(std::string_view name) const;

  std::string text_;  // the target, then names and values
  uint32_t target_bytes_ = 0;
  uint32_t name_bits_ = 0;  // of all fields
  std::vector<Field> fields_;
};

struct HttpResponse {
  uint16_t status = 200;
  std::string_view content_type;  // static text; empty: no such header
  std::string headers;            // more header lines, each ended by CR LF; add_header() makes them
  std::string body;
  bool close = false;  // ends the connection after this answer

  // Control bytes in the value are dropped, so that an echoed value cannot make a header of its own.
  void add_header(std::string_view name, std::string_view value);
};

// Appends status line and headers up to the empty line. `date`: IMF-fixdate text. The body's length is said,
// whether or not a body follows (HEAD).
void append_head(std::string& out, const HttpResponse& response, std::string_view date, bool keep_alive);

// The same of an answer that goes on until its connection ends: nobody knows its length.
void append_endless_head(std::string& out, const HttpResponse& response, std::string_view date);

// "Sat, 21 Nov 2026 10:48:14 GMT"
std::string http_date(int64_t seconds_since_1970);

// Whether a comma-separated list such as Accept-Encoding allows `token`: named (or covered by "*") with a q
// above 0.
bool accepts_token(std::string_view list, std::string_view token);

}  // namespace stator::net
