// Counts the uses of placeholders in the text of expressions. Pure.
#include "api/expanded_names.h"

#include <map>

#include "api/expressions/lexer.h"
#include "model/limits.h"

namespace stator::api {
namespace {

// Shorter names cannot reach the limit of one action, however often its expressions use them.
constexpr size_t kLongNameBytes = 256;
constexpr uint64_t kRequestNamesBytesMax = 2 * model::kSubstitutionsSizeMax;
// With shorter names, the actions of a request cannot reach that limit by much.
constexpr size_t kLongNameOfManyBytes = 16;

// Of the names that have at least `counted_from` bytes.
uint64_t expanded_bytes(const json::Value& action, size_t counted_from) {
  const auto names = json::member(action, "ExpressionAttributeNames");
  if (!names) return 0;
  std::map<std::string_view, size_t> sizes;
  for (const auto& [placeholder, name] : json::object_of(*names)) {
    if (const size_t size = json::text_of(name).size(); size >= counted_from) sizes[placeholder] = size;
  }
  if (sizes.empty()) return 0;
  uint64_t bytes = 0;
  for (const std::string_view member :
       {"ConditionExpression", "UpdateExpression", "ProjectionExpression", "FilterExpression", "KeyConditionExpression"}) {
    const auto expression = json::member(action, member);
    // A member that the operation does not have may be of any type. An expression that is too long is refused by its parser.
    if (!expression || !expression->is_string() || json::text_of(*expression).size() > model::kExpressionSizeMax) continue;
    for (const expressions::Token& token : expressions::tokenize(json::text_of(*expression))) {
      if (const auto found = sizes.find(token.text); found != sizes.end()) bytes += found->second;
    }
  }
  return bytes;
}

}  // namespace

Result<void> check_expanded_names(const json::Value& action) {
  if (expanded_bytes(action, kLongNameBytes) <= model::kSubstitutionsSizeMax) return {};
  return validation_error("ExpressionAttributeNames exceeds max size of 2 MB when each use of a name is counted");
}

Result<void> ExpandedNames::add(const json::Value& action) {
  const uint64_t bytes = expanded_bytes(action, kLongNameOfManyBytes);
  bytes_ += bytes;
  if (bytes_ <= kRequestNamesBytesMax) return {};
  if (auto alone = check_expanded_names(action); !alone) return alone;
  return validation_error("The ExpressionAttributeNames of all actions exceed 4 MB when each use of a name is counted");
}

}  // namespace stator::api
