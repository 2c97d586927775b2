// Settings change only with a restart, so each process is asked once. Master keys can be reloaded, and are asked for again.
#include "actors/node/health/agreement_check.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <chrono>

#include "actors/metadata/metadata_actor.h"
#include "actors/runtime/clock.h"
#include "cluster/metadata/agreement.h"
#include "model/text.h"

namespace stator::actors {
namespace {

constexpr std::chrono::seconds kProfileCallTimeout{2};
constexpr std::chrono::seconds kProfileRefreshPerPeer{1};  // one call a second, whatever the size of the cluster
constexpr int64_t kAwaitProfileMillis = 10'000;            // of a node that has not been reached since this one started

}  // namespace

std::vector<Job> AgreementCheck::jobs() {
  if (view_.alone() || !view_.config.cluster->profile) return {};
  keeps_stream_records_ = true;
  return {cluster_job(view_, 25, {.kind = "settings_check", .step = [this](const JobStep& step) {
                                    const ClusterView::StatePtr state = view_.state();
                                    if (state && state->bootstrapped()) compare(*state);
                                    ask_peers(step);
                                  }})};
}

void AgreementCheck::ask_peers(const JobStep& step) {
  const auto peers = view_.peers.snapshot();
  const auto known = std::ranges::count_if(*peers, [](const auto& peer) { return peer.second.settings.has_value(); });
  const auto refreshed_after = step.started() - kProfileRefreshPerPeer * known;
  const std::vector<std::string> own_keys = view_.config.cluster->profile().master_keys;
  for (const auto& [id, peer] : *peers) {
    if (!peer.connection) continue;
    const uint64_t epoch = peer.connection->identity.boot_epoch;
    if (const auto& last = peer.settings; last && last->boot_epoch == epoch) {
      if (!last->profile.needs_master_key || (last->asked > refreshed_after && last->own_master_keys == own_keys)) continue;
    }
    const auto record = [this, step, own_keys, node = id, epoch](const model::Result<net::LinkBody, net::CallError>& response) {
      if (!response.ok()) return;  // the next step asks again, and a lost peer is a problem of its own
      const auto reply = cluster::decode_identify_reply(**response);
      if (!reply.ok()) return step.fail("the settings of node " + std::to_string(node.value) + " could not be read");
      view_.peers.record_settings(node, {reply->profile, epoch, step.started(), own_keys});
    };
    view_.link()->call(id, cluster::kIdentify, {}, kProfileCallTimeout, record);
  }
}

void AgreementCheck::compare(const cluster::ClusterState& state) {
  const cluster::NodeProfile own = view_.config.cluster->profile();
  cluster::NodeProfiles members;
  cluster::NodeProfiles connected;
  size_t unknown = 0;
  bool awaits_some = false;
  for (const auto peers = view_.peers.snapshot(); const auto& [id, node] : state.nodes) {
    if (id == view_.self() || node.phase == cluster::NodePhase::kAway) continue;
    const PeerState& peer = peers->of(id);
    if (!peer.settings) {
      ++unknown;
      awaits_some = awaits_some || peer.silent_millis(steady_millis()) < kAwaitProfileMillis;
      continue;
    }
    cluster::NodeProfile& profile = members[id] = peer.settings->profile;
    // A response from before this node's own reload may be two steps of a key rotation behind, and show a false conflict.
    if (peer.settings->own_master_keys != own.master_keys) profile.needs_master_key = false;
    if (peer.connection) connected.emplace(id, profile);
  }
  differs_from_majority_ = cluster::differs_from_majority(own, connected, state.nodes.size());
  peer_retention_micros_ = cluster::longest_retention_s(members) * 1'000'000;
  // A node that starts long before the others must not delete records between their arrival and their first response.
  keeps_stream_records_ = awaits_some || unknown > members.size() || cluster::has_shorter_retention(own, members);
  const std::string text = model::joined(cluster::describe_differences(own, members), "; it ");
  if (text == *differences_.get()) return;
  differences_.set(text);
  if (text.empty()) return spdlog::info("this node's settings agree with those of most other nodes");
  spdlog::warn("this node {}", text);
}

void AgreementCheck::add_problems(monitoring::Problems& problems) const {
  const auto text = differences_.get();
  if (text->empty()) return;
  const std::string subject = monitoring::node_subject(view_.self().value);
  problems.push_back(make_problem(monitoring::ProblemKind::kSettingsDiffer, subject, subject + " " + *text));
}

}  // namespace stator::actors
