// JSON: the parser's wrapping of simdjson and the writer that every answer goes through (the hot path of
// reads). The last step of a request on the HTTP thread, and its second, after HTTP. Pure apart from a
// parser's own buffers.
#include "api/json.h"

#include <openssl/evp.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <cstring>
#include <optional>
#include <span>

#include "api/json_text.h"
#include "model/limits.h"
#include "model/text.h"

namespace stator::api::json {
namespace {

// A parser whose buffers outgrew this gives them back before the next body: one 16 MB batch must not pin 60
// MB a thread.
constexpr size_t kParserKeepBytes = 1024 * 1024;

constexpr std::string_view kBase64 = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

// The blocks have a fixed size and the test has no branch or table, so that compilers use vector instructions.
bool are_base64_digits(std::string_view text) {
  constexpr size_t kBlock = 64;
  const auto is_digit = [](char c) {
    const auto is_within = [](int byte, char first, uint8_t count) { return static_cast<uint8_t>(byte - first) < count; };
    return static_cast<uint8_t>(is_within(c | 0x20, 'a', 26) | is_within(c, '/', 11) | (c == '+'));
  };
  uint8_t all = 1;
  for (; text.size() >= kBlock; text.remove_prefix(kBlock)) {
    for (size_t i = 0; i < kBlock; ++i) all &= is_digit(text[i]);
  }
  return all != 0 && std::ranges::all_of(text, is_digit);
}

size_t base64_padding(std::string_view text) { return text.ends_with("==") ? 2 : text.ends_with('=') ? 1 : 0; }

// In any case. Measured: "yes" is taken and "dog" is not (scylladb issue 9432); the others are in dynalite's notes.
struct BooleanWord {
  std::string_view text;
  bool truth;
};
constexpr BooleanWord kBooleanWords[] = {{"true", true}, {"false", false}, {"yes", true},
                                         {"no", false},  {"1", true},      {"0", false}};

// What \uXXXX says, whose backslash is at `at`; none: there is no such escape.
std::optional<uint16_t> escaped_unit(std::string_view text, size_t at) {
  if (text.size() < at + 6 || text[at] != '\\' || text[at + 1] != 'u') return std::nullopt;
  return model::to_number<uint16_t>(text.substr(at + 2, 4), 16);
}

// JavaScript writes a text that was cut within an emoji with half of a surrogate pair, which Java's parsers take (seen with
// DynamoDB Local). There is no UTF-8 of it: U+FFFD takes its place. Whether there was any.
bool replace_lone_surrogates(std::span<char> json) {
  const std::string_view text(json.data(), json.size());
  bool any = false;
  for (size_t at = text.find('\\'); at != text.npos; at = text.find('\\', at)) {
    const auto unit = escaped_unit(text, at);
    if (!unit) {
      at += 2;  // another escape: what follows its backslash begins none
      continue;
    }
    const auto next = escaped_unit(text, at + 6);
    const bool first = *unit >= 0xD800 && *unit < 0xDC00;
    if (first && next && *next >= 0xDC00 && *next < 0xE000) {
      at += 12;
      continue;
    }
    if (*unit >= 0xD800 && *unit < 0xE000) {
      std::memcpy(json.data() + at + 2, "fffd", 4);
      any = true;
    }
    at += 6;
  }
  return any;
}

// simdjson's default-constructed object and array cannot be iterated, so the empty ones come from a document. It is never
// freed: other threads may still read it while the process exits.
Value empty_containers() {
  static auto* const kParser = new simdjson::dom::parser();
  static const Value kRoot = kParser->parse(std::string("[{},[]]")).value_unsafe();
  return kRoot;
}

}  // namespace

// A value of another type reads as empty: JSON from a client, a file or a peer must not end the process where a caller
// has missed a check. Callers refuse wrong types first, with validate() or the functions of json_fields.h.

simdjson::dom::object object_of(const Value& value) {
  simdjson::dom::object object;
  if (value.get_object().get(object) == simdjson::SUCCESS) [[likely]]
    return object;
  return empty_containers().at(0).get_object().value_unsafe();
}

simdjson::dom::array array_of(const Value& value) {
  simdjson::dom::array array;
  if (value.get_array().get(array) == simdjson::SUCCESS) [[likely]]
    return array;
  return empty_containers().at(1).get_array().value_unsafe();
}

std::string_view text_of(const Value& value) {
  std::string_view text;
  return value.get_string().get(text) == simdjson::SUCCESS ? text : std::string_view("");
}

bool truth_of(const Value& value) { return as_boolean(value).value_or(false); }

std::optional<bool> as_boolean(const Value& value) {
  bool truth = false;
  if (value.get_bool().get(truth) == simdjson::SUCCESS) return truth;
  std::string_view text;
  if (value.get_string().get(text) != simdjson::SUCCESS) return std::nullopt;
  for (const BooleanWord& word : kBooleanWords) {
    if (model::equals_ignoring_case(text, word.text)) return word.truth;
  }
  return std::nullopt;
}

// Flattened: a request asks for a dozen members that it lacks, and calls into simdjson's iterator would be most of the cost.
[[gnu::flatten]] std::optional<Value> member(const Value& object, std::string_view name) {
  simdjson::dom::object members;
  if (object.get_object().get(members) != simdjson::SUCCESS) return std::nullopt;
  for (auto at = members.begin(), end = members.end(); at != end; ++at) {
    if (at.key_equals(name) && !at.value().is_null()) return at.value();
  }
  return std::nullopt;
}

Result<Value> Parser::parse(std::string_view text) {
  if (padded_.capacity() > kParserKeepBytes) {
    parser_ = simdjson::dom::parser();
    std::string().swap(padded_);  // an assignment would keep the memory
  }
  if (parser_.capacity() == 0) {
    // The first allocation fixes the depth; later ones keep it.
    if (parser_.allocate(simdjson::dom::MINIMAL_DOCUMENT_CAPACITY, model::kJsonDepthMax) != simdjson::SUCCESS)
      return internal_error("out of memory for a JSON parser");
  }
  padded_.resize(text.size() + simdjson::SIMDJSON_PADDING);
  std::memcpy(padded_.data(), text.data(), text.size());
  Value root;
  auto error = parser_.parse(padded_.data(), text.size(), false).get(root);
  if (error == simdjson::STRING_ERROR && replace_lone_surrogates({padded_.data(), text.size()}))
    error = parser_.parse(padded_.data(), text.size(), false).get(root);
  if (error == simdjson::DEPTH_ERROR)
    return validation_error("Nesting Levels have exceeded supported limits");
  if (error == simdjson::MEMALLOC) return internal_error("out of memory for a JSON document");
  if (error != simdjson::SUCCESS || !root.is_object()) return serialization_error("");
  return root;
}

void Writer::separate() {
  if (comma_) out_.push_back(',');
  comma_ = true;
}

void Writer::scalar(std::string_view text) {
  separate();
  out_.append(text);
}

Writer& Writer::begin_object() {
  separate();
  out_.push_back('{');
  comma_ = false;
  return *this;
}

Writer& Writer::end_object() {
  out_.push_back('}');
  comma_ = true;
  return *this;
}

Writer& Writer::begin_array() {
  separate();
  out_.push_back('[');
  comma_ = false;
  return *this;
}

Writer& Writer::end_array() {
  out_.push_back(']');
  comma_ = true;
  return *this;
}

Writer& Writer::key(std::string_view name) {
  separate();
  append_quoted(out_, name);
  out_.push_back(':');
  comma_ = false;
  return *this;
}

Writer& Writer::string(std::string_view text) {
  separate();
  append_quoted(out_, text);
  return *this;
}

Writer& Writer::integer(int64_t value) {
  std::array<char, 24> buffer;
  const auto end = std::to_chars(buffer.data(), buffer.data() + buffer.size(), value);
  scalar({buffer.data(), static_cast<size_t>(end.ptr - buffer.data())});
  return *this;
}

Writer& Writer::number(double value) {
  if (!std::isfinite(value)) return null();  // JSON has no infinity
  // The shortest decimal that reads back as the same double; fixed, so at most 309 digits.
  std::array<char, 400> buffer;
  const auto end =
      std::to_chars(buffer.data(), buffer.data() + buffer.size(), value, std::chars_format::fixed);
  const std::string_view text(buffer.data(), static_cast<size_t>(end.ptr - buffer.data()));
  scalar(text);
  if (text.find('.') == std::string_view::npos) out_.append(".0");
  return *this;
}

Writer& Writer::boolean(bool value) {
  scalar(value ? "true" : "false");
  return *this;
}

Writer& Writer::null() {
  scalar("null");
  return *this;
}

Writer& Writer::raw(std::string_view json) {
  scalar(json);
  return *this;
}

Writer& Writer::value(const model::AttributeValue& value) {
  separate();
  append_value(out_, value);
  return *this;
}

Writer& Writer::item(const model::Item& item) {
  separate();
  append_item(out_, item);
  return *this;
}

Writer& Writer::item(const model::PackedItem& item) {
  separate();
  append_item(out_, item.payload());
  return *this;
}

void append_base64(std::string& out, std::string_view bytes) {
  const size_t start = out.size();
  out.resize(start + (bytes.size() + 2) / 3 * 4);  // OpenSSL's final NUL lands on the string's own
  EVP_EncodeBlock(reinterpret_cast<uint8_t*>(out.data() + start), reinterpret_cast<const uint8_t*>(bytes.data()),
                  static_cast<int>(bytes.size()));
}

std::string base64(std::string_view bytes) {
  std::string out;
  append_base64(out, bytes);
  return out;
}

// OpenSSL cannot be asked: it accepts blanks at the ends, "=" anywhere, and several texts for the same bytes.
bool is_base64(std::string_view text) {
  if (text.size() % 4 != 0) return false;
  if (text.empty()) return true;
  const size_t padding = base64_padding(text);
  const std::string_view digits = text.substr(0, text.size() - padding);
  if (!are_base64_digits(digits)) return false;
  // Bits that the padding cuts off must be zero, so that a byte string has one text.
  const size_t cut_off = (size_t{1} << (2 * padding)) - 1;
  return (kBase64.find(digits.back()) & cut_off) == 0;
}

std::string unbase64(std::string_view text) {
  if (text.size() % 4 != 0) return {};
  std::string bytes(text.size() / 4 * 3, '\0');
  const auto* digits = reinterpret_cast<const uint8_t*>(text.data());
  if (text.empty() || EVP_DecodeBlock(reinterpret_cast<uint8_t*>(bytes.data()), digits, static_cast<int>(text.size())) < 0)
    return {};
  bytes.resize(bytes.size() - base64_padding(text));
  return bytes;
}

}  // namespace stator::api::json
