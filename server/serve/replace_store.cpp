// Asking the cluster, and wiping (replace_store.h).
#include "server/serve/replace_store.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <chrono>
#include <string>
#include <vector>

#include "cluster/wire/init_messages.h"
#include "server/remote/link_init_transport.h"
#include "server/serve/stop_signals.h"
#include "storage/files/cluster_file.h"
#include "storage/files/damage_mark.h"
#include "storage/files/layout.h"

namespace stator::server {
namespace {

using Clock = std::chrono::steady_clock;
using State = cluster::AdministerState;

constexpr auto kPatience = std::chrono::seconds(20);  // then the others may be waiting for this node's vote
constexpr auto kCallTimeout = std::chrono::milliseconds(3'000);
constexpr auto kAskAgain = std::chrono::milliseconds(200);

// Whom to ask, and what.
struct Question {
  storage::ClusterFile file;
  cluster::AdministerRequest request;
  std::vector<net::LinkAddress> peers;
};

model::Result<Question, std::string> make_question(storage::DataFolder& folder, const ServeConfig& config) {
  auto file = storage::read_cluster_file(folder.files(), folder.path());
  if (file && !*file) file = storage::read_former_cluster(folder.files(), folder.path());
  if (!file) return model::Failure(file.error().text());
  if (!*file) return model::Failure(std::string("the data folder does not say which cluster it belongs to"));
  Question out;
  out.file = **file;
  out.request = {cluster::AdministerVerb::kCondemn, out.file.node, {}};
  if (!cluster::from_hex(folder.incarnation(), out.request.incarnation))
    return model::Failure(std::string("the data folder has no incarnation"));
  std::vector<std::string> addresses = config.cluster->join;
  for (const model::NodeIdentity& member : out.file.members) {
    if (member.id != out.file.node) addresses.push_back(member.link_address);
  }
  for (const std::string& address : addresses) {
    auto parsed = net::parse_link_address(address);
    if (parsed && std::find(out.peers.begin(), out.peers.end(), *parsed) == out.peers.end()) out.peers.push_back(*parsed);
  }
  if (out.peers.empty()) return model::Failure(std::string("no other node is known: start it with --join"));
  return out;
}

StoreReplaced refused(const std::string& why) {
  spdlog::critical("the damaged data folder is not replaced: {}. To rebuild the node, move it aside and keep it", why);
  return StoreReplaced::kRefused;
}

// Until group 0 agrees.
StoreReplaced ask(const Question& question, std::string_view version, const ServeConfig& config,
                  const std::shared_ptr<const model::MasterKeys>& keys) {
  auto transport = LinkInitTransport::start(kCallTimeout, version, config, keys);
  if (!transport) return refused(transport.error());
  std::string told;
  const auto end = Clock::now() + kPatience;
  for (size_t turn = 0; Clock::now() < end; ++turn) {
    const net::LinkAddress& peer = question.peers[turn % question.peers.size()];
    auto reply = (*transport)->administer(peer, question.request);
    if (reply && reply->state == State::kDone) return StoreReplaced::kWiped;
    if (reply && reply->state == State::kUnderWay && reply->left == 0) return StoreReplaced::kSound;
    if (reply && reply->state == State::kRefused) return refused(reply->text);
    const std::string text = reply ? reply->text : net::to_string(peer) + " does not answer";
    if (text != told && !text.empty()) spdlog::warn("the damaged data folder is kept for now: {}", text);
    told = text;
    if (server_stop_signal_came(kAskAgain)) return StoreReplaced::kStopped;
  }
  return StoreReplaced::kNotYet;
}

}  // namespace

StoreReplaced replace_damaged_store(storage::FileSystem& files, ServeConfig& config, std::string_view version,
                                    const std::shared_ptr<const model::MasterKeys>& keys, std::vector<model::ReplicaId>& replaced) {
  // The last process may have been killed while it wiped the folder, or before it was back in the cluster.
  auto former = storage::read_former_cluster(files, config.data_dir);
  const bool begun = !former || former->has_value();
  if (!begun && !storage::damage_mark(files, config.data_dir)) return StoreReplaced::kSound;
  auto folder = storage::DataFolder::open(files, config.data_dir);  // finishes a wipe
  if (!folder) return refused(folder.error().text());
  const auto damage = storage::damage_mark(files, config.data_dir);
  if (!damage) {
    auto current = storage::read_cluster_file(files, config.data_dir);
    if (!current || current->has_value()) return StoreReplaced::kSound;
  }
  auto asked = make_question(**folder, config);
  if (!asked) return refused(asked.error());
  if (damage) {
    asked->request.replicas = storage::marked_replicas(files, config.data_dir);
    spdlog::error("the data folder is damaged: asking the cluster for permission to replace {}. {}",
                  asked->request.replicas.empty() ? "it" : "the replicas that lost rows", *damage);
    const StoreReplaced answer = ask(*asked, version, config, keys);
    if (answer == StoreReplaced::kSound) {
      replaced = asked->request.replicas;
      if (auto removed = storage::remove_damage_mark(files, config.data_dir); !removed) return refused(removed.error().text());
    }
    if (answer != StoreReplaced::kWiped) return answer;
    if (auto kept = storage::keep_former_cluster(files, config.data_dir, asked->file); !kept) return refused(kept.error().text());
    if (auto wiped = (*folder)->wipe(); !wiped) return refused(wiped.error().text());
  }
  config.cluster->node_id = asked->request.node.value;
  config.cluster->join.clear();
  for (const net::LinkAddress& peer : asked->peers) config.cluster->join.push_back(net::to_string(peer));
  spdlog::warn("the damaged data folder was wiped: this node is rebuilt from its peers");
  return StoreReplaced::kWiped;
}

}  // namespace stator::server
