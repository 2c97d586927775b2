// The other nodes are asked as an operator's tool would ask them, because two processes with one id refuse each other's calls.
#include "server/serve/start_check.h"

#include <algorithm>
#include <chrono>
#include <future>
#include <utility>
#include <vector>

#include "cluster/metadata/agreement.h"
#include "server/remote/link_init_transport.h"
#include "server/serve/master_key_place.h"
#include "server/settings/aws_settings.h"
#include "server/settings/setting.h"
#include "storage/files/encryption.h"

namespace stator::server {
namespace {

constexpr std::chrono::seconds kStartCheckTimeout{2};

// Returns the replies of those that respond and belong to a cluster.
std::vector<cluster::IdentifyReply> identify_members(LinkInitTransport& transport, const std::vector<std::string>& addresses) {
  std::vector<std::future<model::Result<cluster::IdentifyReply, std::string>>> calls;
  for (const std::string& text : addresses) {
    if (const auto address = net::parse_link_address(text))
      calls.push_back(std::async(std::launch::async, [&transport, to = *address] { return transport.identify(to); }));
  }
  std::vector<cluster::IdentifyReply> replies;
  for (auto& call : calls) {
    if (auto reply = call.get(); reply && reply->initialised()) replies.push_back(std::move(*reply));
  }
  return replies;
}

model::Result<void, std::string> check_new_encryption(storage::FileSystem& disk, const ServeConfig& config,
                                                      const model::MasterKeys* keys) {
  const bool is_wanted = !config.in_memory && config.security.encrypt_data.value_or(false);
  if (!is_wanted || storage::Encryption::is_on(disk, config.data_dir)) return {};
  if (keys != nullptr && environment_variable(kInheritsEncryptionVariable)) return {};
  return check_master_key_is_outside(config.data_dir, config.security.master_key, keys);
}

}  // namespace

std::function<cluster::NodeProfile()> profile_source(const ServeConfig& config, std::shared_ptr<const model::MasterKeys> keys,
                                                     bool encrypted) {
  cluster::NodeProfile fixed;
  for (const Setting& setting : all_settings()) {
    if (setting.agreement.value != nullptr)
      fixed.settings.emplace(setting.name, setting.agreement.value(config).substr(0, cluster::kProfileTextBytesMax));
  }
  fixed.needs_master_key = config.access.auth || encrypted;
  return [fixed = std::move(fixed), keys = std::move(keys)] {
    cluster::NodeProfile profile = fixed;
    if (keys) profile.master_keys = keys->ids();
    return profile;
  };
}

model::Result<void, std::string> check_before_start(storage::FileSystem& disk, const ServeConfig& config,
                                                    const std::shared_ptr<const model::MasterKeys>& keys,
                                                    std::string_view version) {
  auto encryptable = check_new_encryption(disk, config, keys.get());
  if (!config.cluster) return encryptable;
  const auto read = storage::read_cluster_file(disk, config.data_dir);
  if (!read) return {};  // the node reports that when it opens the folder
  const auto transport = LinkInitTransport::start(kStartCheckTimeout, version, config, keys);
  if (!transport) return encryptable;  // the node's own link fails for the same reason, and reports it
  if (const std::optional<storage::ClusterFile>& file = *read) {
    if (!encryptable) return encryptable;
    const auto self = std::ranges::find(file->members, file->node, &model::NodeIdentity::id);
    const std::string address = net::to_string(net::LinkAddress{config.cluster->listen_host, config.cluster->listen_port});
    if (self == file->members.end() || self->link_address == address) return {};
    const auto there = identify_members(**transport, {self->link_address});
    if (there.empty() || there.front().cluster_id != file->cluster_id || there.front().self.id != file->node) return {};
    return model::Failure("this data folder belongs to node " + std::to_string(file->node.value) + ", which is running at " +
                          self->link_address + ". Each node needs a --data-dir and a --node-id of its own, not a copy");
  }
  if (config.access.auth && !keys) {
    return model::Failure(
        std::string("with --auth on, the nodes of a cluster need a common master key: write one with `openssl "
                    "rand -hex 32`, or take the cluster's, and name it with --master-key"));
  }
  // Joining compares the keys too, but by then the folder would be encrypted, and would not open with the right key.
  if (!config.security.encrypt_data.value_or(false)) return {};
  const cluster::NodeProfile own = profile_source(config, keys, true)();
  const auto members = identify_members(**transport, config.cluster->join);
  std::string conflict = (*transport)->refused_for_key() == 0 ? "" : "lacks the master key of the nodes in --join";
  // A new node of an existing cluster may keep its key where the others do, and reports the same problem.
  if (!encryptable && members.empty() && conflict.empty()) {
    return model::Failure(
        encryptable.error() +
        ". A node that joins an existing cluster needs that cluster's key instead, and a running node in --join");
  }
  for (const cluster::IdentifyReply& member : members) {
    conflict = cluster::master_key_conflict(own, member.self.id, member.profile);
    if (conflict.empty()) break;
  }
  if (conflict.empty()) return {};
  return model::Failure("this node " + conflict + ". Give it the cluster's key with --master-key");
}

}  // namespace stator::server
