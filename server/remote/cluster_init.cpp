// Identify all, decide, bootstrap.
#include "server/remote/cluster_init.h"

#include <algorithm>

#include "cluster/log/partition.h"
#include "cluster/metadata/agreement.h"
#include "model/assert.h"

namespace stator::server {
namespace {

using Kind = InitOutcome::Kind;
using Peers = std::vector<net::LinkAddress>;
using Identities = std::vector<cluster::IdentifyReply>;  // in the order of the peers

std::string named(const cluster::IdentifyReply& reply, const net::LinkAddress& peer) {
  return "node " + std::to_string(reply.self.id.value) + " (" + net::to_string(peer) + ")";
}

InitOutcome refused(std::string text) { return {Kind::kRefused, std::move(text), {}}; }

std::optional<InitOutcome> check_numbers(const Identities& found, const Peers& peers) {
  for (size_t i = 0; i < found.size(); ++i) {
    if (!found[i].self.id) {
      return refused(net::to_string(peers[i]) + " has no node id and waits to join a cluster: start each of a "
                     "new cluster's nodes with a --node-id, or leave this one out of --peers");
    }
    for (size_t j = 0; j < i; ++j) {
      if (found[i].self.id != found[j].self.id) continue;
      return refused(net::to_string(peers[j]) + " and " + net::to_string(peers[i]) + " are both node " +
                     std::to_string(found[i].self.id.value) + ": start each with a --node-id of its own");
    }
  }
  return std::nullopt;
}

std::optional<InitOutcome> check_master_keys(const Identities& found, const Peers& peers) {
  for (size_t i = 0; i < found.size(); ++i) {
    for (size_t j = 0; j < i; ++j) {
      const std::string conflict = cluster::master_key_conflict(found[i].profile, found[j].self.id, found[j].profile);
      if (conflict.empty()) continue;
      return refused(named(found[i], peers[i]) + " " + conflict + ": give all nodes the same --master-key. A node with " +
                     "--encrypt-data also needs its present key, on the second line");
    }
  }
  return std::nullopt;
}

// The first peer that is in a cluster; a refusal where two are in different ones.
model::Result<const cluster::IdentifyReply*, InitOutcome> find_cluster(const Identities& found,
                                                                       const Peers& peers) {
  const cluster::IdentifyReply* first = nullptr;
  for (size_t i = 0; i < found.size(); ++i) {
    if (!found[i].initialised()) continue;
    if (first == nullptr) {
      first = &found[i];
    } else if (found[i].cluster_id != first->cluster_id) {
      const size_t other = static_cast<size_t>(first - found.data());
      return model::Failure(
          refused(named(*first, peers[other]) + " is of cluster " + cluster::to_hex(first->cluster_id) +
                  " and " + named(found[i], peers[i]) + " of " + cluster::to_hex(found[i].cluster_id) +
                  ": two clusters cannot be merged; name the nodes of one, or give the nodes "
                  "that are to join it a new --data-dir"));
    }
  }
  return first;
}

cluster::BootstrapRequest make_bootstrap(const Identities& found, const cluster::ClusterId& id) {
  cluster::BootstrapRequest bootstrap;
  bootstrap.cluster_id = id;
  for (const cluster::IdentifyReply& reply : found) {
    bootstrap.members.push_back(reply.self);
    bootstrap.members.back().metadata_replica = model::ReplicaId(reply.self.id.value);
  }
  std::sort(bootstrap.members.begin(), bootstrap.members.end(),
            [](const cluster::Member& a, const cluster::Member& b) { return a.id < b.id; });
  return bootstrap;
}

// A node that the cluster has just admitted is on its list too, but must wait for the log as a learner.
bool is_founder(const cluster::Member& self, const std::vector<cluster::Member>& members) {
  return std::any_of(members.begin(), members.end(), [&](const cluster::Member& member) {
    return member.id == self.id && member.incarnation == self.incarnation &&
           member.metadata_replica.value < cluster::kFirstLateMetadataReplica;
  });
}

// Nothing where it is done. An answer may be lost although it was: a node that enters a cluster ends its
// connections.
std::optional<InitOutcome> bootstrap_one(InitTransport& transport, const net::LinkAddress& peer,
                                         const cluster::IdentifyReply& before,
                                         const cluster::BootstrapRequest& bootstrap) {
  const auto reply = transport.bootstrap(peer, bootstrap);
  if (reply && reply->done) return std::nullopt;
  const auto after = transport.identify(peer);
  const bool took_it = after && after->cluster_id == bootstrap.cluster_id;
  if (!reply && took_it) return std::nullopt;
  // Somebody else may have been faster: the next attempt finds that cluster, and goes on with it or refuses to make one of two.
  const bool took_another = after && after->initialised() && !took_it;
  if (reply && !took_another) return refused(named(before, peer) + " refuses: " + reply->reason);
  const std::string why = reply ? reply->reason : reply.error();
  return InitOutcome{Kind::kAgain, named(before, peer) + " refused it (" + why + ")", {}};
}

}  // namespace

InitOutcome attempt_init(InitTransport& transport, const Peers& peers, const cluster::ClusterId& fresh_id) {
  STATOR_ASSERT(!peers.empty(), "somebody has to be asked");
  Identities found;
  for (const net::LinkAddress& peer : peers) {
    auto reply = transport.identify(peer);
    if (!reply) {
      return {Kind::kAgain,
              net::to_string(peer) + " cannot be asked (" + reply.error() +
                  "). All of --peers must be running, and nodes with --cluster-tls need --certs",
              {}};
    }
    found.push_back(std::move(*reply));
  }
  if (auto wrong = check_numbers(found, peers)) return std::move(*wrong);
  const auto existing = find_cluster(found, peers);
  if (!existing) return existing.error();
  if (auto wrong = *existing == nullptr ? check_master_keys(found, peers) : std::nullopt) return std::move(*wrong);
  const cluster::BootstrapRequest bootstrap =
      *existing != nullptr ? cluster::BootstrapRequest{(*existing)->cluster_id, (*existing)->members}
                           : make_bootstrap(found, fresh_id);

  size_t bootstrapped = 0;
  std::string newcomers;
  for (size_t i = 0; i < found.size(); ++i) {
    if (found[i].initialised()) continue;
    if (!is_founder(found[i].self, bootstrap.members)) {
      newcomers += "; " + named(found[i], peers[i]) + " is not a member yet and joins by itself";
      continue;
    }
    if (auto wrong = bootstrap_one(transport, peers[i], found[i], bootstrap)) return std::move(*wrong);
    ++bootstrapped;
  }
  const std::string cluster = "cluster " + cluster::to_hex(bootstrap.cluster_id);
  if (bootstrapped == 0)
    return {Kind::kAlready, cluster + " is already initialised" + newcomers, bootstrap.cluster_id};
  const std::string count = std::to_string(bootstrapped) + (bootstrapped == 1 ? " node" : " nodes");
  return {Kind::kInitialised, cluster + " is initialised: " + count + newcomers, bootstrap.cluster_id};
}

std::string find_node_without_leader(InitTransport& transport, const Peers& peers) {
  for (const net::LinkAddress& peer : peers) {
    const auto reply = transport.identify(peer);
    if (!reply) return net::to_string(peer) + " does not answer: " + reply.error();
    if (reply->initialised() && reply->awaits_leader)
      return named(*reply, peer) + " has found no leader: check that the nodes can reach each other's --cluster-addr";
  }
  return {};
}

}  // namespace stator::server
