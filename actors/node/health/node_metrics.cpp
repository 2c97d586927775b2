// The metrics that nobody keeps up to date, so they are computed for each scrape.
#include <algorithm>
#include <map>
#include <utility>

#include "actors/metadata/membership.h"
#include "actors/node/health/node_status.h"
#include "actors/runtime/clock.h"
#include "monitoring/job_counts.h"

namespace stator::actors {
namespace {

void count_link(monitoring::Metrics& metrics, const ClusterView& view) {
  metrics.clock_astray.Set(view.clock.is_skewed() ? 1 : 0);
  const net::Mesh* link = view.link();
  if (link == nullptr) return;
  const net::LinkStats& stats = link->stats();
  monitoring::LinkCounts counts;
  for (size_t i = 0; i < monitoring::kLinkClasses; ++i) {
    counts.frames_in[i] = stats.frames_in[i];
    counts.frames_out[i] = stats.frames_out[i];
    counts.bytes_in[i] = stats.bytes_in[i];
    counts.bytes_out[i] = stats.bytes_out[i];
  }
  counts.dials = stats.dials;
  counts.peers_lost = stats.peers_lost;
  counts.handshakes_refused = stats.handshakes_refused;
  counts.garbage_closes = stats.garbage_closes;
  counts.accepts_refused = stats.accepts_refused;
  counts.expired_requests = stats.expired_requests;
  counts.peers = view.peers.snapshot()->connected().size();
  metrics.set_link(counts);
}

void count_relayed_peers(const ClusterView& view, monitoring::Scrape& out) {
  auto& relayed = out.gauges("stator_peer_relayed", "1 while this node reaches the peer through another node.", {"peer"});
  const net::Mesh* link = view.link();
  const ClusterView::StatePtr state = view.state();
  if (link == nullptr || !state) return;
  const auto relays = link->relays();
  for (const auto& [peer, record] : state->nodes) {
    if (peer != view.self()) relayed.add({std::to_string(peer.value)}, relays.contains(peer));
  }
}

void count_replicas(monitoring::Metrics& metrics, const ClusterView& view, const NodeStorage& storage) {
  storage::Store& store = *storage.store;
  double leaders = 0;
  double marks = 0, lag = 0, remaining = 0, locks = 0;
  const std::vector<HeldReplicas::Held> replicas = view.replicas.all();
  for (const HeldReplicas::Held& held : replicas) {
    if (!held.port) continue;
    leaders += held.port->leads() ? 1 : 0;
    const UpkeepPort& upkeep = *held.port->upkeep();
    marks += static_cast<double>(upkeep.marks());
    lag = std::max(lag, upkeep.lag().count());
    locks += static_cast<double>(upkeep.locks());
    remaining += static_cast<double>(upkeep.build_remaining());
  }
  metrics.index_marks_waiting.Set(marks);
  metrics.index_lag_seconds.Set(lag);
  metrics.index_build_remaining_items.Set(remaining);
  metrics.transaction_locks.Set(locks);
  metrics.leaders.Set(leaders);
  metrics.followers.Set(static_cast<double>(replicas.size()) - leaders);
  metrics.disk_free_bytes.Set(static_cast<double>(storage.free_bytes()));
  if (!view.alone()) count_link(metrics, view);
  metrics.stream_log_bytes.Set(static_cast<double>(store.changes().bytes()));
  const uint64_t now = wall_clock_micros(), oldest = store.changes().oldest().micros;
  metrics.stream_oldest_record_age_seconds.Set(oldest == 0 ? 0 : static_cast<double>(now - std::min(now, oldest)) / 1e6);
}

monitoring::LevelStats level_stats(const std::vector<storage::Engine::Level>& levels) {
  monitoring::LevelStats stats;
  for (const storage::Engine::Level& level : levels) {
    if (level.number >= monitoring::kLevelDbLevels) continue;
    stats.files[level.number] = level.files;
    stats.bytes[level.number] = level.bytes;
  }
  return stats;
}

void count_storage(monitoring::Metrics& metrics, const NodeStorage& storage, monitoring::Scrape& out) {
  out.gauge("stator_disk_full", "1 while writes are refused because less than the reserve is free.", storage.disk->was_low());
  const auto figures = storage.figures->get();
  metrics.set_levels(monitoring::Database::kLog, level_stats(figures->log_levels));
  metrics.set_levels(monitoring::Database::kItems, level_stats(figures->item_levels));
}

void count_impairments(cluster::Verdict verdict, monitoring::Scrape& out) {
  auto& causes = out.gauges("stator_node_impaired", "1 while this cause keeps the node from leading or serving.", {"cause"});
  for (const cluster::ImpairmentRule& rule : cluster::kImpairmentRules) {
    if (rule.cause != cluster::Impairment::kUnspecified) causes.add({rule.name}, verdict.has(rule.cause));
  }
}

void count_vectors(const storage::VectorTotals& totals, monitoring::Scrape& out) {
  const auto gauge = [&](const char* name, const char* help, uint64_t value) {
    out.gauge(name, help, static_cast<double>(value));
  };
  gauge("stator_vector_memory_bytes", "Memory of cached vectors and their graphs.", totals.bytes);
  gauge("stator_vector_cached", "Vectors that are searched in memory.", totals.vectors);
  gauge("stator_vector_graph_backlog", "Cached vectors that wait to be added to a graph.", totals.backlog);
  gauge("stator_vector_uncached_partitions", "Partitions of vector indexes that are not fully cached; the log says why.",
        totals.partitions_on_disk);
  auto& searches = out.counters("stator_vector_searches_total", "Searches of a partition of a vector index.", {"method"});
  using enum storage::VectorSearchMethod;
  for (const auto& [method, name] : {std::pair{kGraph, "graph"}, {kExact, "exact"}, {kDisk, "disk"}})
    searches.add({name}, static_cast<double>(totals.searches[static_cast<size_t>(method)]));
}

void count_vector_recall(storage::VectorCaches& caches, monitoring::Scrape& out) {
  out.counters("stator_vector_recall_checks_total", "Searches of a graph that were compared with an exact search.", {})
      .add({}, static_cast<double>(caches.totals().recall_checks));
  std::map<std::string, double> lowest;
  for (const storage::VectorCacheStatus& cache : caches.statuses()) {
    if (!cache.recall) continue;
    double& recall = lowest.try_emplace(cache.index, 1).first->second;
    recall = std::min(recall, *cache.recall);
  }
  auto& recalls = out.gauges("stator_vector_recall",
                             "Share of the true results that recent searches found, from a sample. It is the lowest among "
                             "the partitions with a graph that this node leads.",
                             {"index"});
  for (const auto& [index, recall] : lowest) recalls.add({index}, recall);
}

void count_memory_use(const NodeStorage& storage, monitoring::Scrape& out) {
  const NodeMemory& memory = *storage.memory;
  const auto of = [](const char* purpose, const os::MemoryBudget& budget) {
    return std::tuple{purpose, budget.used(), budget.bytes_max()};
  };
  const std::vector<std::tuple<const char*, uint64_t, uint64_t>> purposes{
      of("requests", *memory.requests),
      of("link", *memory.link),
      of("writes", memory.writes->budget()),
      of("replication", memory.replication->budget()),
      of("catch_up", memory.catch_up->budget()),
      of("log_cache", memory.log_cache->budget()),
      of("retries", memory.retries->budget()),
      of("indexes", memory.indexes->budget()),
      of("regions", memory.regions->budget()),
      {"background", memory.background->used(), memory.shares.background},
      {"vectors", storage.vectors->totals().bytes, memory.shares.vectors},
      {"storage", storage.figures->get()->memory_bytes, memory.shares.storage}};
  auto& uses = out.gauges("stator_memory_used_bytes", "Memory that is held or reserved for this purpose.", {"purpose"});
  for (const auto& [purpose, used, share] : purposes) uses.add({purpose}, static_cast<double>(used));
  auto& shares = out.gauges("stator_memory_share_bytes", "Memory that is planned for this purpose.", {"purpose"});
  for (const auto& [purpose, used, share] : purposes) shares.add({purpose}, static_cast<double>(share));
  shares.add({"other"}, static_cast<double>(memory.shares.other));
}

void count_shed_work(const storage::ShedCounts& counts, monitoring::Scrape& out) {
  auto& shed =
      out.counters("stator_shed_work_total",
                   "Requests or their parts that were refused (overloaded) or dropped (expired, abandoned).", {"reason"});
  for (size_t i = 1; i < counts.size(); ++i) shed.add({model::kShedReasonNames[i]}, static_cast<double>(counts[i].load()));
}

void count_background_budget(const os::BackgroundBudget& budget, monitoring::Scrape& out) {
  out.gauge("stator_background_budget_rate",
            "Background work that is allowed per second, in units that cost about as much as reading one byte.", budget.rate());
  auto& limited =
      out.gauges("stator_background_limited", "1 while this class of background work is slowed down for clients.", {"class"});
  using enum os::BackgroundClass;
  for (const auto& [work, name] :
       {std::pair{kRepair, "repair"}, {kVectors, "vectors"}, {kJob, "job"}, {kDeletion, "deletion"}, {kCompaction, "compaction"}})
    limited.add({name}, budget.limits(work));
}

std::vector<monitoring::JobCounts> count_jobs(const JobBoard& board) {
  const JobTime now = JobClock::now();
  const double unix_seconds = static_cast<double>(wall_clock_micros()) / 1e6;
  std::vector<monitoring::JobCounts> kinds;
  for (auto& [kind, totals] : board.totals()) {
    kinds.push_back({
        .kind = kind,
        .running = totals.states[JobState::kRunning],
        .queued = totals.states[JobState::kQueued],
        .retrying = totals.states[JobState::kRetrying],
        .waiting = totals.states[JobState::kWaiting],
        .steps = totals.steps,
        .failures = totals.failures,
        .last_success_seconds =
            totals.last_success ? unix_seconds - std::chrono::duration<double>(now - *totals.last_success).count() : 0,
        .progress_done = totals.done,
        .progress_total = totals.total,
    });
  }
  return kinds;
}

}  // namespace

void export_node_metrics(monitoring::Metrics& metrics, ClusterView& view, const NodeStorage& storage,
                         std::shared_ptr<const JobBoard> board) {
  metrics.on_collect([&metrics, &view, &storage](monitoring::Scrape& out) {
    count_replicas(metrics, view, storage);
    count_storage(metrics, storage, out);
    count_impairments(view.verdict(), out);
    count_shed_work(storage.readers->shed(), out);
    count_memory_use(storage, out);
    count_background_budget(*storage.background, out);
    count_vectors(storage.vectors->totals(), out);
    count_vector_recall(*storage.vectors, out);
    view.monitor.collect(view.self(), observe_health(view), out);
    count_relayed_peers(view, out);
    out.gauge("stator_log_format_supported", "The newest log format that this node reads.", view.config.formats_max);
  });
  metrics.on_collect([board = std::move(board)](monitoring::Scrape& out) { monitoring::write_jobs(count_jobs(*board), out); });
}

}  // namespace stator::actors
