// Reads the field SearchVector in one pass, from the request's text to floats. It is nearly all of the request, and a document
// tree of it costs as much as the search. Anything unusual or invalid is left to the ordinary parser. Pure.
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "api/foreign_fields.h"
#include "api/operations/items/search_vectors.h"
#include "model/limits.h"
#include "model/vector_index.h"

namespace stator::api {
namespace {

// The other fields do get a tree, whose memory the gateway counts only for larger bodies.
constexpr size_t kOtherSearchFieldsBytesMax = 4096;

// Returns the position after the name of the top-level field, or 0. An escape could hide an earlier field of that name.
size_t find_search_vector_field(std::string_view text) {
  constexpr std::string_view kName = R"("SearchVector")";
  int depth = 0;
  bool quoted = false;
  for (size_t at = 0; at < text.size(); ++at) {
    const char c = text[at];
    if (c == '\\') {
      if (depth <= 1) return 0;
      ++at;
    } else if (c == '"') {
      if (!quoted && depth == 1 && text.substr(at).starts_with(kName)) return at + kName.size();
      quoted = !quoted;
    } else if (!quoted) {
      depth += static_cast<int>(c == '{' || c == '[') - static_cast<int>(c == '}' || c == ']');
    }
  }
  return 0;
}

// Removes the tokens from the front of `text`, with the spaces before each. Returns false unless all are there.
template <class... Tokens>
bool take_json_tokens(std::string_view& text, Tokens... tokens) {
  const auto take = [&text](std::string_view token) {
    while (text.starts_with(' ')) text.remove_prefix(1);
    if (!text.starts_with(token)) return false;
    text.remove_prefix(token.size());
    return true;
  };
  return (take(tokens) && ...);
}

// Removes the colon and the list from the front of `text`. Flattened, so that the tokens are compared as constants.
[[gnu::flatten]] bool take_search_vector(std::string_view& text, std::vector<float>& vector) {
  if (!take_json_tokens(text, ":", "[")) return false;
  while (vector.size() < model::kVectorDimensionsMax && take_json_tokens(text, R"({"N":)", "\"")) {
    const size_t length = model::read_vector_component(text, vector.emplace_back());
    text.remove_prefix(length);
    if (length == 0 || !take_json_tokens(text, "\"}")) return false;
    if (!take_json_tokens(text, ",")) return take_json_tokens(text, "]");
  }
  return false;
}

}  // namespace

RequestPtr SearchVectors::parse_directly(json::Parser& parser, std::string_view text, const RequestContext& context) const {
  const std::string_view before = text.substr(0, find_search_vector_field(text.substr(0, kOtherSearchFieldsBytesMax)));
  std::string_view after = text.substr(before.size());
  std::vector<float> vector;
  if (before.empty() || !take_search_vector(after, vector) || before.size() + after.size() > kOtherSearchFieldsBytesMax)
    return nullptr;
  const auto body = parser.parse(std::string(before).append(R"(:[{"N":"0"}])").append(after));
  if (!body || has_foreign_top_field(input(), *body)) return nullptr;
  const auto request = parse(*body, context);
  if (!request) return nullptr;
  // Nobody else has the request yet.
  static_cast<SearchVectorsRequest&>(*std::const_pointer_cast<Request>(*request)).vector = std::move(vector);
  return *request;
}

}  // namespace stator::api
