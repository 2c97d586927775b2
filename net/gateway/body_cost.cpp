// Counts what structures a body: simdjson's DOM takes 4 bytes of index for each token and 8 or 16 of tape for
// each value (doc/tape.md of simdjson), and 5 and its text for each string; validation lists the names of one
// map at a time, of which there are at most as many as strings; an attribute value takes its variant and its name.
#include "net/gateway/body_cost.h"

#include <algorithm>
#include <array>

#include "model/attribute_value.h"
#include "model/text.h"

namespace stator::net {
namespace {

constexpr uint64_t kIndexBytes = 4;
constexpr uint64_t kTapeBytes = 8;
constexpr uint64_t kStringBytes = 5 + sizeof(std::string_view);
constexpr uint64_t kValueBytes =
    sizeof(model::AttributeMap::Entry);  // {"N": "1"} in a map; a list's are smaller

enum Kind : uint8_t { kOther, kOpen, kClose, kSeparator, kQuote, kKinds };

constexpr std::array<uint8_t, 256> make_kinds() {
  std::array<uint8_t, 256> kinds{};
  kinds['{'] = kinds['['] = kOpen;
  kinds['}'] = kinds[']'] = kClose;
  kinds[','] = kinds[':'] = kSeparator;
  kinds['"'] = kQuote;
  return kinds;
}
constexpr std::array<uint8_t, 256> kKindOf = make_kinds();

// The first place whose `width` bytes begin with `first` and pass both tests, or npos. `first` is usually rare, as a capital is
// in a list of numbers. Where it is not, as in base64, `may_match` rules out whole blocks. It has no branch, so that compilers
// use vector instructions.
size_t find_place(std::string_view body, char first, size_t width, auto may_match, auto matches) {
  constexpr int kProbesMax = 16;
  constexpr size_t kBlock = 64;
  const std::string_view places = body.substr(0, body.size() - std::min(body.size(), width - 1));
  size_t at = 0;
  for (int probe = 0; probe < kProbesMax; ++probe, ++at) {
    at = places.find(first, at);
    if (at == std::string_view::npos || matches(body.substr(at, width))) return at;
  }
  while (at < places.size()) {
    uint8_t any = 0;
    for (; at + kBlock <= places.size(); at += kBlock) {
      for (size_t i = 0; i < kBlock; ++i) any |= static_cast<uint8_t>((places[at + i] == first) & may_match(&places[at + i]));
      if (any != 0) break;
    }
    for (const size_t end = std::min(at + kBlock, places.size()); at < end; ++at) {
      if (places[at] == first && matches(body.substr(at, width))) return at;
    }
  }
  return std::string_view::npos;
}

size_t find_rare_text(std::string_view body, std::string_view text) {
  const size_t last = text.size() - 1;
  const auto may_match = [last, one = text[last - 1], other = text[last]](const char* at) {
    return (at[last - 1] == one) & (at[last] == other);
  };
  return find_place(body, text.front(), text.size(), may_match, [text](std::string_view place) { return place == text; });
}

// What the syntax trees take of the strings whose member's name ends with `name_end`. Most operands and steps of a path come
// with a punctuation mark, and the others with a keyword.
uint64_t tree_bytes(std::string_view body, std::string_view name_end) {
  constexpr std::string_view kMarks = ",.[(=<>";
  constexpr uint64_t kMarkBytes = 256;
  constexpr uint64_t kCharacterBytes = 16;
  constexpr size_t kParsedBytesMax = 8192;  // longer expressions and statements are refused unparsed
  uint64_t bytes = 0;
  for (size_t at = 0; (at = find_rare_text(body, name_end)) != std::string_view::npos;) {
    body.remove_prefix(at + name_end.size());
    const size_t begin = body.find_first_not_of(" \t\r\n:");
    if (begin == std::string_view::npos || body[begin] != '"') continue;
    size_t end = begin + 1;
    for (size_t read = 0; end < body.size() && body[end] != '"' && read < kParsedBytesMax; ++read) {
      bytes += kMarks.find(body[end]) == std::string_view::npos ? kCharacterBytes : kMarkBytes;
      end += body[end] == '\\' ? 2 : 1;
    }
    body.remove_prefix(std::min(end, body.size()));
  }
  return bytes;
}

// The entries of the list or map with which `text` begins, or more. Removes it from `text`.
uint64_t take_entries(std::string_view& text) {
  uint64_t entries = 1;
  size_t at = 0;
  bool quoted = false;
  for (size_t depth = 0; at < text.size() && (at == 0 || depth != 0); ++at) {
    const char c = text[at];
    const uint8_t kind = kKindOf[static_cast<uint8_t>(c)];
    if (kind == kQuote) quoted = !quoted;
    if (quoted) {
      at += c == '\\' ? 1 : 0;
      continue;
    }
    if (kind == kOpen) ++depth;
    if (kind == kClose) --depth;
    if (c == ',' && depth == 1) ++entries;
  }
  text.remove_prefix(std::min(at, text.size()));
  return entries;
}

// What the syntax trees take that the entries of a legacy parameter become. `name_end`: as for tree_bytes().
uint64_t legacy_bytes(std::string_view body, std::string_view name_end, uint64_t entry_bytes) {
  uint64_t entries = 0;
  for (size_t at = 0; (at = find_rare_text(body, name_end)) != std::string_view::npos;) {
    body.remove_prefix(at + name_end.size());
    body.remove_prefix(std::min(body.find_first_not_of(" \t\r\n:"), body.size()));
    if (body.starts_with('{') || body.starts_with('[')) entries += take_entries(body);
  }
  return entries * entry_bytes;
}

// Whether a letter is written as an escape, which hides a member's name from the searches above. No SDK does that.
bool has_escaped_letter(std::string_view body) {
  const auto may_match = [](const char* at) { return (at[3] == '0') & ((at[4] | 3) == '7'); };
  const auto matches = [](std::string_view escape) {
    if (!escape.starts_with("\\u00")) return false;
    const unsigned code = model::leading_number<unsigned>(escape.substr(4), 16).value_or(0);
    return (code | 0x20U) >= 'a' && (code | 0x20U) <= 'z';
  };
  return find_place(body, '\\', 6, may_match, matches) != std::string_view::npos;
}

uint64_t syntax_bytes(std::string_view body) {
  constexpr uint64_t kBytesPerByteMax = 136;  // of an expression in which every other character is a mark
  constexpr uint64_t kNameBytes = 512;
  constexpr uint64_t kClauseBytes = 1280;
  if (has_escaped_letter(body)) return kBytesPerByteMax * body.size();
  uint64_t bytes = tree_bytes(body, "Expression\"") + tree_bytes(body, "Statement\"");
  bytes += legacy_bytes(body, "AttributesToGet\"", kNameBytes);
  for (const std::string_view name_end : {"AttributeUpdates\"", "Expected\"", "Filter\"", "KeyConditions\""})
    bytes += legacy_bytes(body, name_end, kClauseBytes);
  return bytes;
}

// The blocks have a fixed size and their counters are bytes, so that compilers use vector instructions.
std::array<uint64_t, kKinds> count_punctuation(std::string_view body) {
  constexpr size_t kBlock = 224;
  std::array<uint64_t, kKinds> count{};
  for (; body.size() >= kBlock; body.remove_prefix(kBlock)) {
    const char* block = body.data();
    uint8_t opens = 0, closes = 0, commas = 0, colons = 0, quotes = 0;
    for (size_t i = 0; i < kBlock; ++i) {
      const auto folded = static_cast<char>(block[i] | ('{' - '['));
      opens += folded == '{';
      closes += folded == '}';
      commas += block[i] == ',';
      colons += block[i] == ':';
      quotes += block[i] == '"';
    }
    count[kOpen] += opens;
    count[kClose] += closes;
    count[kSeparator] += uint64_t{commas} + colons;
    count[kQuote] += quotes;
  }
  for (const char c : body) ++count[kKindOf[static_cast<uint8_t>(c)]];
  return count;
}

}  // namespace

BodyCost body_cost(std::string_view body) {
  const std::array<uint64_t, kKinds> count = count_punctuation(body);
  const uint64_t strings = count[kQuote] / 2;
  // Every key and value but the first follows an opening bracket or a separator; what is no string and no
  // bracket there is a number or a word.
  const uint64_t tokens = count[kOpen] + count[kSeparator];
  const uint64_t bare = tokens - std::min(tokens, strings + count[kOpen]);
  const uint64_t indexed = tokens + count[kClose] + strings + bare;
  const uint64_t taped = count[kOpen] + count[kClose] + strings + 2 * bare;
  BodyCost cost;
  cost.parsing_bytes = 2 * body.size() + kIndexBytes * indexed + kTapeBytes * taped + kStringBytes * strings;
  cost.request_bytes = body.size() + kValueBytes * count[kOpen];
  cost.request_bytes += syntax_bytes(body);
  return cost;
}

}  // namespace stator::net
