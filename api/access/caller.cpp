// Keys and sessions to callers.
#include "api/access/caller.h"

#include <algorithm>
#include <functional>

#include "api/record_codec.h"

namespace stator::access {
namespace {

constexpr size_t kStoredUserAgentBytesMax = 1'024;

// JSON is UTF-8, and a header can be any bytes.
std::string storable_header(std::string_view text) {
  std::string out(text.substr(0, kStoredUserAgentBytesMax));
  std::ranges::replace_if(out, [](char c) { return static_cast<uint8_t>(c) > 126; }, '?');
  return out;
}

void requester_fields(api::json::Fields& field, Requester& requester) {
  field.text("Session", requester.session, encode_session,
             [](std::string_view text) { return decode_session(text).value_or(Session{}); });
  field("Source", requester.source);
  field.text("UserAgent", requester.user_agent, storable_header, std::identity());
  field("Region", requester.region);
  field("Tls", requester.tls);
}

}  // namespace

std::optional<Caller> caller_of_key(const Directory& directory, std::string_view access_key) {
  const Directory::Key* key = directory.find_key(access_key);
  if (key == nullptr || key->secret.empty() || key->disabled) return std::nullopt;
  Session session;
  session.user = key->user->name;
  session.identities = {key->user->id};
  auto caller = caller_of_session(directory, session);
  if (caller) caller->access_key = access_key;
  return caller;
}

std::optional<Caller> caller_of_session(const Directory& directory, const Session& session) {
  Caller caller;
  caller.identity = session.role.empty() ? directory.find_user(session.user) : directory.find_role(session.role);
  if (caller.identity == nullptr) return std::nullopt;
  const Identity& identity = *caller.identity;
  caller.origin = session;
  std::vector<std::string>& ids = caller.origin.identities;
  // An earlier release's token has only the name: it belongs to whoever had that name when it was issued.
  if (ids.empty() && session.issued >= identity.created) ids.push_back(identity.id);
  if (std::ranges::find(ids, identity.id) == ids.end()) return std::nullopt;
  if (!std::ranges::all_of(ids, [&](const std::string& id) { return directory.is_enabled(id); })) return std::nullopt;
  caller.arn = identity.arn;
  caller.user_id = identity.id;
  if (identity.role) {
    caller.arn = role_session_arn(identity.name, session.name);
    caller.user_id += ":" + session.name;
  }
  if (!session.policy.empty()) {
    auto policy = policy::Policy::parse(session.policy, policy::PolicyUse::kIdentity);
    if (!policy) return std::nullopt;
    caller.session_policy = std::move(*policy);
  }
  return caller;
}

Requester::Requester(const Caller& caller, const Circumstances& circumstances)
    : session(caller.origin),
      access_key(caller.access_key),
      source(circumstances.source),
      user_agent(circumstances.user_agent),
      region(circumstances.region),
      tls(circumstances.tls) {}

std::optional<Caller> Requester::caller(const Directory& directory, int64_t now) const {
  if (!access_key.empty() && session.issued == 0) return caller_of_key(directory, access_key);
  if (!access_key.empty() && session.expires <= now) return std::nullopt;
  auto found = caller_of_session(directory, session);
  if (found) found->access_key = access_key;
  return found;
}

std::string encode_requester(const Requester& requester) { return api::json::encode(requester, requester_fields); }

Requester decode_requester(std::string_view text) { return api::json::decode(text, requester_fields).value_or(Requester()); }

}  // namespace stator::access
