// Start and stop of a node, group 0's replica, and requests on tables.
#include "actors/node/node.h"

#include <spdlog/spdlog.h>
#include <random>

#include "actors/runtime/clock.h"
#include "actors/partition/partition_actor.h"
#include "actors/router/table_drain.h"
#include "api/operations/backups/backup_operations.h"
#include "api/operations/tables/update_table.h"
#include "model/assert.h"
#include "storage/files/damage_mark.h"
#include "storage/files/env_memory.h"

namespace stator::actors {
namespace {

constexpr model::ReplicaId kMetadataReplicaAlone{1};
constexpr uint64_t kChangesInMemory = 256 * 1024 * 1024;  // of stream records; the oldest go
constexpr auto kStartTimeout = std::chrono::seconds(120);  // replaying a long log after a kill

uint64_t random_epoch() {
  std::random_device device;  // getrandom
  return (uint64_t{device()} << 32) | device();
}

}  // namespace

Node::Node(const NodeOptions& options, monitoring::Metrics& metrics)
    : metrics_(metrics),
      cluster_(options.cluster),
      self_(options.cluster ? options.cluster->node : kAlone),
      formats_max_(options.formats_max),
      partitions_per_table_(options.partitions_per_table),
      reader_threads_(options.reader_threads),
      home_(options.home),
      collection_bytes_max_(options.collection_bytes_max),
      stream_retention_micros_(options.stream_retention_micros),
      boot_epoch_(random_epoch()),
      store_failed_(options.store_failed),
      store_damaged_(options.store_damaged),
      state_changed_(options.state_changed),
      observer_(std::make_unique<StoreObserver>(metrics, options.cluster.has_value())),
      barrier_([this](MetadataBarrier::Asked asked) { ask_for_barrier(std::move(asked)); }) {}

Node::~Node() { stop(); }

model::Result<std::unique_ptr<Node>, std::string> Node::start(const NodeOptions& options,
                                                              monitoring::Metrics& metrics) {
  std::unique_ptr<Node> node(new Node(options, metrics));
  if (auto ok = node->open(options); !ok.ok()) return model::Failure(ok.error());
  auto started = options.cluster ? node->start_in_cluster() : node->start_alone();
  if (!started.ok()) {
    // Damage that keeps it from starting: the next start asks the others.
    if (auto damage = node->observer_->damage(); damage && options.cluster) node->leave_store(*damage, false);
    return model::Failure(started.error());
  }
  return node;
}

model::Result<void, std::string> Node::open(const NodeOptions& options) {
  if (!options.files)
    files_ = options.in_memory ? storage::memory_file_system() : storage::disk_file_system();
  storage::FileSystem& files = options.files ? *options.files : *files_;
  const std::string folder = options.in_memory ? "/stator" : options.data_dir;
  storage::StoreOptions store_options = options.store;
  if (options.in_memory) store_options.changes = {kChangesInMemory / 16, kChangesInMemory};
  auto store = storage::Store::open(files, folder, store_options, *observer_);
  if (!store.ok()) return model::Failure(store_refused(files, folder, store.error()));
  store_ = std::move(*store);
  // Marked, and started all the same: the others could not do without it.
  if (auto why = storage::damage_mark(files, folder)) observer_->damage_found({storage::ErrorCode::kCorruption, *why, folder});
  const bool named = cluster::from_hex(store_->folder().incarnation(), incarnation_);
  STATOR_ASSERT(named, "an incarnation is 32 hex digits");
  committer_ = std::make_unique<storage::Committer>(store_->log(), storage::CommitterLimits{}, *observer_);
  applier_ = std::make_unique<storage::Applier>(
      store_->items(), storage::ApplierLimits{},
      [this](const storage::Result<std::vector<storage::SyncedIndex>>& synced) {
        if (synced.ok()) return items_synced(*synced);
        // Replicas hear of it with their next batch, and there may be none.
        spdlog::critical("{}", synced.error().text());
        fail(synced.error().text());
      },
      *observer_, std::vector<storage::LogKeeper*>{&store_->changes()});
  if (home_) transport_.work_in_place();
  disk_ = std::make_unique<DiskGuard>(
      [&files, path = store_->folder().path()] { return files.free_bytes(path); }, options.disk_reserve_bytes);
  readers_ = std::make_unique<storage::ReaderPool>(options.reader_threads, 10'000, *observer_);
  scrubber_ = std::make_unique<storage::Scrubber>(*store_, options.in_memory ? 0 : options.scrub_bytes_per_second, *observer_);
  if (cluster_) snapshots_ = std::make_unique<SnapshotService>(disk_.get());
  system_ = start_actor_system(options.actor_threads);
  throttle_ = std::make_unique<Throttle>(
      options.throttling, [this] { return router_ ? router_->routes() : nullptr; }, metrics_);
  router_ = std::make_unique<Router>(store_->items(), *disk_, *throttle_, cluster_ ? static_cast<Peers*>(this) : nullptr, metrics_,
                                     StreamServices{&store_->changes(), readers_.get(), stream_retention_micros_,
                                                    &metrics_.stream_records_returned_total});
  router_->start(*system_);
  StreamDesk::Services streams{store_->changes(), *readers_, stream_retention_micros_};
  streams.wish = [this] { return replicas_.wish(); };
  streams.leads_metadata = [this] { return metadata_serving_.load(); };
  streams.trusts_clock = [this] { return !clock_astray(); };
  streams.submit = [this](cluster::MetadataCommand command, net::Done done) {
    metadata_mailbox_->push(MetadataCall{std::make_shared<cluster::MetadataCommand>(std::move(command)), std::move(done)});
  };
  streams.execute = [this](api::RequestPtr request, const net::CallContext& context, net::Done done) {
    router_->execute(std::move(request), context, std::move(done));
  };
  streams.short_of_disk = [this] { return disk_->low(); };
  const auto drain = std::make_shared<TableDrain>([this](api::LockName item, net::Done done) {
    router_->transactions().step(api::TransactionPhase::kDrained, std::make_shared<const api::TransactionNames>(),
                                 {std::move(item)}, TableDrain::Clock::now() + kDrainTimeout, std::move(done));
  });
  streams.drained = [drain](const model::Table& table) { return drain->poll(table, TableDrain::Clock::now()); };
  streams_ = std::make_unique<StreamDesk>(std::move(streams));
  ArchiveServices archive = archive_services(options);
  const auto leads_metadata = [leads = archive.leads] { return leads({}); };
  scaling_ = std::make_unique<ScalingDesk>(
      ScalingDesk::Services{throttle_->meter(), archive.wish, leads_metadata, archive.execute});
  archive_ = std::make_unique<ArchiveDesk>(std::move(archive));
  archive_->start();
  metrics_.on_scrape([this] { count_replicas(); });
  return {};
}

model::Result<void, std::string> Node::start_alone() {
  auto file = storage::read_cluster_file(store_->folder().files(), store_->folder().path());
  if (!file.ok()) return model::Failure(file.error().text());
  if (*file) {
    return model::Failure(
        std::string("this data folder belongs to a node of a cluster: give --cluster-addr and --node-id as before, "
                    "or another --data-dir"));
  }
  if (auto ok = start_metadata(kMetadataReplicaAlone, {{kMetadataReplicaAlone}, {}}, true); !ok.ok()) return ok;
  std::unique_lock lock(mutex_);
  bool done = changed_.wait_for(lock, kStartTimeout, [&] {
    if (!failure_.empty()) return true;
    return metadata_serving_ && replicas_.wish() && std::ranges::all_of(replicas_.all(), &HeldReplicas::Held::serving);
  });
  if (!failure_.empty()) return model::Failure(failure_);
  if (!done)
    return model::Failure(std::string("the replicas of this node did not serve in time; its log says why"));
  ticker_ = std::make_unique<Ticker>(
      [this] {
        compare_clocks();  // with nobody's: it is followed
        upkeep_pace_.run([this] { look_after_partitions(); });
        look_after_damage();
      },
      kUpkeepInterval);
  return {};
}

ReplicaServices Node::services() {
  return {*store_,          *committer_,           *applier_,   *readers_, cluster_ ? &transport_ : nullptr,
          snapshots_.get(), collection_bytes_max_, formats_max_};
}

void Node::items_synced(const std::vector<storage::SyncedIndex>& indexes) {
  for (const storage::SyncedIndex& index : indexes) {
    if (index.replica.partition == model::PartitionId{}) {
      if (in_cluster_) metadata_mailbox_->push(ItemsSynced{index.index});
      continue;
    }
    // Not that of a replica which was here before, and had another log.
    if (auto mailbox = replicas_.find(index.replica)) mailbox->push(ItemsSynced{index.index});
  }
}

// Blocks on the disk.
model::Result<void, std::string> Node::start_metadata(model::ReplicaId self, const raft::Membership& members,
                                                      bool campaign) {
  const storage::RecoveredReplica* recovered = nullptr;
  for (const storage::RecoveredReplica& replica : store_->recovered()) {
    if (replica.address.partition == model::PartitionId{} && replica.address.replica == self)
      recovered = &replica;
  }
  cluster::Placement placement;
  placement.cluster_id = store_->folder().incarnation();
  placement.nodes = {self_};
  placement.partitions_per_table = partitions_per_table_;
  placement.stream_retention_micros = stream_retention_micros_;
  if (cluster_) placement.live = [this](model::NodeId node) { return node == self_ || connected(node); };
  auto opened = open_metadata(
      services(), self, members, std::move(placement), [this](model::PartitionId id) { return totals(id); },
      recovered);
  if (!opened.ok()) return model::Failure(opened.error().text());
  metadata_ = static_cast<cluster::MetadataMachine*>(&opened->replica->machine());
  std::shared_ptr<const cluster::ClusterState> state = metadata_->state();
  metadata_applied_ = opened->state.applied.index;
  if (state->bootstrapped() && state->active_version > formats_max_) {
    return model::Failure("the cluster writes format " + std::to_string(state->active_version) +
                          ", and this version reads up to " + std::to_string(formats_max_) +
                          ": start the node with a version that reads it");
  }
  metadata_mailbox_ = std::make_shared<ReplicaMailbox>(&actors::refuse);
  in_cluster_ = true;
  // Where others may have gone on meanwhile, this is what was, and all that is known: it is served until group 0
  // says more. Alone, what is not replayed yet may take back what this says.
  if (cluster_) reconcile(std::move(state));
  barrier_.applied(metadata_applied_);  // who waits for that goes by the routes, which have it by now
  transport_.listen(model::PartitionId{}, metadata_mailbox_);
  auto driver =
      std::make_unique<ReplicaDriver>(services(), std::move(opened->state), metadata_mailbox_,
                                      std::move(opened->replica), metadata_events());
  spawn_partition_actor(*system_, metadata_mailbox_, std::move(driver), home_);
  if (campaign) metadata_mailbox_->push(Campaign{});
  return {};
}

ReplicaEvents Node::metadata_events() {
  ReplicaEvents events;
  events.serving_changed = [this](const cluster::Replica& replica) {
    metadata_serving_ = replica.serving();
    tell_metadata(replica);
    if (replica.serving()) reconcile(metadata_->state());
    if (!cluster_) return;
    report_leadership({model::PartitionId{}, replica.node().term(), replica.serving(), {}, {}, false});
    if (replica.serving() && !metadata_->state()->bootstrapped()) bootstrap_metadata();
  };
  events.state_changed = [this](cluster::Replica& replica) {
    tell_metadata(replica);
    // Alone: before it serves, the log is still being replayed, and what it wished meanwhile may be over.
    if (cluster_ || replica.serving()) reconcile(metadata_->state());
  };
  events.applied = [this](const cluster::Replica& replica) {
    metadata_applied_ = replica.applied_index();
    barrier_.applied(replica.applied_index());
  };
  events.role_changed = [this](const raft::SoftState& soft) {
    if (soft.role == raft::Role::kLeader && soft.term != metadata_term_) metrics_.elections_total.Increment();
    metadata_term_ = soft.term;
  };
  events.turned = [this](const cluster::Replica& replica, const ReplicaContact& contact) {
    metadata_awake_ = !replica.resting();
    metadata_leader_ = replica.leader().value;
    const std::optional<ReplicationLag> lag = replication_lag(replica, contact);
    if (!lag) return;
    metadata_complete_ = lag->complete;
    leaders_.set_metadata_members(replica.applied_state().membership);
  };
  events.failed = [this](const std::string& why) { fail("the metadata group failed: " + why); };
  return events;
}

// The metadata actor's thread. A leader that serves has applied all that was committed before its term, so its own state says who
// belongs to its group.
void Node::tell_metadata(const cluster::Replica& replica) {
  const std::shared_ptr<const cluster::ClusterState> state = metadata_->state();
  if (!state->bootstrapped()) return;
  Reconfigure group{{}, 0, state->active_version};
  if (replica.serving()) {
    group.members = state->wished_metadata_members();
    group.term = replica.node().term();
  }
  metadata_mailbox_->push(std::move(group));
}

bool Node::ready() const {
  if (failed_ || !in_cluster_) return false;
  const std::shared_ptr<const cluster::ClusterState> wish = replicas_.wish();
  if (!wish || stopping_ || members_.is_out()) return false;
  if (cluster_ ? !wish->bootstrapped() || !heard_metadata_ || !leaders_.find({}) : !metadata_serving_) return false;
  return std::ranges::all_of(replicas_.all(), [this](const HeldReplicas::Held& held) { return served(held.partition); });
}

void Node::stop() {
  if (stopping_.exchange(true)) return;
  if (archive_) archive_->stop();  // as a client, it goes before the server does
  if (ticker_) ticker_->stop();
  transport_.detach();
  if (link_) link_->stop();  // nothing comes in any more
  metrics_.remove_hooks();
  if (scrubber_) scrubber_->stop();
  if (readers_) readers_->stop();  // nothing opens or reads any more
  if (snapshots_) snapshots_->stop();
  barrier_.stop();
  if (router_) router_->stop();
  if (in_cluster_) metadata_mailbox_->close();
  for (const HeldReplicas::Held& held : replicas_.stop()) held.mailbox->close();
  leaders_.clear();
  awake_.clear();
  // The actors end, and answer what they hold.
  if (system_) await_actors(*system_);
  if (committer_) committer_->stop();
  if (applier_) applier_->stop();
  if (router_) router_->publish(nullptr);
  system_.reset();
  router_.reset();
  link_.reset();
  if (store_) {
    if (auto closed = store_->close(); !closed.ok())
      spdlog::error("closing the data folder: {}", closed.error().text());
  }
  applier_.reset();
  committer_.reset();
  scrubber_.reset();
  readers_.reset();
  snapshots_.reset();
  store_.reset();
}

// For a scrape: what nobody keeps up to date otherwise.
void Node::count_replicas() {
  double leaders = 0;
  double marks = 0, lag = 0, remaining = 0, locks = 0;
  const std::vector<HeldReplicas::Held> replicas = replicas_.all();
  for (const HeldReplicas::Held& held : replicas) {
    if (!held.port) continue;
    leaders += held.port->leads() ? 1 : 0;
    const PartitionUpkeep& upkeep = *held.port->upkeep;
    marks += static_cast<double>(upkeep.marks());
    lag = std::max(lag, upkeep.lag().count());
    locks += static_cast<double>(upkeep.locks());
    remaining += static_cast<double>(upkeep.build_remaining());
  }
  metrics_.index_marks_waiting.Set(marks);
  metrics_.index_lag_seconds.Set(lag);
  metrics_.index_build_remaining_items.Set(remaining);
  metrics_.transaction_locks.Set(locks);
  metrics_.leaders.Set(leaders);
  metrics_.followers.Set(static_cast<double>(replicas.size()) - leaders);
  metrics_.disk_free_bytes.Set(static_cast<double>(store_->folder().files().free_bytes(store_->folder().path())));
  if (cluster_) count_link(replicas);
  metrics_.stream_log_bytes.Set(static_cast<double>(store_->changes().bytes()));
  const uint64_t now = wall_clock_micros(), oldest = store_->changes().oldest().micros;
  metrics_.stream_oldest_record_age_seconds.Set(oldest == 0 ? 0 : static_cast<double>(now - std::min(now, oldest)) / 1e6);
}

void Node::fail(const std::string& why) {
  failed_ = true;
  // Whoever met it has logged why.
  if (auto damage = observer_->damage(); damage && cluster_) leave_store(*damage, false);
  if (observer_->failed() && store_failed_) store_failed_();
  std::lock_guard lock(mutex_);
  if (failure_.empty()) failure_ = why;
  changed_.notify_all();
}

// --- requests
// ---------------------------------------------------------------------------------------------------------

void Node::execute(api::RequestPtr request, net::CallContext context, net::Done done) {
  if (request->operation->kind() != api::OperationKind::kTables)
    return router_->execute(std::move(request), context, std::move(done));
  if (!archive_->has_store() && api::needs_archive(*request))
    return done(api::validation_error(
        "There is no archive: start all nodes with the same --archive, a folder that all of them can reach or s3://BUCKET"));
  const bool writes = static_cast<const api::TableOperation&>(*request->operation).writes();
  if (!cluster_) {
    if (!writes) return run_on_metadata(std::move(request), std::move(done));
    std::optional<cluster::RequestId> id;
    if (context.client_retry_id) id = context.request_id;
    return change_tables_here(std::move(request), id, std::move(done));
  }
  if (writes) return router_->execute_tables(std::move(request), context, std::move(done));
  auto then = [this, request = std::move(request), done = std::move(done)](Freshness freshness) mutable {
    if (freshness != Freshness::kFresh) return done(not_fresh(freshness));
    run_on_metadata(std::move(request), std::move(done));
  };
  barrier_.wait(context.deadline, held_bytes(context.body), std::move(then));
}

std::vector<std::string> Node::documents(model::DocumentKind kind) const {
  std::vector<std::string> values;
  const std::shared_ptr<const cluster::ClusterState> state = replicas_.wish();
  if (!state) return values;
  state->documents.list(kind, {}, [&](const std::string&, const std::string& value) {
    values.push_back(value);
    return true;
  });
  return values;
}

bool Node::has_table(std::string_view name) const {
  const std::shared_ptr<const cluster::ClusterState> state = replicas_.wish();
  return state && state->find(name) != nullptr;
}

std::unique_ptr<net::DispatchBatch> Node::new_batch() {
  return std::make_unique<RequestBatch>(*readers_, reader_threads_, home_ != nullptr);
}

// A read of the tables as they are applied here.
void Node::run_on_metadata(api::RequestPtr request, net::Done done) {
  metadata_mailbox_->push(Run{[this, request = std::move(request), done = std::move(done)]() mutable {
    api::Evaluation evaluation = metadata_->read(*request, model::Stamp{wall_clock_micros()});
    if (auto* error = std::get_if<api::Error>(&evaluation)) return done(api::Failure(std::move(*error)));
    done(std::get<api::Answer>(std::move(evaluation)));
  }});
}

// By group 0's leader, where it is here.
void Node::change_tables_here(api::RequestPtr request, std::optional<cluster::RequestId> id, net::Done done) {
  metadata_mailbox_->push(WriteCall{
      request, {}, id, [this, asked = request, done = std::move(done)](api::Result<api::Answer> result) mutable {
        const auto* answer = result.ok() ? std::get_if<api::TableAnswer>(&*result) : nullptr;
        const bool created = answer && answer->table.status == model::TableStatus::kCreating;
        const auto* update = answer ? dynamic_cast<const api::UpdateTableRequest*>(asked.get()) : nullptr;
        const bool streams = update && update->stream;
        if (!created && !streams) return done(std::move(result));
        const model::Table table = answer->table;
        auto held = std::make_shared<std::pair<net::Done, api::Result<api::Answer>>>(std::move(done), std::move(result));
        const auto then = [held] { held->first(std::move(held->second)); };
        // The first DescribeTable after a CreateTable says ACTIVE, and the first PutItem finds a leader. What is written once a
        // stream is on is in it.
        if (created) return when_serving(table.id, then);
        streams_->when_settled(*asked, table, then);
      }});
}

}  // namespace stator::actors
