// Counts what structures a body: simdjson's DOM takes 4 bytes of index for each token and 8 or 16 of tape for
// each value (doc/tape.md of simdjson), and 5 and its text for each string; validation lists the names of one
// map at a time, of which there are at most as many as strings; an attribute value takes its variant and its name.
#include "net/gateway/body_cost.h"

#include <algorithm>
#include <array>

#include "model/attribute_value.h"
#include "model/text_search.h"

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

// What the syntax trees take of the strings whose member's name ends with `name_end`. Most operands and steps of a path come
// with a punctuation mark, and the others with a keyword.
uint64_t tree_bytes(std::string_view body, std::string_view name_end) {
  constexpr std::string_view kMarks = ",.[(=<>";
  constexpr uint64_t kMarkBytes = 256;
  constexpr uint64_t kCharacterBytes = 16;
  constexpr size_t kParsedBytesMax = 8192;  // longer expressions and statements are refused unparsed
  uint64_t bytes = 0;
  for (size_t at = 0; (at = model::find_text(body, name_end)) != std::string_view::npos;) {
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

}  // namespace

BodyCost body_cost(std::string_view body) {
  std::array<uint64_t, kKinds> count{};
  for (const char c : body) ++count[kKindOf[static_cast<uint8_t>(c)]];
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
  cost.request_bytes += tree_bytes(body, "Expression\"") + tree_bytes(body, "Statement\"");
  return cost;
}

}  // namespace stator::net
