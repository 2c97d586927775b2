// Questions that span the parts of a ClusterView.
#include "actors/metadata/cluster_view.h"

#include <algorithm>
#include <utility>

#include "actors/runtime/clock.h"
#include "api/wire/index_writes_wire.h"
#include "consumers/group_plan.h"
#include "os/random.h"

namespace stator::actors {
namespace {

constexpr model::NodeId kOnlyNode{1};
constexpr std::chrono::milliseconds kBarrierCallTimeout{500};

}  // namespace

ClusterView::ClusterView(std::optional<ClusterOptions> cluster, uint32_t readable_format, std::function<bool()> store_damaged,
                         monitoring::Metrics& metrics)
    : options(std::move(cluster)),
      formats_max(readable_format),
      boot_epoch(os::random<uint64_t>()),
      monitor(replicas, leaders, connections, !options, metrics),
      barrier([this](MetadataBarrier::Asked asked) { ask_for_barrier(std::move(asked)); }),
      self_(options ? options->node : kOnlyNode),
      store_damaged_(std::move(store_damaged)) {}

bool ClusterView::has_leader(model::PartitionId partition) const {
  return alone() ? replicas.find(partition).serving() : bool(leaders.find(partition));
}

// Damage counts from the moment it is found: the cluster must not give up another copy in the meantime.
cluster::Verdict ClusterView::verdict() const {
  cluster::Verdict own = verdicts.own;
  own.set(cluster::Impairment::kStorageDamaged, store_damaged_());
  return own;
}

// An earlier version sends no verdict, and that of a peer which has just connected may not have arrived yet.
cluster::Verdict ClusterView::verdict_of(model::NodeId node) const {
  if (node == self()) return verdict();
  const cluster::Verdict reported = verdicts.report_of(node).verdict;
  return reported.sound() && members.health()->clock_astray(node) ? cluster::Verdict{cluster::Impairment::kUnspecified}
                                                                  : reported;
}

consumers::IdleMembers::Peers ClusterView::idle_member_peers() const {
  const auto all_listen = [this] {
    if (alone()) return true;
    // Over a connection that comes and goes, a peer could miss the reports for as long as it waits for a member.
    const int64_t since = steady_millis() - std::chrono::milliseconds(consumers::GroupPlan::kSilenceMax).count();
    const StatePtr known = state();
    return known && known->active_version >= consumers::kIdleMembersFormatVersion &&
           connections.all_up_since(*known, self(), since);
  };
  return {[this](uint64_t member) { return connections.any_reports_idle(member); }, all_listen};
}

bool ClusterView::connected(model::NodeId node) const {
  const net::Mesh* current = link;
  return current != nullptr && current->connected(node);
}

bool ClusterView::fully_replicated() const {
  if (!state() || (metadata.serving && !metadata.complete)) return false;
  return std::ranges::all_of(
      replicas.all(), [](const HeldReplicas::Held& held) { return held.port && (!held.port->leads() || held.port->complete); });
}

cluster::Member ClusterView::self_member() const {
  cluster::Member member;
  member.id = self();
  member.incarnation = incarnation;
  member.link_address = net::to_string(options->listen);
  member.client_address = options->client_address;
  member.admin_address = options->admin_address;
  member.zone = options->zone;
  if (const auto file = members.file()) member.metadata_replica = file->metadata_replica;
  return member;
}

net::LinkIdentity ClusterView::identity() const {
  net::LinkIdentity identity;
  static_cast<model::NodeIdentity&>(identity) = self_member();
  if (const auto file = members.file()) identity.cluster_id = file->cluster_id;
  const StatePtr current = state();
  identity.boot_epoch = boot_epoch;
  identity.formats_min = cluster::kLogFormatVersionMin;
  identity.formats_max = formats_max;
  identity.active_version = current ? current->active_version : cluster::kLogFormatVersionMin;
  identity.features =
      api::wire::kReadsIndexWrites | cluster::kReadsStatements | cluster::kReadsHealthReports | cluster::kReadsJobLeases;
  identity.version = options->version;
  return identity;
}

void ClusterView::relay(model::NodeId to, uint16_t kind, const net::LinkBody& body,
                        std::chrono::steady_clock::time_point deadline, net::Reply reply) const {
  const auto left = std::chrono::duration_cast<std::chrono::milliseconds>(deadline - std::chrono::steady_clock::now());
  link.load()->call(to, kind, *body, left,
                    [reply = std::move(reply)](model::Result<net::LinkBody, net::CallError> answer) mutable {
                      if (answer.ok()) return reply(std::string(**answer));
                      reply(model::Failure(answer.error().text));
                    });
}

void ClusterView::ask_for_barrier(MetadataBarrier::Asked asked) {
  ticks.raise();  // further rounds may have to wait for a tick
  const model::NodeId leader = metadata_leader();
  if (!leader || !metadata.started) return asked(std::nullopt);
  if (leader == self()) {
    return metadata.mailbox->push(ReadCall{[this, asked = std::move(asked)](const api::Error* error) {
      asked(error != nullptr ? std::nullopt : std::optional(metadata.applied.load()));
    }});
  }
  link.load()->call(leader, static_cast<uint16_t>(cluster::FrameKind::kBarrier), {}, kBarrierCallTimeout,
                    [asked = std::move(asked)](model::Result<net::LinkBody, net::CallError> answer) {
                      if (!answer.ok()) return asked(std::nullopt);
                      auto index = cluster::decode_barrier(**answer);
                      asked(index.ok() ? std::optional(*index) : std::nullopt);
                    });
}

}  // namespace stator::actors
