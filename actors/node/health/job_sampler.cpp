// Only the partitions of tables with an unfinished index are visited, so a sample costs an idle node little.
#include "actors/node/health/job_sampler.h"

#include <algorithm>
#include <utility>

#include "actors/backup/archive_jobs.h"
#include "api/operations/shared/archive_record.h"
#include "api/operations/shared/load_state.h"
#include "cluster/metadata/state_view.h"
#include "monitoring/problems.h"
#include "os/work_waits.h"

namespace stator::actors {
namespace {

// Shorter waits are part of every build.
constexpr std::chrono::seconds kBuildWaitShownAfter{3};

std::string find_build_wait(const os::WorkWaits& waits, const std::string& table) {
  const auto now = std::chrono::steady_clock::now();
  for (const os::WorkWaits::Entry& wait : waits.entries()) {
    if (wait.indexed_table == table && now - wait.since >= kBuildWaitShownAfter) return wait.cause;
  }
  return {};
}

std::string build_wait_prefix(model::NodeId node) {
  return "The index build on " + monitoring::node_subject(node.value) + " waits for ";
}

// Several nodes may build parts of an index, but DescribeTable shows one reason. So that they do not overwrite each other, a
// reason belongs to the node that it names for as long as that node is up.
void publish_build_wait(const ClusterView& view, const cluster::ClusterState& state, NodeContext& node, const std::string& job,
                        const std::string& cause) {
  const std::string published = api::find_wait_reason(cluster::StateView(state), job);
  for (const auto& [id, member] : state.nodes) {
    if (id != view.self() && view.is_up(id) && published.starts_with(build_wait_prefix(id))) return;
  }
  publish_wait_reason(node, job, cause.empty() ? "" : build_wait_prefix(view.self()) + cause);
}

}  // namespace

JobSampler::Build JobSampler::measure_build(const ClusterView& view, const cluster::ClusterState& state,
                                            const model::Table& table) {
  Build build;
  const auto indexes = static_cast<uint64_t>(std::ranges::count_if(table.global_indexes, &model::GlobalIndex::backfilling));
  if (indexes == 0 || table.index_of || table.deleted != model::Stamp{} || api::awaits_items(table)) return build;
  for (const cluster::Partition* partition : state.partitions_of(table.id)) {
    const auto port = view.replicas.find(partition->id).port;
    if (!port || !port->leads()) continue;
    const uint64_t items = indexes * port->totals().items.items;
    build.partitions.push_back(partition->id);
    build.total += items;
    build.done += items - std::min(items, port->upkeep()->build_remaining());
  }
  return build;
}

void JobSampler::list_builds(const ClusterView& view, const cluster::ClusterState& state, const os::WorkWaits& waits,
                             NodeContext& node, JobBoard& board) {
  const std::map<std::string, Build> previous = std::exchange(builds_, {});
  for (const auto& [table_name, table] : state.tables) {
    if (std::ranges::none_of(table.global_indexes, &model::GlobalIndex::backfilling)) continue;
    Build build = measure_build(view, state, table);
    const Job job{
        .kind = "index_build", .subject = table.uuid, .table = table_name, .scope = JobScope::kPartitionLeader, .unit = "items"};
    const std::string name = job.name();
    const std::string cause = find_build_wait(waits, table_name);
    publish_build_wait(view, state, node, name, cause);
    if (build.done == build.total && cause.empty()) continue;
    // What another leader has read must not count for this node's rate.
    const auto before = previous.find(name);
    const bool comparable = before != previous.end() && before->second.partitions == build.partitions;
    const uint64_t added = comparable ? build.done - std::min(build.done, before->second.done) : 0;
    board.describe(name, job, "partition");
    board.set_state(name, JobState::kRunning);
    board.set_wait(name, cause);
    board.set_progress(name, build.done - added, build.total);
    board.add_progress(name, added);
    builds_.emplace(name, std::move(build));
  }
  for (const auto& [name, build] : previous) {
    if (builds_.contains(name)) continue;
    board.remove(name);
    publish_build_wait(view, state, node, name, {});
  }
}

void JobSampler::tick(JobTime now, const ClusterView& view, const NodeStorage& storage, NodeContext& node, JobBoard& board) {
  if (now < next_sample_) return;
  next_sample_ = now + std::chrono::seconds(1);
  if (const ClusterView::StatePtr state = view.state()) list_builds(view, *state, *storage.waits, node, board);
  board.sample(now, storage.background->limits(os::BackgroundClass::kJob));
}

}  // namespace stator::actors
