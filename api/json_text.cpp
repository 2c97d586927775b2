// Writes strings and items as JSON. Decoded items and stored payloads go through the same templates, so their text cannot differ.
#include "api/json_text.h"

#include <array>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <span>

#include "api/json.h"
#include "model/number.h"
#include "model/payload_layout.h"

namespace stator::api::json {
namespace {

using ByteBlock = uint8_t __attribute__((vector_size(16)));  // operators apply to each byte

// Takes a byte or a ByteBlock. Flipping one bit moves the quotation mark next to the control characters, which saves a
// comparison.
template <class Bytes>
auto must_escape(Bytes bytes) {
  return ((bytes ^ 2) <= 0x20) | (bytes == '\\');
}

auto escapes_in_block(const char* text, size_t block = 0) {
  ByteBlock bytes;
  std::memcpy(&bytes, text + block * sizeof bytes, sizeof bytes);
  return must_escape(bytes);
}

bool any_byte_set(auto block) {
  const auto halves = std::bit_cast<std::array<uint64_t, 2>>(block);
  return (halves[0] | halves[1]) != 0;
}

size_t first_byte_set(auto block) {
  static_assert(std::endian::native == std::endian::little);
  return static_cast<size_t>(std::countr_zero(std::bit_cast<unsigned __int128>(block))) / 8;
}

// How many bytes at the front need no escape.
size_t unescaped_length(std::string_view text) {
  constexpr size_t kBlock = sizeof(ByteBlock);
  size_t at = 0;
  if (text.size() >= kBlock) {  // Escapes come close together, as in JSON within a string.
    at = first_byte_set(escapes_in_block(text.data()));
    if (at < kBlock) return at;
  }
  for (; at + 4 * kBlock <= text.size(); at += 4 * kBlock) {
    const char* run = text.data() + at;
    if (any_byte_set(escapes_in_block(run, 0) | escapes_in_block(run, 1) | escapes_in_block(run, 2) | escapes_in_block(run, 3)))
      break;
  }
  for (; at + kBlock <= text.size(); at += kBlock) {
    if (const auto escapes = escapes_in_block(text.data() + at); any_byte_set(escapes)) return at + first_byte_set(escapes);
  }
  // The rest is tested with a block that overlaps the previous one.
  if (at > 0) return text.size() - kBlock + first_byte_set(escapes_in_block(text.data() + text.size() - kBlock));
  while (at < text.size() && must_escape(static_cast<uint8_t>(text[at])) == 0) ++at;
  return at;
}

// Gives a decoded value the accessors of model::payload::Value.
struct DecodedValue {
  model::AttributeType type() const { return value.type(); }
  std::string_view bytes() const { return value.as_s() != nullptr ? *value.as_s() : value.as_b()->bytes; }
  const model::Number& decimal() const { return *value.as_n(); }
  bool boolean() const { return *value.as_bool(); }
  std::span<const model::AttributeMap::Entry> map() const { return {value.as_m()->begin(), value.as_m()->end()}; }
  const model::AttributeList& list() const { return *value.as_l(); }
  std::span<const std::string> strings() const {
    return value.as_ss() != nullptr ? value.as_ss()->values : value.as_bs()->values;
  }
  std::span<const model::Number> decimals() const { return value.as_ns()->values; }

  const model::AttributeValue& value;
};

// An item is mostly pieces of a few bytes. They are gathered in a buffer, because each append to a string is a call. The text is
// complete after flush().
class TextBuilder {
 public:
  explicit TextBuilder(std::string& out) : out_(out) {}

  [[gnu::noinline]] void flush() {
    out_.append(buffer_.data(), used_);
    used_ = 0;
  }

  // Flattened, because in a large unit the compiler stops inlining even the smallest functions.
  [[gnu::flatten, gnu::noinline]] void write(std::string_view text) {
    put("\"");
    while (true) {
      const size_t length = unescaped_length(text);
      put(text.substr(0, length));
      if (length == text.size()) break;
      write_escape(text[length]);
      text.remove_prefix(length + 1);
    }
    put("\"");
  }

  void write(const model::AttributeValue& value) { write_value(DecodedValue{value}); }

  template <class Attributes>
  [[gnu::flatten, gnu::noinline]] void write_map(const Attributes& attributes) {
    put("{");
    write_each(attributes);
    put("}");
  }

 private:
  // Inlined, so that a literal is copied without a call.
  [[gnu::always_inline]] void put(std::string_view piece) {
    if (piece.size() <= buffer_.size() - used_) [[likely]] {
      std::char_traits<char>::copy(buffer_.data() + used_, piece.data(), piece.size());
      used_ += piece.size();
    } else {
      put_unbuffered(piece);
    }
  }

  [[gnu::noinline]] void put_unbuffered(std::string_view piece) {
    flush();
    out_.append(piece);
  }

  [[gnu::noinline]] void write_escape(char c) {
    switch (c) {
      case '"':
        return put("\\\"");
      case '\\':
        return put("\\\\");
      case '\n':
        return put("\\n");
      case '\r':
        return put("\\r");
      case '\t':
        return put("\\t");
      case '\b':
        return put("\\b");
      case '\f':
        return put("\\f");
      default:
        break;
    }
    constexpr std::string_view kHexDigits = "0123456789abcdef";
    put("\\u00");
    put(kHexDigits.substr(static_cast<uint8_t>(c) >> 4U, 1));
    put(kHexDigits.substr(static_cast<uint8_t>(c) & 15U, 1));
  }

  [[gnu::noinline]] void write_binary(std::string_view bytes) {
    put("\"");
    flush();
    append_base64(out_, bytes);
    put("\"");
  }

  [[gnu::noinline]] void write(const model::Number& number) {
    put("\"");
    put(number.to_string());
    put("\"");
  }

  void write(model::payload::Decimal decimal) { write(*decimal.number()); }
  void write(model::payload::Value value) { write_value(value); }
  void write(model::payload::Attribute attribute) { write_member(attribute.name(), attribute.value()); }
  void write(const model::AttributeMap::Entry& entry) { write_member(entry.first, entry.second); }
  void write(const std::string& text) { write(std::string_view(text)); }

  void write_member(std::string_view name, const auto& value) {
    write(name);
    put(":");
    write(value);
  }

  void write_each(const auto& elements, auto write_one) {
    for (size_t i = 0; i < elements.size(); ++i) {
      if (i > 0) put(",");
      write_one(elements[i]);
    }
  }

  void write_each(const auto& elements) {
    write_each(elements, [this](const auto& element) { this->write(element); });
  }

  void write_list(DecodedValue value) { write_each(value.list()); }
  void write_list(model::payload::Value value) { value.is_packed() ? write_packed(value.packed()) : write_each(value.list()); }

  [[gnu::noinline]] void write_packed(model::PackedNumbers numbers) {
    write_each(numbers, [this](const model::Number& number) {
      put(R"({"N":)");
      write(number);
      put("}");
    });
  }

  // Recurses as deep as the value nests, which the readers of requests and of records limit.
  [[gnu::flatten, gnu::noinline]] void write_value(auto value) {
    switch (value.type()) {
      case model::AttributeType::kS:
        put(R"({"S":)");
        write(value.bytes());
        return put("}");
      case model::AttributeType::kN:
        put(R"({"N":)");
        write(value.decimal());
        return put("}");
      case model::AttributeType::kB:
        put(R"({"B":)");
        write_binary(value.bytes());
        return put("}");
      case model::AttributeType::kBool:
        return value.boolean() ? put(R"({"BOOL":true})") : put(R"({"BOOL":false})");
      case model::AttributeType::kNull:
        return put(R"({"NULL":true})");
      case model::AttributeType::kM:
        put(R"({"M":)");
        write_map(value.map());
        return put("}");
      case model::AttributeType::kL:
        put(R"({"L":[)");
        write_list(value);
        return put("]}");
      case model::AttributeType::kSS:
        put(R"({"SS":[)");
        write_each(value.strings());
        return put("]}");
      case model::AttributeType::kNS:
        put(R"({"NS":[)");
        write_each(value.decimals());
        return put("]}");
      case model::AttributeType::kBS:
        put(R"({"BS":[)");
        write_each(value.strings(), [this](std::string_view member) { write_binary(member); });
        return put("]}");
    }
  }

  std::string& out_;
  size_t used_ = 0;
  std::array<char, 512> buffer_;
};

}  // namespace

void append_quoted(std::string& out, std::string_view text) {
  TextBuilder builder(out);
  builder.write(text);
  builder.flush();
}

void append_value(std::string& out, const model::AttributeValue& value) {
  TextBuilder builder(out);
  builder.write(value);
  builder.flush();
}

void append_item(std::string& out, const model::Item& item) {
  TextBuilder builder(out);
  builder.write_map(std::span(item.begin(), item.end()));
  builder.flush();
}

void append_item(std::string& out, model::ItemPayload item) {
  TextBuilder builder(out);
  builder.write_map(model::payload::attributes(item));
  builder.flush();
}

}  // namespace stator::api::json
