// One function for each source of problems.
#include "actors/node/health/node_problems.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <set>
#include <string>

#include "actors/metadata/membership.h"
#include "actors/node/disk_pressure.h"
#include "actors/node/health/replica_progress.h"
#include "actors/node/space_use.h"
#include "actors/runtime/clock.h"
#include "api/operations/tables/index_updates.h"
#include "cluster/metadata/fault_tolerance.h"
#include "cluster/metadata/move_plan.h"
#include "cluster/metadata/planner/repair_plan.h"
#include "cluster/metadata/whole_collections.h"
#include "model/text.h"
#include "monitoring/connection_fault.h"
#include "storage/engine/internals/table_cache.h"

namespace stator::actors {
namespace {

using monitoring::node_subject;
using monitoring::ProblemKind;
using monitoring::Problems;

// Jobs also fail during an election.
constexpr std::chrono::seconds kJobFailingAfter{30};
constexpr std::chrono::seconds kWorkWaitingAfter{10};

std::string partition_count(size_t count) { return std::to_string(count) + (count == 1 ? " partition" : " partitions"); }

void add_about_node(ProblemKind kind, model::NodeId node, const std::string& predicate, Problems& problems) {
  problems.push_back(make_problem(kind, node_subject(node.value), node_subject(node.value) + predicate));
}

// Names the command for the table with the most changes, or returns an empty text if none has `bytes_min`.
std::string discard_advice(const std::vector<net::TableSpace>& tables, uint64_t bytes_min) {
  const auto change_bytes = [](const net::TableSpace& space) { return space.stream_bytes + space.unarchived_bytes; };
  const auto largest = std::ranges::max_element(tables, {}, change_bytes);
  if (largest == tables.end() || change_bytes(*largest) < bytes_min) return {};
  return "; `stator space discard " + largest->table + (largest->deleted ? " --deleted" : "") +
         " --before now` frees that table's changes, even those that consumers and the archive have not read";
}

void add_full_disk(const ClusterView& view, const NodeStorage& storage, Problems& problems) {
  constexpr uint64_t kNamedBytesMin = uint64_t{1024} * 1024;
  const std::vector<net::TableSpace> tables = measure_space(view, SpaceScope::kNode).tables;
  const std::string users = net::largest_users_text(tables, kNamedBytesMin, raft_log_bytes(view, storage));
  const std::string details = (users.empty() ? "" : "; the largest users are " + users) + discard_advice(tables, kNamedBytesMin);
  add_about_node(ProblemKind::kDiskFull, view.self(), " refuses writes: its disk is full" + details, problems);
}

void add_local_problems(const ClusterView& view, const NodeStorage& storage, Problems& problems) {
  if (const auto damage = storage.observer.damage())
    add_about_node(ProblemKind::kStorageDamaged, view.self(), " has damaged data: " + *damage, problems);
  if (storage.disk->was_low()) add_full_disk(view, storage, problems);
  if (view.clock.is_skewed())
    add_about_node(ProblemKind::kClockSkewed, view.self(), " leads nothing: its clock is more than a second off", problems);
}

void add_waiting_work(const ClusterView& view, const NodeStorage& storage, Problems& problems) {
  for (const os::WorkWaits::Entry& wait : storage.waits->entries()) {
    if (std::chrono::steady_clock::now() - wait.since < kWorkWaitingAfter) continue;
    const std::string subject = wait.work + " on " + node_subject(view.self().value);
    problems.push_back(make_problem(ProblemKind::kWorkWaiting, subject, subject + " waits for " + wait.cause));
  }
}

void add_lack_of_vector_memory(const ClusterView& view, const NodeStorage& storage, Problems& problems) {
  for (const storage::VectorCacheStatus& cache : storage.vectors->statuses()) {
    if (!cache.lacks_memory) continue;
    const std::string subject = "vector index " + cache.index + " on " + node_subject(view.self().value);
    if (!has_problem(problems, ProblemKind::kVectorMemoryLow, subject))
      problems.push_back(make_problem(ProblemKind::kVectorMemoryLow, subject, subject + " does not fit into memory"));
  }
}

// The open tables serve as a sample of the others. Files that nobody reads need no memory, so the cache must be full too.
void add_lack_of_storage_memory(const ClusterView& view, const NodeStorage& storage, Problems& problems) {
  const storage::TableCache& cache = storage.store->items().engine().table_cache();
  const uint64_t open = cache.tables(), bytes = cache.bytes(), bytes_max = cache.bytes_max();
  uint64_t files = 0;
  for (const auto figures = storage.figures->get(); const storage::Engine::Level& level : figures->item_levels)
    files += level.files;
  if (open == 0 || files <= open + open / 10) return;
  const std::string text = " keeps only " + std::to_string(open) + " of its " + std::to_string(files) + " storage files open";
  const auto megabytes = [](uint64_t size) { return std::to_string(size >> 20U) + " MB"; };
  if (open >= cache.tables_max() / 20 * 19) {
    add_about_node(ProblemKind::kStorageMemoryLow, view.self(), text + ", because of its limit on open files", problems);
  } else if (bytes >= bytes_max / 20 * 19) {
    add_about_node(ProblemKind::kStorageMemoryLow, view.self(),
                   text + ": they need about " + megabytes(bytes / open * files) + " of memory, and have " + megabytes(bytes_max),
                   problems);
  }
}

void add_small_blocks(const ClusterView& view, const NodeStorage& storage, Problems& problems) {
  if (!storage.figures->get()->has_small_blocks) return;
  add_about_node(ProblemKind::kStorageBlocksSmall, view.self(), " has outgrown the block size that it chose at its start",
                 problems);
}

// LoadMonitor reports the collections that are too busy.
void add_collection_problems(const ClusterView& view, const cluster::ClusterState& state, Problems& problems) {
  for (const auto& [id, key] : cluster::find_split_collections(state)) {
    const model::Table* table = state.find(id);
    if (table == nullptr || table->hidden()) continue;
    const std::string subject = "table " + table->name;
    problems.push_back(make_problem(ProblemKind::kCollectionsSplit, subject,
                                    subject +
                                        " has split collections, whose stream records are in order only for each item; one is " +
                                        cluster::describe_collection(key)));
  }
  for (const auto& port : view.led.serving()) {
    const std::string key = port->split_wish().whole_collection();
    const cluster::Partition* partition = key.empty() ? nullptr : state.partitions.get(port->partition());
    const model::Table* table = partition != nullptr ? state.find(partition->table) : nullptr;
    if (table == nullptr || table->hidden() || !cluster::keeps_collection_order(*table)) continue;
    const std::string subject = "partition " + std::to_string(partition->id.value) + " of table " + table->name;
    problems.push_back(
        make_problem(ProblemKind::kCollectionKeptWhole, subject,
                     subject + " exceeds --split-size, but " + cluster::describe_collection(key) + " is kept whole"));
  }
}

struct StageFault {
  const char* hung;
  const char* slow = "";
};
constexpr model::PerStage<StageFault> kStageFaults{{{
    {"its disk completes no syncs", "its disk is much slower than those of its peers"},
    {"its reads from the disk hang or fail", "its disk reads much slower than those of its peers"},
    {"it cannot store items, because its disk completes no writes or has no inodes left",
     "its disk stores items much slower than those of its peers"},
    {"its threads finish no work"},
    {""},  // a slow link is no impairment
}}};

// The other causes in a verdict have kinds of their own.
void add_impairments(const ClusterView& view, const Symptoms& symptoms, Problems& problems) {
  using enum cluster::Impairment;
  const cluster::Verdict verdict = view.verdict();
  if (verdict.has(kDrained)) add_about_node(ProblemKind::kNodeDrained, view.self(), " is drained", problems);
  if (view.is_link_slow(view.self()))
    add_about_node(ProblemKind::kLinkSlow, view.self(),
                   " leaves leaderships to others, because its links are slow or lose packets", problems);
  // Where clients are sent away, background work is the lesser concern.
  if (!symptoms.stalls.background.empty() && symptoms.stalls.stuck.empty() && !verdict.has(kNodeHung))
    add_about_node(ProblemKind::kWorkStalled, view.self(), " makes no progress in " + symptoms.stalls.background, problems);
  const bool stuck = !symptoms.stalls.stuck.empty();
  std::string causes = stuck ? "it is stuck, with no progress in " + symptoms.stalls.stuck : "";
  const auto add = [&](cluster::Impairment cause, const char* text) {
    if (verdict.has(cause)) causes.append(causes.empty() ? "" : ", and ").append(text);
  };
  // A stuck node names the stage even if it has no peers to compare with, or they share its fault.
  const StageFault& fault = kStageFaults[symptoms.stage.value_or(model::Stage::kExecutors)];
  if (stuck && symptoms.stage.value_or(model::Stage::kExecutors) != model::Stage::kExecutors) {
    causes.append(", and ").append(verdict.has(kDiskSlow) ? fault.slow : fault.hung);
  } else if (!stuck) {
    add(kNodeHung, fault.hung);
    add(kDiskSlow, fault.slow);
  }
  add(kMetadataStale, "its copy of the metadata is out of date");
  // The comparison of settings names the missing key, so the same mistake is not listed twice.
  const auto settings =
      std::ranges::find_if(problems, [](const auto& problem) { return problem.is(ProblemKind::kSettingsDiffer); });
  if (settings == problems.end()) {
    add(kKeysUnusable, "it lacks the master key of the users' secrets");
  } else if (verdict.has(kKeysUnusable)) {
    settings->text += "; it takes no clients, because it cannot open the users' secrets";
  }
  if (causes.empty()) return;
  add_about_node(ProblemKind::kNodeImpaired, view.self(), " is impaired: " + causes, problems);
  // With the other causes its replicas still count, and a rolling restart may be the remedy.
  problems.back().blocks_restarts = stuck || verdict.has_any({kNodeHung, kMetadataStale});
}

// Returns an empty text if the link to the peer works, or has not been tried yet.
std::string link_failure_of(const ClusterView& view, model::NodeId peer) {
  const net::Mesh* link = view.link();
  if (link == nullptr) return {};
  const auto failures = link->stats().failures.get();
  const auto found = failures->find(peer);
  return found == failures->end() ? std::string() : found->second;
}

void add_member_problems(const ClusterView& view, const cluster::ClusterState& state, Problems& problems) {
  const std::string self = node_subject(view.self().value);
  if (!view.has_majority())
    problems.push_back(make_problem(ProblemKind::kMajorityLost, {}, self + " does not reach a majority of the cluster"));
  for (const auto& [id, node] : state.nodes) {
    if (view.is_up(id)) continue;
    add_about_node(ProblemKind::kNodeDown, id, " is unreachable", problems);
    explain_connection_error("it", link_failure_of(view, id), problems.back());
  }
  for (const auto& [id, progress] : rebuilding_nodes(view)) {
    const std::string count = std::to_string(progress.rebuilt) + " of " + std::to_string(progress.replicas);
    if (view.is_up(id)) add_about_node(ProblemKind::kRebuilding, id, ": rebuilding, " + count, problems);
  }
}

// Both ends use the same words, so that their reports count as one problem.
void add_broken_links(const ClusterView& view, Problems& problems) {
  const net::Mesh* link = view.link();
  if (link == nullptr) return;
  for (const auto& [peer, relay] : link->relays()) {
    const std::string subject = "link between " + node_subject(std::min(peer, view.self()).value) + " and " +
                                node_subject(std::max(peer, view.self()).value);
    const std::string text = "the " + subject + " is broken or loses packets; " + node_subject(relay.value) + " relays";
    problems.push_back(make_problem(ProblemKind::kLinkBroken, subject, text));
    if (const std::string failure = link_failure_of(view, peer);
        is_rejected_certificate(monitoring::classify_connection_error(failure)))
      explain_connection_error(node_subject(peer.value), failure, problems.back());
  }
}

void add_missing_leaders(const ClusterView& view, const cluster::ClusterState& state, Problems& problems) {
  if (!view.alone() && !view.metadata_leader())
    problems.push_back(make_problem(ProblemKind::kNoLeader, "metadata", "the metadata has no leader"));
  std::map<model::TableId, size_t> leaderless;
  for (const auto& [id, partition] : state.partitions) {
    // A single process holds no elections: its partitions only lack a leader while they are being opened, or are damaged.
    if (view.alone() ? view.replicas.find(id).damaged() : !view.has_leader(id)) ++leaderless[partition.table];
  }
  for (const auto& [id, count] : leaderless) {
    const model::Table* table = state.find(id);
    if (table == nullptr || api::status_at(*table, model::Stamp{wall_clock_micros()}) == model::TableStatus::kCreating) continue;
    const std::string subject = "table " + table->name;
    problems.push_back(
        make_problem(ProblemKind::kNoLeader, subject, subject + " has " + partition_count(count) + " without a leader"));
  }
}

// Of the partitions that are led here.
std::map<model::NodeId, size_t> count_lagging_replicas(const ClusterView& view, const cluster::ClusterState& state) {
  std::map<model::NodeId, size_t> lagging;
  for (const HeldReplicas::Held& here : view.replicas.all()) {
    const cluster::Partition* partition = here.serving() ? state.partitions.get(here.partition) : nullptr;
    if (partition == nullptr) continue;
    for (const auto& [replica, entries] : here.port->member_lags()) {
      const auto place = std::ranges::find(partition->replicas, replica, &cluster::ReplicaPlace::id);
      if (place == partition->replicas.end()) continue;
      const auto member = cluster::abilities_of({.verdict = view.verdict_of(place->node), .lag = entries});
      if (member.votes && !member.is_current) ++lagging[place->node];
    }
  }
  return lagging;
}

void add_replication_problems(const ClusterView& view, const cluster::ClusterState& state, Problems& problems) {
  for (const auto& [node, count] : count_lagging_replicas(view, state)) {
    const std::string subject = node_subject(node.value);
    if (has_problem(problems, ProblemKind::kNodeDown, subject) || has_problem(problems, ProblemKind::kRebuilding, subject))
      continue;
    add_about_node(ProblemKind::kUnderReplicated, node, " is behind in " + partition_count(count), problems);
  }
  const cluster::ClusterHealth health = observe_health(view);
  if (health.moving != 0)
    problems.push_back(
        make_problem(ProblemKind::kReplicasMoving, {}, "replicas are moving in " + partition_count(health.moving)));
  if (std::ranges::any_of(problems, &monitoring::Problem::blocks_restarts)) return;
  if (health.under_replicated != 0 || !view.fully_replicated())
    problems.push_back(make_problem(ProblemKind::kUnderReplicated, {}, "some replicas are not up to date yet"));
}

void add_process_problems(const ClusterView& view, const cluster::ClusterState& state, Problems& problems) {
  std::set<std::string> builds;
  for (const auto& [id, node] : state.nodes) {
    if (node.phase == cluster::NodePhase::kMember && !node.version.empty()) builds.insert(node.version);
    if (const cluster::CrashHistory history = view.peers.of(id)->history; history.keeps_crashing(steady_millis())) {
      const std::string count = std::to_string(history.crashes());
      add_about_node(ProblemKind::kNodeCrashing, id,
                     " has crashed " + count + " times in a row, so it has to wait for its leaderships", problems);
    }
    std::set<std::string> claimants;
    for (const cluster::JoinRequest& claim : view.metadata.claims.on(id)) {
      if (claim.self.incarnation != node.incarnation) claimants.insert("the process at " + claim.self.link_address);
    }
    if (!claimants.empty())
      add_about_node(ProblemKind::kNodeIdClaimed, id, "'s id is claimed by " + model::joined(claimants, " and "), problems);
  }
  if (builds.size() > 1)
    problems.push_back(
        make_problem(ProblemKind::kBuildsDiffer, {}, "the nodes run different builds: " + model::joined(builds, ", ")));
}

// Below log format 11, nodes of 0.2.0 send some internal operations in forms that this release does not read. Any leader of group
// 0 that runs this release ends that by raising the format.
void add_unfinalized_upgrade(const ClusterView& view, const cluster::ClusterState& state, Problems& problems) {
  const auto leader = state.nodes.find(view.metadata_leader());
  if (state.active_version >= cluster::kWrittenFormatVersionMin || leader == state.nodes.end()) return;
  if (leader->second.formats_max != cluster::kWrittenFormatVersionMin) return;
  problems.push_back(make_problem(ProblemKind::kBuildsDiffer, "log format",
                                  "the upgrade to 0.2.0 was never finalized, so index builds and other jobs may wait: restart "
                                  "the remaining nodes with the new version now"));
}

// The leader of group 0 has the newest reports, and is the one that acts on them.
void add_placement_problems(const ClusterView& view, const cluster::ClusterState& state, Problems& problems) {
  if (cluster::moves_paused(state))
    problems.push_back(make_problem(ProblemKind::kMovesPaused, {}, "moves are paused, so dead nodes are not rebuilt"));
  if (!view.metadata.is_serving()) return;
  const cluster::Sight sight = observe_folders(view, state);
  if (std::string text = cluster::find_missing_space(state, sight).text(); !text.empty())
    problems.push_back(make_problem(ProblemKind::kNoRoomForReplicas, {}, std::move(text)));
  const auto is_live = [](const auto& node) { return node.second.live; };
  if (std::ranges::any_of(problems, &monitoring::Problem::blocks_restarts) || !std::ranges::all_of(sight.nodes, is_live)) return;
  if (std::string text = cluster::describe_low_tolerance(state, sight); !text.empty())
    problems.push_back(make_problem(ProblemKind::kFaultToleranceLow, {}, std::move(text)));
}

void add_failing_jobs(const ClusterView& view, const JobBoard& board, Problems& problems) {
  const auto has = [&](ProblemKind kind) { return has_problem(problems, kind); };
  if (has(ProblemKind::kMajorityLost) || has(ProblemKind::kNoLeader) || has(ProblemKind::kStorageDamaged)) return;
  const bool lacks_region = has(ProblemKind::kRegionCut) || has(ProblemKind::kRegionUnreachable);
  for (const auto& [name, job] : board.failing(kJobFailingAfter)) {
    if (lacks_region && job.actor == "regions") continue;
    const std::string subject =
        "job " + name + (job.table.empty() ? "" : " of table " + job.table) + " on " + node_subject(view.self().value);
    problems.push_back(make_problem(ProblemKind::kJobFailing, subject, subject + " keeps failing: " + job.last_error));
  }
}

}  // namespace

void add_node_problems(const ClusterView& view, const NodeStorage& storage, const JobBoard& board, const Symptoms& symptoms,
                       Problems& problems) {
  add_local_problems(view, storage, problems);
  add_impairments(view, symptoms, problems);
  add_waiting_work(view, storage, problems);
  add_lack_of_vector_memory(view, storage, problems);
  add_lack_of_storage_memory(view, storage, problems);
  add_small_blocks(view, storage, problems);
  const ClusterView::StatePtr state = view.state();
  if (state) add_collection_problems(view, *state, problems);
  if (state && view.alone()) add_missing_leaders(view, *state, problems);
  if (state && state->bootstrapped() && !view.alone()) {
    add_member_problems(view, *state, problems);
    add_broken_links(view, problems);
    add_missing_leaders(view, *state, problems);
    add_replication_problems(view, *state, problems);
    add_process_problems(view, *state, problems);
    add_unfinalized_upgrade(view, *state, problems);
    add_placement_problems(view, *state, problems);
  }
  add_failing_jobs(view, board, problems);
}

}  // namespace stator::actors
