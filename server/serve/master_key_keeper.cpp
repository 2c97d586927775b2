// A master key seals three things: the secrets in group 0, the data folder's keys, and the archive's keys.
#include "server/serve/master_key_keeper.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <filesystem>
#include <set>
#include <utility>

#include "api/access/access_change.h"
#include "api/operations/shared/archive_record.h"
#include "api/operations/shared/records.h"
#include "client/node_api.h"
#include "net/admin/admin_call.h"
#include "os/once_value.h"
#include "os/random.h"
#include "server/settings/archive_address.h"
#include "server/settings/aws_settings.h"
#include "server/settings/master_key_source.h"

namespace stator::server {
namespace {

constexpr std::chrono::seconds kRemoteKeyRetryInterval{5};
constexpr std::chrono::seconds kResealRetryInterval{30};
constexpr std::chrono::seconds kResealSecretTimeout{15};  // longer than the request's own deadline

bool has_any_master_key(const model::MasterKeys& keys, const std::vector<std::string>& ids) {
  return std::ranges::any_of(ids, [&](const std::string& id) { return keys.has(id); });
}

const char* kind_of_secret(std::string_view name) {
  if (name == access::kSessionsKey) return "temporary keys";
  if (name == access::kAdminTokensKey) return "tokens";
  return access::is_key_of_user(name) ? "access keys" : "headers of triggers";
}

// Returns no source if the keys cannot change: they come from a variable or a pipe, or exist only in memory.
KeySource reloadable_key_source(const ServeConfig& config) {
  using Kind = KeySource::Kind;
  KeySource source = config.security.master_key;
  if (source.kind == Kind::kNone && !config.in_memory) source = {Kind::kFile, master_key_path(config.data_dir)};
  std::error_code ignored;
  const bool is_file = source.kind == Kind::kFile && !std::filesystem::is_other(source.text, ignored);
  return is_file || source.kind == Kind::kCommand ? source : KeySource{};
}

MasterKeyKeeper::Outcome replace_sealed_secret(net::Dispatcher& node, const std::string& access_key, const std::string& before,
                                               const std::string& after) {
  std::string body;
  api::json::Writer out(body);
  out.begin_object().key("Command").string("ResealKey").key("Name").string(access_key);
  out.key("Text").string(api::json::base64(before)).key("Sealed").string(api::json::base64(after)).end_object();
  const auto response = std::make_shared<os::OnceValue<api::Result<api::Answer>>>();
  net::admin_execute(node, api::kAccessChange, body,
                     [response](api::Result<api::Answer> result) { response->set(std::move(result)); });
  const auto* result = response->wait_for(kResealSecretTimeout);
  if (result == nullptr) return model::Failure(std::string("the request timed out"));
  if (!result->ok()) return model::Failure(result->error().message);
  return {};
}

}  // namespace

MasterKeyKeeper::MasterKeyKeeper(Parts parts) : parts_(std::move(parts)), source_(reloadable_key_source(parts_.config)) {}

MasterKeyKeeper::Outcome MasterKeyKeeper::reload(bool requested, const std::stop_token& stop) {
  const bool due = last_reload_ ? source_.kind == KeySource::Kind::kFile : std::chrono::steady_clock::now() >= retry_at_;
  if (source_.kind != KeySource::Kind::kNone && (requested || due)) last_reload_ = load(stop);
  return last_reload_;
}

MasterKeyKeeper::Outcome MasterKeyKeeper::load(const std::stop_token& stop) {
  const auto next = read_master_keys(source_, environment_variable);
  if (source_.kind == KeySource::Kind::kCommand) retry_at_ = std::chrono::steady_clock::now() + kRemoteKeyRetryInterval;
  if (!next) return model::Failure(next.error());
  if (next->ids() == parts_.keys->ids()) return {};
  if (Outcome valid = check_replacement(*next, stop); !valid) return valid;
  model::MasterKeys shared = *parts_.keys;
  shared.replace(*next);
  parts_.users.keys_changed();
  spdlog::info("the master key was reloaded id={} keys={}", next->id(), next->ids().size());
  return {};
}

MasterKeyKeeper::Outcome MasterKeyKeeper::check_replacement(const model::MasterKeys& next, const std::stop_token& stop) {
  const model::MasterKeys& used = *parts_.keys;
  if (std::ranges::all_of(used.ids(), [&](const std::string& id) { return next.has(id); })) return {};
  SealedThings things;
  const auto opens_only_with = [&](const model::MasterKeys& one, const model::MasterKeys& other) {
    return std::ranges::find_if(things, [&](const SealedThing& thing) {
      return has_any_master_key(one, thing.key_ids) && !has_any_master_key(other, thing.key_ids);
    });
  };
  add_secrets(things);
  // If only the new keys open a secret, they are the cluster's, and the node has run with a wrong one. That one may go at once,
  // since the data folder's keys are in memory and get sealed again.
  if (opens_only_with(next, used) == things.end()) {
    add_data_folder(things);
    things.push_back({"new secrets", {used.id()}});
  }
  if (opens_only_with(used, next) == things.end()) {
    retry_at_ = std::chrono::steady_clock::now() + kRemoteKeyRetryInterval;
    if (Outcome added = add_archive(things, stop); !added) return added;
  }
  const auto lost = opens_only_with(used, next);
  if (lost == things.end()) return {};
  const auto id = std::ranges::find_if(lost->key_ids, [&](const std::string& one) { return used.has(one); });
  return model::Failure("the key " + *id + " is missing, and is needed for " + lost->what +
                        "; keep it on a later line until `stator master-key status` shows it as unused");
}

std::map<std::string, std::string> MasterKeyKeeper::stored_secrets() const {
  std::map<std::string, std::string> secrets;
  const auto state = parts_.users.state();
  if (!state) return secrets;
  state->documents.list(model::DocumentKind::kAccessKey, {}, [&](const std::string& name, const std::string& document) {
    if (const auto record = access::decode_key(document)) secrets[name] = record->sealed;
    return true;
  });
  return secrets;
}

void MasterKeyKeeper::add_secrets(SealedThings& things) const {
  for (const auto& [name, sealed] : stored_secrets())
    things.push_back({kind_of_secret(name), {model::MasterKeys::id_of(sealed)}});
}

void MasterKeyKeeper::add_data_folder(SealedThings& things) const {
  if (parts_.encryption == nullptr) return;
  // Until the folder has caught up with a change, it may need any of the keys.
  for (const std::string& id : parts_.keys->ids()) {
    if (id == parts_.keys->id() || !parts_.encryption->is_resealed()) things.push_back({"data folders", {id}});
  }
}

MasterKeyKeeper::Outcome MasterKeyKeeper::add_archive(SealedThings& things, const std::stop_token& stop) const {
  return with_archive(stop, [&](archive::ArchiveStore& store) -> Outcome {
    const auto keys = store.master_key_ids();
    if (!keys) return model::Failure("cannot tell which keys the archive needs: " + keys.error().text());
    for (const auto& [data_key, ids] : *keys) things.push_back({"the archive", ids});
    return {};
  });
}

MasterKeyKeeper::Outcome MasterKeyKeeper::with_archive(const std::stop_token& stop,
                                                       const std::function<Outcome(archive::ArchiveStore&)>& use) const {
  const ServeConfig& config = parts_.config;
  if (config.archive.empty() && (config.cluster || config.in_memory)) return {};
  const std::string address = config.archive.empty() ? config.data_dir + "/archive" : config.archive;
  // A connection of its own can be cancelled without disturbing the node's jobs.
  auto objects = open_archive(address, config.s3, environment_variable);
  if (!objects) return model::Failure(objects.error());
  archive::ArchiveStore store(std::move(*objects), address, parts_.keys);
  // An archive that is not mounted must not pass for one that needs no key.
  const auto state = parts_.users.state();
  if (state && state->documents.find(api::archive_record_id()) != nullptr) store.require_label();
  const std::stop_callback cancel(stop, [&] { store.stop(); });
  return use(store);
}

// A read waits until this node has applied all changes of group 0.
MasterKeyKeeper::Outcome MasterKeyKeeper::catch_up(const std::stop_token& stop) const {
  const auto read = client::NodeApi(parts_.node, stop).call("ListTables", R"({"Limit":1})");
  if (!read) return model::Failure("cannot read the cluster's secrets: " + read.error().message);
  return {};
}

model::Result<std::string, std::string> MasterKeyKeeper::status_json(const std::stop_token& stop) const {
  SealedThings things;
  if (const Outcome done = catch_up(stop); !done) return model::Failure(done.error());
  if (const Outcome done = add_archive(things, stop); !done) return model::Failure(done.error());
  add_secrets(things);
  add_data_folder(things);
  const std::vector<std::string> loaded = parts_.keys->ids();
  std::map<std::string, std::set<std::string>> needs;
  for (const std::string& id : loaded) needs.try_emplace(id);
  for (const SealedThing& thing : things) {
    const auto first = std::ranges::find_first_of(loaded, thing.key_ids);
    needs[first == loaded.end() ? thing.key_ids.front() : *first].insert(thing.what);
  }

  std::string json;
  api::json::Writer out(json);
  out.begin_object().key("node").integer(parts_.node_id()).key("members").begin_array();
  if (const auto state = parts_.users.state(); state && parts_.config.cluster) {
    for (const auto& [id, node] : state->nodes) out.integer(id.value);
  }
  out.end_array().key("current").string(loaded.front());
  if (!last_reload_) out.key("reload_error").string(last_reload_.error());
  out.key("keys").begin_array();
  for (const auto& [id, names] : needs) {
    out.begin_object().key("id").string(id).key("loaded").boolean(parts_.keys->has(id)).key("needed_for").begin_array();
    for (const std::string& name : names) out.string(name);
    out.end_array().end_object();
  }
  out.end_array().end_object();
  return json;
}

MasterKeyKeeper::Outcome MasterKeyKeeper::reseal_secrets(bool revoke_temporary_keys, const std::stop_token& stop) const {
  for (const auto& [name, sealed] : stored_secrets()) {
    const bool replaced = revoke_temporary_keys && name == access::kSessionsKey;
    if (!replaced && parts_.keys->is_current(sealed)) continue;
    const std::string place = access::key_place(name);
    auto secret = parts_.keys->open(sealed, place);
    if (replaced) secret = os::random_bytes(model::MasterKeys::kKeyBytes);
    // The node has a copy of the tokens in its files.
    if (const std::string own = parts_.ports.token_secret(); !secret && name == access::kAdminTokensKey && !own.empty())
      secret = own;
    if (!secret) continue;  // the status goes on naming the key that it needs
    if (stop.stop_requested()) return model::Failure(std::string("the node is stopping"));
    const Outcome stored = replace_sealed_secret(parts_.node, name, sealed, parts_.keys->seal(*secret, place));
    if (!stored) return model::Failure("cannot reseal " + place + ": " + stored.error());
  }
  return {};
}

MasterKeyKeeper::Outcome MasterKeyKeeper::reseal(const std::string& key_id, bool revoke_temporary_keys,
                                                 const std::stop_token& stop) const {
  if (key_id != parts_.keys->id()) return model::Failure("this node's current key is " + parts_.keys->id() + ", not " + key_id);
  if (Outcome done = catch_up(stop); !done) return done;
  if (Outcome done = reseal_secrets(revoke_temporary_keys, stop); !done) return done;
  return with_archive(stop, [](archive::ArchiveStore& store) -> Outcome {
    const auto sealed = store.seal_keys();
    if (!sealed) return model::Failure("cannot reseal the archive's keys: " + sealed.error().text());
    return {};
  });
}

void MasterKeyKeeper::reseal_if_alone(const std::stop_token& stop) {
  const auto now = std::chrono::steady_clock::now();
  if (parts_.config.cluster || resealed_for_ == parts_.keys->ids() || now < reseal_at_) return;
  if (const Outcome done = reseal_secrets(false, stop); !done) {
    reseal_at_ = now + kResealRetryInterval;
    return spdlog::warn("{}", done.error());
  }
  resealed_for_ = parts_.keys->ids();
}

}  // namespace stator::server
