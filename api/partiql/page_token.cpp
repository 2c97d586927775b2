// Base64 of: version 1 | of whom, 8 | read, 4 | checksum of all, 8 | the key as an item's payload, or nothing.
// Pure.
#include "api/partiql/page_token.h"

#include <map>

#include <cstring>

#include "api/json.h"
#include "model/checksum.h"
#include "model/item_codec.h"

namespace stator::partiql {
namespace {

constexpr char kVersion = 1;
constexpr size_t kHeadBytes = 1 + 8 + 4 + 8;

void append_number(std::string& out, uint64_t value, size_t bytes) {
  for (size_t i = 0; i < bytes; ++i) out.push_back(static_cast<char>(value >> (8 * i)));
}

uint64_t number_at(std::string_view bytes, size_t at, size_t count) {
  uint64_t value = 0;
  for (size_t i = 0; i < count; ++i) value |= uint64_t{static_cast<uint8_t>(bytes[at + i])} << (8 * i);
  return value;
}

// Of the statement and its parameters.
uint64_t identity(const StatementRequest& request) {
  // In the order of their names, so that no insertion moves the others.
  std::map<std::string, size_t> names;
  for (size_t i = 0; i < request.parameters.size(); ++i) names.emplace(std::to_string(i), i);
  model::AttributeMap parameters;
  for (const auto& [name, i] : names) parameters.set(name, *request.parameters[i]);
  std::string payload;
  model::append_item_payload(payload, parameters);
  return model::checksum_of({request.text, std::string_view("\0", 1), payload});
}

}  // namespace

std::string write_token(const StatementRequest& request, const PageToken& token) {
  std::string head(1, kVersion);
  append_number(head, identity(request), 8);
  append_number(head, token.read, 4);
  std::string key;
  if (token.after) model::append_item_payload(key, *token.after);
  append_number(head, model::checksum_of({head, key}), 8);
  return api::json::base64(head + key);
}

api::Result<PageToken> read_token(const StatementRequest& request) {
  const api::Failure invalid = api::validation_error("Invalid NextToken");
  if (!api::json::is_base64(request.next_token)) return invalid;
  const std::string bytes = api::json::unbase64(request.next_token);
  if (bytes.size() < kHeadBytes || bytes[0] != kVersion) return invalid;
  const std::string_view key = std::string_view(bytes).substr(kHeadBytes);
  const std::string_view head = std::string_view(bytes).substr(0, kHeadBytes - 8);
  if (number_at(bytes, kHeadBytes - 8, 8) != model::checksum_of({head, key})) return invalid;
  if (number_at(bytes, 1, 8) != identity(request)) return api::validation_error("NextToken does not match request");
  PageToken token{static_cast<uint32_t>(number_at(bytes, 9, 4)), std::nullopt};
  if (!key.empty() && !model::read_item_payload(key, token.after.emplace())) return invalid;
  return token;
}

}  // namespace stator::partiql
