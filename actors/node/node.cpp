// How a node's parts are wired, and the order in which they start and stop.
#include "actors/node/node.h"

#include <algorithm>
#include <functional>
#include <optional>
#include <utility>

#include "actors/backup/archive_flush.h"
#include "actors/backup/backup_actor.h"
#include "actors/metadata/leadership.h"
#include "actors/metadata/metadata_actor.h"
#include "actors/node/archive_services.h"
#include "actors/node/bootstrap.h"
#include "actors/node/folder_keeper.h"
#include "actors/node/health/agreement_check.h"
#include "actors/node/health/damage_handler.h"
#include "actors/node/health/health_keeper.h"
#include "actors/node/health/job_sampler.h"
#include "actors/node/health/load_monitor.h"
#include "actors/node/health/node_problems.h"
#include "actors/node/health/node_status.h"
#include "actors/node/local_context.h"
#include "actors/node/peer_handler.h"
#include "actors/node/replicator_services.h"
#include "actors/node/request_forwarder.h"
#include "actors/node/space_use.h"
#include "actors/node/sync_filter.h"
#include "actors/regions/damage_check.h"
#include "actors/regions/journal_service.h"
#include "actors/regions/region_control.h"
#include "actors/runtime/actor_system.h"
#include "actors/runtime/clock.h"
#include "actors/runtime/job_board.h"
#include "actors/runtime/job_leases.h"
#include "actors/runtime/ticker.h"
#include "actors/streams/streams_actor.h"
#include "api/internal/space_settings.h"
#include "cluster/metadata/planner/vector_placement.h"
#include "cluster/metadata/state_view.h"
#include "net/gateway/access_guard.h"
#include "os/mutex.h"
#include "os/random.h"
#include "storage/files/start_reserve.h"

namespace stator::actors {
namespace {

constexpr std::chrono::seconds kTriggerStopTimeout{3};
constexpr int kNotJoinedRetryMs = 100;

NodeConfig node_config(const NodeOptions& options) {
  NodeConfig config{.cluster = options.cluster,
                    .formats_max = options.formats_max,
                    .boot_epoch = os::random<uint64_t>(),
                    .vector_memory_bytes = std::max(options.vectors.memory_bytes, cluster::kNoVectorMemory),
                    .split_policy = options.splits,
                    .build = options.build,
                    .stream_retention_micros = options.stream_retention_micros};
  config.split_policy.throttling = options.throttling;
  return config;
}

}  // namespace

// The optional ones need the open data folder.
struct Node::Parts {
  Parts(const NodeOptions& options, monitoring::Metrics& node_metrics, net::Dispatcher& node)
      : metrics(node_metrics),
        reader_threads(options.reader_threads),
        storage(options, metrics),
        view(
            node_config(options), [this] { return storage.observer.damaged(); }, metrics),
        context(view, storage, agreement, node),
        load(view, storage, options.read_cpu),
        delays(view, *storage.background, options.client_delays),
        health(view, storage, options.store_failed),
        tables(view, health, streams, options.archive != nullptr || !options.cluster, ask_drained()),
        forwarder(view, storage, tables),
        throttle(options.throttling, [this] { return router ? router->routes() : nullptr; }, metrics) {}

  bool awaits_cluster() const { return !view.alone() && !view.metadata.started && !view.members.file(); }

  // For use once the router exists.
  TableDrain::Ask ask_drained() {
    return [this](api::LockName item, net::Done done) {
      router->transactions().step(api::TransactionPhase::kDrained, std::make_shared<const api::TransactionNames>(),
                                  {std::move(item)}, TableDrain::Clock::now() + kDrainTimeout, std::move(done));
    };
  }

  // For use once the data folder is open.
  DamageCheck::Services damage_services(const NodeOptions& options) {
    return {storage.store->items(), *storage.readers,
            [this] { return storage.observer.damaged() ? static_cast<uint64_t>(metrics.storage_damage_total.Value()) : 0; },
            [this](model::PartitionId partition) { return view.replicas.find(partition).damaged(); }, options.check_keys};
  }

  monitoring::Metrics& metrics;
  const size_t reader_threads;
  os::Mutex stop_mutex;  // orders stop() after problems(), which looks at the storage
  NodeStorage storage;
  ClusterView view;
  AgreementCheck agreement{view};
  LocalContext context;
  StandstillWatch standstill;
  consumers::IdleMembers idle_members{idle_member_peers(view)};
  JobLeases job_leases{
      {std::bind_front(&PeerTable::is_leased, &view.peers), std::bind_front(&PeerTable::age_leases, &view.peers)}};
  LoadMonitor load;
  DelayExchange delays;
  JobSampler job_sampler;
  const std::shared_ptr<JobBoard> board = std::make_shared<JobBoard>();
  std::shared_ptr<caf::actor_system> system;
  std::shared_ptr<TurnQueue> workers;

  MetadataActor metadata;
  StreamsActor streams;
  BackupActor backup;
  ArchiveServices archive;
  JobActor regions;  // is spawned only in a named region
  // They get Tick and StateChanged, and stop in this order.
  const std::vector<JobActor*> job_actors{&regions, &backup, &streams, &metadata};

  NodeHealth health;
  TableRequests tables;
  RequestForwarder forwarder;
  Throttle throttle;
  ThroughputExchange throughput{view, throttle};
  Transport transport{storage.memory->replication};
  std::optional<Router> router;
  std::optional<LeaderReports> reports;
  std::optional<GraphHandover> graphs;
  std::optional<HealthKeeper> keeper;
  std::optional<FolderKeeper> folder;
  std::shared_ptr<Replicator> replicator;
  std::optional<RegionControl> region;
  std::optional<ReplicaManager> replicas;
  std::optional<PeerHandler> peers;  // outlives Bootstrap's link
  std::optional<Bootstrap> bootstrap;
  std::optional<DamageHandler> damage;
  std::optional<Ticker> ticker;
};

Node::Node(const NodeOptions& options, monitoring::Metrics& metrics) : parts_(std::make_unique<Parts>(options, metrics, *this)) {}

Node::~Node() { stop(); }

model::Result<std::unique_ptr<Node>, std::string> Node::start(const NodeOptions& options, monitoring::Metrics& metrics) {
  std::unique_ptr<Node> node(new Node(options, metrics));
  if (auto opened = node->open(options); !opened.ok()) return model::Failure(opened.error());
  node->start_actors(options);
  if (auto entered = node->enter_cluster(); !entered.ok()) return model::Failure(entered.error());
  return node;
}

model::Result<void, std::string> Node::open(const NodeOptions& options) {
  Parts& p = *parts_;
  const auto items_synced = [&p, filter = SyncFilter()](storage::Result<std::vector<storage::SyncedIndex>> synced) mutable {
    if (synced.ok()) *synced = filter.select(std::move(*synced), std::chrono::steady_clock::now());
    announce_synced_items(p.view, p.health, synced);
  };
  if (auto opened = p.storage.open(options, items_synced); !opened.ok()) return opened;
  p.view.set_incarnation(p.storage.incarnation());
  p.folder.emplace(p.view, p.storage);
  p.system = start_actor_system(options.actor_threads);
  p.workers = std::make_shared<TurnQueue>(*p.system);
  p.router.emplace(p.storage.store->items(), *p.storage.disk, p.throttle, options.cluster ? &p.forwarder : nullptr, p.metrics,
                   StreamServices{&p.storage.store->changes(), p.storage.readers.get(), options.stream_retention_micros,
                                  &p.metrics.stream_records_returned_total, model::Stamp{wall_clock_micros()}, options.in_memory,
                                  &p.agreement.peer_retention_micros()},
                   SearchServices{options.search_threads, p.storage.vectors.get()});
  p.router->set_full_disks([&p](model::NodeId node) { return p.view.verdict_of(node).has(cluster::Impairment::kDiskFull); });
  p.router->set_memory(*p.storage.memory);
  p.router->transactions().set_node(*this);
  p.reports.emplace(p.view, *p.router, p.health, p.metadata, p.throttle.meter(), p.idle_members);
  p.graphs.emplace(p.view, *p.storage.vectors);
  p.keeper.emplace(p.view, p.storage, p.health, p.agreement, *p.reports, *p.graphs, options.triggers.guard);
  p.replicator = std::make_shared<Replicator>(replicator_services(p.context, options.region ? options.region->transport : nullptr,
                                                                  p.storage, p.view, *p.router, *p.reports, p.metrics));
  if (options.region) {
    const auto journals = std::make_shared<JournalService>(
        JournalServices{p.context, *options.region->transport, p.storage.store->items(), *p.storage.readers,
                        [&router = *p.router] { return router.routes(); }, p.storage.memory->background, *p.storage.disk});
    p.router->set_strong_access(*journals);
    p.region.emplace(p.context, *options.region, p.replicator, journals, p.damage_services(options));
    p.metrics.on_collect([&journals = *journals](monitoring::Scrape& out) { journals.collect(out); });
  }
  p.replicas.emplace(options, ReplicaManager::Parts{p.view, p.storage, p.context, p.workers, *p.router, p.throttle, p.transport,
                                                    *p.reports, p.health, p.metrics, p.job_actors, *p.replicator, p.standstill});
  p.bootstrap.emplace(p.view, p.storage, *p.replicas, p.transport, p.health);
  p.damage.emplace(p.view, p.storage, *p.bootstrap, p.metadata);
  p.peers.emplace(PeerHandler::Parts{p.view, p.storage, *p.router, p.transport, *p.reports, *p.bootstrap, p.metadata, *p.keeper,
                                     *p.graphs, p.delays, p.throughput,
                                     options.triggers.guard != nullptr ? &options.triggers.guard->audit() : nullptr});
  export_node_metrics(p.metrics, p.view, p.storage, p.board);
  p.metrics.on_collect([&replicator = *p.replicator](monitoring::Scrape& out) { replicator.collect(out); });
  return {};
}

// No job runs before the ticker does.
void Node::start_actors(const NodeOptions& options) {
  Parts& p = *parts_;
  const JobRuntime runtime{*p.system, p.context, p.board};
  p.router->start(p.workers, options.actor_threads);

  std::vector<Job> jobs = p.load.jobs();
  for (const auto& more : {p.bootstrap->jobs(), p.replicas->jobs(), p.reports->jobs(), p.damage->jobs(), p.agreement.jobs(),
                           p.keeper->jobs(), p.folder->jobs()})
    jobs.insert(jobs.end(), more.begin(), more.end());
  const SplitCoordinator splits(p.view, p.storage.store->items(), *p.storage.readers);
  p.metadata.start(runtime, {p.view, *p.graphs, p.standstill, p.throttle.meter(), p.storage.store->folder(), *p.storage.readers,
                             splits, std::move(jobs)});

  // Before triggers check their users' rights.
  if (options.cluster && options.triggers.guard != nullptr) options.triggers.guard->lease().attach(*this);
  const auto release_reserve = [reserve = options.start_reserve] {
    if (reserve != nullptr) reserve->allow_discard();
  };
  p.streams.start(runtime,
                  {p.storage.store->changes(), *p.storage.readers, p.metrics, options.stream_retention_micros, p.ask_drained(),
                   options.triggers, [&view = p.view] { return view.self().value; }, &p.idle_members, release_reserve});

  ArchiveServices archive = archive_services(options, p.storage, p.context, p.metrics);
  archive.clock_runs = [&view = p.view] { return view.clock.runs(); };
  archive.step_at_home = [&router = *p.router](api::TransactionPhase phase,
                                               const std::shared_ptr<const api::TransactionNames>& names,
                                               NodeContext::Deadline deadline, net::Done done) {
    router.transactions().step(phase, names, {names->home()}, deadline, std::move(done));
  };
  archive.leases = &p.job_leases;
  archive.can_keep_jobs = [&view = p.view] { return view.can_keep_jobs(); };
  archive.announce_leases = [&view = p.view](const JobLeases::Names& names) {
    view.broadcast(cluster::FrameKind::kJobLeases, cluster::encode_job_leases(names));
  };
  p.backup.start(runtime, archive);
  p.archive = archive;
  const auto in_touch = [&view = p.view] { return view.alone() || view.metadata_leader(); };
  if (p.region) p.region->start(p.regions, runtime, archive, [&view = p.view] { return view.self(); }, in_touch);
}

model::Result<void, std::string> Node::enter_cluster() {
  Parts& p = *parts_;
  auto entered = p.view.alone() ? p.bootstrap->start_alone() : p.bootstrap->start_in_cluster(*p.peers);
  if (!entered.ok()) {
    p.storage.give_up_if_damaged();
    return model::Failure(p.storage.observer.damaged() ? p.storage.with_remedy(entered.error()) : entered.error());
  }
  p.ticker.emplace([this](Ticker::Time now) { tick(now); }, p.view.alone() ? kUpkeepInterval : p.view.config.cluster->tick,
                   p.view.alone() ? nullptr : &p.view.ticks);
  return {};
}

void Node::tick(std::chrono::steady_clock::time_point now) {
  Parts& p = *parts_;
  p.health.check_store();
  p.delays.tick(now);
  p.job_sampler.tick(now, p.view, p.storage, p.context, *p.board);
  p.workers->take_overdue();
  p.router->tick();  // also before there is a leader: requests that came too early end at their deadline
  if (!p.view.alone()) {
    if (p.router->has_waiting_calls()) p.view.ticks.raise();
    p.view.barrier.tick(MetadataBarrier::Clock::now());
    p.replicas->tick_raft();
    p.throughput.tick(now);
  }
  for (JobActor* actor : p.job_actors) actor->tick(now);
}

void Node::hand_over() {
  if (!parts_->view.alone()) parts_->reports->announce_shutdown();
  parts_->streams.stop_triggers(kTriggerStopTimeout);
  // Peers would return the leaderships while this node waits for the archive.
  if (!has_history_to_flush(parts_->archive)) hand_over_leaderships(parts_->view, *parts_->graphs);
}

void Node::requests_ended() {
  Parts& p = *parts_;
  flush_archive(p.archive, [&] { return p.health.is_serving_member() && (p.view.alone() || has_majority()); });
  if (!p.view.is_handing_over()) hand_over_leaderships(p.view, *p.graphs);
}

void Node::stop() {
  Parts& p = *parts_;
  if (p.view.is_stopping()) return;
  p.streams.stop_triggers({});
  if (p.region) p.region->stop();
  {
    const os::MutexLock lock(p.stop_mutex);
    p.view.begin_stop();
  }
  for (JobActor* actor : p.job_actors) actor->stop();  // they are clients of the rest
  if (p.ticker) p.ticker->stop();
  if (p.graphs) p.graphs->stop();
  if (p.bootstrap) p.bootstrap->stop_link();  // nothing comes in any more
  if (p.keeper) p.keeper->stop();
  p.metrics.remove_hooks();
  p.storage.stop_readers();  // nothing opens or reads any more
  p.view.barrier.stop();
  if (p.router) p.router->stop();
  if (p.replicas) p.replicas->close_all();
  if (p.system) await_actors(*p.system);  // they answer what they hold
  p.storage.stop_writers();
  if (p.router) p.router->publish(nullptr);
  p.system.reset();
  p.router.reset();
  p.storage.close();
}

void Node::execute(api::RequestPtr request, net::CallContext context, net::Done done) {
  Parts& p = *parts_;
  if (p.awaits_cluster()) return done(api::service_unavailable("This node " + p.bootstrap->why_not_joined(), kNotJoinedRetryMs));
  if (request->operation->kind() != api::OperationKind::kTables)
    return p.router->execute(std::move(request), context, std::move(done));
  if (p.region) done = p.region->with_agreement(request, context, std::move(done));
  p.tables.execute(*p.router, std::move(request), context, std::move(done));
}

std::unique_ptr<net::DispatchBatch> Node::new_batch() {
  return std::make_unique<RequestBatch>(*parts_->storage.readers, parts_->reader_threads, parts_->workers);
}

monitoring::Problems Node::problems() const {
  Parts& p = *parts_;
  const os::MutexLock lock(p.stop_mutex);
  if (p.view.is_stopping()) return {};
  monitoring::Problems problems = p.region ? p.region->problems() : monitoring::Problems();
  for (monitoring::Problem& problem : p.streams.problems()) problems.push_back(std::move(problem));
  p.agreement.add_problems(problems);
  p.load.add_problems(problems);
  if (p.awaits_cluster()) {
    const std::string self = monitoring::node_subject(id().value);
    problems.push_back(make_problem(monitoring::ProblemKind::kNotServing, self, self + " " + p.bootstrap->why_not_joined()));
  }
  add_node_problems(p.view, p.storage, *p.board, p.keeper->symptoms(), problems);
  return problems;
}

void Node::report_stalls(const os::Stalls& stalls) { parts_->keeper->report_stalls(stalls); }
bool Node::forwards() const { return !parts_->view.alone(); }
bool Node::ready() const { return parts_->health.ready(); }
bool Node::routable() const { return parts_->health.routable(); }
bool Node::sheds_clients() const { return parts_->health.sheds_clients(); }
bool Node::caught_up() const { return parts_->health.caught_up(); }
bool Node::has_majority() const { return parts_->view.has_majority(); }
bool Node::fully_replicated() const { return parts_->view.fully_replicated(); }
model::NodeId Node::id() const { return parts_->view.self(); }
bool Node::leads_metadata() const { return parts_->context.leads_metadata(); }
net::ClusterDocument Node::status() const {
  return cluster_status(parts_->view, ready(), parts_->region ? &*parts_->region : nullptr);
}
std::string Node::jobs_json() const { return job_status_json(parts_->view, *parts_->board); }
std::string Node::space_json() const { return net::encode_space_document(measure_space(parts_->view, SpaceScope::kCluster)); }

void Node::discard_locally(const api::Request& request) {
  const ClusterView::StatePtr state = parts_->view.state();
  if (!state || static_cast<const api::ChangeSpaceRequest&>(request).command != api::kDiscardCommand) return;
  LocalDiscards& discards = parts_->streams.local_discards();
  discards.release_reserve();  // even if group 0 has already forgotten the table
  const auto evaluation = api::kChangeSpace.evaluate(cluster::StateView(*state), request, model::Stamp{wall_clock_micros()});
  const auto* effects = std::get_if<api::Effects>(&evaluation);
  if (effects == nullptr) return;
  for (const model::DocumentChange& change : effects->documents) {
    if (change.value) discards.add(change.id.name, {api::read_space_document(&*change.value).value_or(0)});
  }
}

const KeyInsights& Node::insights() const { return parts_->router->insights(); }

}  // namespace stator::actors
