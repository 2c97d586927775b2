// Keys are disabled, not deleted, so that `stator key enable` brings back those that were sound.
#include "server/recovery/recovered_keys.h"

#include <algorithm>
#include <map>
#include <set>
#include <sstream>

#include "api/access/policy/timestamps.h"
#include "api/operations/shared/records.h"
#include "server/output/columns.h"

namespace stator::server {
namespace {

std::map<std::string, access::KeyRecord> stored_access_keys(const cluster::ClusterState& state) {
  std::map<std::string, access::KeyRecord> keys;
  state.documents.list(model::DocumentKind::kAccessKey, {}, [&](const std::string& id, const std::string& document) {
    if (auto record = access::decode_key(document); record && access::is_key_of_user(id)) keys.emplace(id, std::move(*record));
    return true;
  });
  return keys;
}

// Without the master key the secret is only deleted. The next `stator key create` then makes one.
void replace_session_secret(cluster::ClusterState& state, const model::MasterKeys* master, std::string_view random) {
  model::DocumentChange change{{model::DocumentKind::kAccessKey, std::string(access::kSessionsKey)}, std::nullopt};
  const std::string place = access::key_place(access::kSessionsKey);
  const std::string* document = state.documents.find(change.id);
  auto record = document != nullptr ? access::decode_key(*document) : std::nullopt;
  if (record && master != nullptr && master->open(record->sealed, place)) {
    record->sealed = master->seal(random, place);
    change.value = access::encode(*record);
  }
  state.documents.apply(change);
}

}  // namespace

std::vector<std::string> enabled_access_keys(const cluster::ClusterState& state) {
  std::vector<std::string> ids;
  for (const auto& [id, key] : stored_access_keys(state)) {
    if (!key.disabled) ids.push_back(id);
  }
  return ids;
}

std::string describe_access_keys(const cluster::ClusterState& state, model::Stamp known_until) {
  std::vector<std::vector<std::string>> rows{{"access key", "user", "created"}};
  for (const auto& [id, key] : stored_access_keys(state)) {
    if (!key.disabled) rows.push_back({id, key.user, policy::iso_time(key.created)});
  }
  return columns(rows) + "\nThese access keys will work, also if they or their users were revoked after " +
         policy::iso_time(known_until.seconds()) +
         ".\nDisabling any also ends all temporary credentials. `stator key enable ID` enables a key again.\n";
}

model::Result<size_t, std::string> disable_access_keys(cluster::ClusterState& state, const std::string& choice,
                                                       const model::MasterKeys* master, std::string_view random) {
  if (choice == "none") return size_t{0};
  auto keys = stored_access_keys(state);
  std::set<std::string> chosen;
  if (choice == "all") {
    for (std::string& id : enabled_access_keys(state)) chosen.insert(std::move(id));
  } else {
    std::string words = choice;
    std::ranges::replace(words, ',', ' ');
    std::istringstream list(words);
    for (std::string id; list >> id; chosen.insert(id)) {
      if (!keys.contains(id)) return model::Failure("There is no access key " + id + ": give all, none, or ids of keys");
    }
    if (chosen.empty())
      return model::Failure(std::string("Say which access keys to disable: --disable-keys all, none, or ID,ID,..."));
  }
  for (const std::string& id : chosen) {
    keys[id].disabled = true;
    state.documents.apply({{model::DocumentKind::kAccessKey, id}, access::encode(keys[id])});
  }
  replace_session_secret(state, master, random);
  return chosen.size();
}

}  // namespace stator::server
