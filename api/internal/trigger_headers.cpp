// The rules for headers. What is sealed is a trigger with only its webhook and its headers.
#include "api/internal/trigger_headers.h"

#include <algorithm>
#include <array>
#include <set>
#include <utility>

#include "api/operations/shared/records.h"
#include "model/text.h"

namespace stator::api {

std::optional<std::string> trigger_headers_error(const TriggerHeaders& headers) {
  constexpr size_t kHeadersMax = 10;
  constexpr size_t kBytesMax = 8'192;
  constexpr auto kReserved = std::to_array<std::string_view>({"connection", "content-length", "content-type", "expect", "host",
                                                              "te", "trailer", "transfer-encoding", "upgrade", "user-agent"});
  const auto is_name_character = [](char c) { return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '-' || c == '_'; };
  std::set<std::string> names;
  size_t bytes = 0;
  for (const auto& [given, value] : headers) {
    const std::string name = model::lower_case(given);
    if (name.empty() || !std::ranges::all_of(name, is_name_character))
      return "a header's name consists of letters, digits, '-' and '_'";
    if (std::ranges::contains(kReserved, name)) return "Stator sets the header " + name + " itself";
    if (!names.insert(name).second) return "a header is given twice";
    if (value.empty() || !std::ranges::all_of(value, [](char c) { return c >= ' ' && c <= '~'; }))
      return "a header's value consists of printable ASCII characters, and is not empty";
    bytes += name.size() + value.size();
  }
  if (headers.size() > kHeadersMax || bytes > kBytesMax) return "a trigger has at most 10 headers, of 8,192 bytes together";
  return std::nullopt;
}

model::DocumentId trigger_headers_id(const std::string& trigger_name) {
  return {model::DocumentKind::kAccessKey, std::string(access::kTriggerKeyPrefix) + trigger_name};
}

std::string seal_trigger_headers(const Trigger& trigger, const model::MasterKeys& keys) {
  Trigger secret;
  secret.webhook = trigger.webhook;
  secret.headers = trigger.headers;
  const std::string place = access::key_place(trigger_headers_id(trigger.name).name);
  return access::encode(access::KeyRecord{"", keys.seal(trigger_json(secret), place)});
}

model::Result<TriggerHeaders, std::string> open_trigger_headers(const Trigger& trigger, const std::string* document,
                                                                const model::MasterKeys* keys) {
  if (keys == nullptr) return model::Failure(std::string("this node has no master key"));
  const auto record = document != nullptr ? access::decode_key(*document) : std::nullopt;
  if (!record) return model::Failure(std::string("they are not stored"));
  const auto text = keys->open(record->sealed, access::key_place(trigger_headers_id(trigger.name).name));
  if (!text) return model::Failure(text.error());
  json::Parser parser;
  const auto body = parser.parse(*text);
  Trigger secret = body ? read_trigger(*body) : Trigger{};
  if (!secret.headers || secret.webhook != trigger.webhook) return model::Failure(std::string("they are for another webhook"));
  return std::move(*secret.headers);
}

}  // namespace stator::api
