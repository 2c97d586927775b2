// MasterKeyKeeper: changes the master keys of a running node. It knows what is sealed with each key, refuses a reload that would
// make any of that unreadable, and reseals it so that an old key can be retired. One thread; calls block.
#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <stop_token>
#include <string>
#include <vector>

#include "archive/archive_store.h"
#include "model/master_key.h"
#include "net/gateway/dispatcher.h"
#include "server/serve/access_state.h"
#include "server/serve/port_guard.h"
#include "server/settings/config.h"
#include "storage/files/encryption.h"

namespace stator::server {

class MasterKeyKeeper {
 public:
  using Outcome = model::Result<void, std::string>;

  // All outlive this.
  struct Parts {
    const ServeConfig& config;
    std::shared_ptr<const model::MasterKeys> keys;
    AccessState& users;
    const storage::Encryption* encryption;  // null if the data folder has no keys
    net::Dispatcher& node;
    std::function<uint64_t()> node_id;
    const PortGuard& ports;
  };
  explicit MasterKeyKeeper(Parts parts);

  // A file is read on every call. A command is run only if `requested`, and then again until its keys have been accepted.
  Outcome reload(bool requested, const std::stop_token& stop);
  // A single process has no peers that might lack its key, so it does not wait for the operator to reseal.
  void reseal_if_alone(const std::stop_token& stop);

  // The response to GET /master-keys.
  model::Result<std::string, std::string> status_json(const std::stop_token& stop) const;
  // Seals the users' secrets and the archive's keys with the current key, which must be `key_id`.
  // REQUIRES: all nodes have that key.
  Outcome reseal(const std::string& key_id, bool revoke_temporary_keys, const std::stop_token& stop) const;

 private:
  struct SealedThing {
    std::string what;                  // "access keys"
    std::vector<std::string> key_ids;  // any one of these opens it
  };
  using SealedThings = std::vector<SealedThing>;

  Outcome load(const std::stop_token& stop);
  Outcome check_replacement(const model::MasterKeys& next, const std::stop_token& stop);
  Outcome catch_up(const std::stop_token& stop) const;
  Outcome reseal_secrets(bool revoke_temporary_keys, const std::stop_token& stop) const;
  // The sealed secrets, by access key.
  std::map<std::string, std::string> stored_secrets() const;
  void add_secrets(SealedThings& things) const;
  void add_data_folder(SealedThings& things) const;
  Outcome add_archive(SealedThings& things, const std::stop_token& stop) const;
  // Calls `use` unless the node has no durable archive.
  Outcome with_archive(const std::stop_token& stop, const std::function<Outcome(archive::ArchiveStore&)>& use) const;

  const Parts parts_;
  KeySource source_;
  Outcome last_reload_;
  std::chrono::steady_clock::time_point retry_at_;   // spaces out failing attempts that call other services
  std::vector<std::string> resealed_for_;            // the keys with which reseal_if_alone() last succeeded
  std::chrono::steady_clock::time_point reseal_at_;  // when it may try again after a failure
};

}  // namespace stator::server
