// Only the partitions of tables with an unfinished index are visited, so a sample costs an idle node little.
#include "actors/node/job_sampler.h"

#include <algorithm>
#include <utility>

#include "api/operations/shared/load_state.h"

namespace stator::actors {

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
    build.done += items - std::min(items, port->upkeep->build_remaining());
  }
  return build;
}

void JobSampler::list_builds(const ClusterView& view, const cluster::ClusterState& state, JobBoard& board) {
  const std::map<std::string, Build> previous = std::exchange(builds_, {});
  for (const auto& [table_name, table] : state.tables) {
    Build build = measure_build(view, state, table);
    if (build.done == build.total) continue;
    const Job job{
        .kind = "index_build", .subject = table.uuid, .table = table_name, .scope = JobScope::kPartitionLeader, .unit = "items"};
    const std::string name = job.name();
    // What another leader has read must not count for this node's rate.
    const auto before = previous.find(name);
    const bool comparable = before != previous.end() && before->second.partitions == build.partitions;
    const uint64_t added = comparable ? build.done - std::min(build.done, before->second.done) : 0;
    board.describe(name, job, "partition");
    board.set_state(name, JobState::kRunning);
    board.set_progress(name, build.done - added, build.total);
    board.add_progress(name, added);
    builds_.emplace(name, std::move(build));
  }
  for (const auto& [name, build] : previous) {
    if (!builds_.contains(name)) board.remove(name);
  }
}

void JobSampler::tick(JobTime now, const ClusterView& view, const os::BackgroundBudget& budget, JobBoard& board) {
  if (now < next_sample_) return;
  next_sample_ = now + std::chrono::seconds(1);
  if (const ClusterView::StatePtr state = view.state()) list_builds(view, *state, board);
  board.sample(now, budget.limits(os::BackgroundClass::kJob));
}

}  // namespace stator::actors
