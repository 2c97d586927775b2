// Opening, closing and giving up a data folder.
#include "actors/node/node_storage.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <utility>

#include "actors/replica/turn_pass.h"
#include "cluster/wire/administer_messages.h"
#include "model/assert.h"
#include "storage/engine/compaction_room.h"
#include "storage/engine/internals/table_cache.h"
#include "storage/files/damage_mark.h"
#include "storage/files/env_memory.h"
#include "storage/files/needed_build.h"
#include "storage/table_repair.h"

namespace stator::actors {
namespace {

constexpr size_t kReaderJobsMax = 10'000;

storage::VectorServices vector_services(const NodeOptions& options, storage::Store& store, storage::StorageObserver& observer,
                                        const DiskGuard& disk, os::BackgroundBudget& budget) {
  const auto warn = [](const std::string& message) { spdlog::warn("{}", message); };
  storage::VectorServices services{options.vectors, store.items(), {store.folder(), observer}, nullptr, warn, &budget};
  if (options.in_memory) return services;
  services.has_room = [&store, &disk](uint64_t bytes) {
    return std::min(disk.room_for_jobs(), store.items().engine().spare_bytes()) > bytes;
  };
  return services;
}

}  // namespace

model::Result<void, std::string> NodeStorage::open(const NodeOptions& options, ItemsSyncedCallback items_synced) {
  if (options.files == nullptr) own_files = options.in_memory ? storage::memory_file_system() : storage::disk_file_system();
  files = options.files != nullptr ? options.files : own_files.get();
  const std::string folder = options.in_memory ? "/stator" : options.data_dir;
  if (auto readable = storage::check_needed_build(*files, folder, options.formats_max); !readable.ok())
    return model::Failure(readable.error().text());
  storage::StoreOptions store_options = options.store;
  if (options.in_memory) store_options.changes = {options.changes_in_memory_bytes / 16, options.changes_in_memory_bytes};
  if (options.in_memory) store_options.stripes.count = 1;
  store_options.defer_changes = true;
  store_options.items.borrowed_table_bytes = memory_lent_to_tables();
  auto opened = storage::Store::open(*files, folder, store_options, observer);
  if (!opened.ok()) return model::Failure(explain_refusal(folder, opened.error()));
  store = std::move(*opened);
  if (const storage::StripedEngine& engine = store->items().engine(); engine.table_cache().databases() != engine.stripes()) {
    spdlog::warn(
        "LevelDB did not accept the server's cache of open storage files, so it keeps fewer of them open, and reads of "
        "large tables are slower; link the server with LevelDB's shared library, without -Bsymbolic");
  }
  // A single process writes the newest format at once. In a cluster that begins when the upgrade is finalized (folder_keeper.h).
  const uint32_t format = replicated_ ? cluster::kWrittenFormatVersionMin : options.formats_max;
  const auto raised = storage::raise_needed_build(store->folder().files(), store->folder().path(), {format, options.build});
  if (!raised.ok()) return model::Failure(raised.error().text());
  // A marked folder is started only if the other nodes could not do without it.
  if (auto why = storage::damage_mark(*files, folder); why && storage::marked_replicas(*files, folder).empty())
    observer.damage_found({storage::ErrorCode::kCorruption, *why, folder});
  disk = std::make_unique<DiskGuard>([this] { return usable_bytes(); }, options.disk_reserve_bytes);
  (void)disk->low();  // replicas use the result of the last check
  vectors = std::make_unique<storage::VectorCaches>(vector_services(options, *store, observer, *disk, *background));
  const storage::ApplierLimits applier_limits{.budget = background.get(), .waits = waits.get()};
  const storage::CommitterLimits committer_limits{.now_bytes_limit = options.in_memory ? applier_limits.now_bytes_max : 0};
  committer = std::make_unique<storage::Committer>(store->log(), committer_limits, observer, TurnPass::around);
  applier = std::make_unique<storage::Applier>(store->items(), applier_limits, std::move(items_synced), observer,
                                               std::vector<storage::LogKeeper*>{&store->changes()}, TurnPass::around);
  readers = std::make_unique<storage::ReaderPool>(options.reader_threads, kReaderJobsMax, observer,
                                                  storage::DiskWaitLimits{.memory = memory->requests});
  scrubber = std::make_unique<storage::Scrubber>(*store, options.in_memory ? 0 : options.scrub_bytes_per_second, observer);
  if (replicated_)
    snapshots = std::make_unique<SnapshotService>(disk.get(), memory->shares.link / 4, background.get(), waits.get());
  return {};
}

// Jobs come before open tables. A quarter of what they and the vectors leave stays free, so that both can grow until the next
// check.
uint64_t NodeStorage::memory_lent_to_tables() const {
  const uint64_t unused = memory->background->free();
  return (unused - std::min(unused, memory->shares.background + memory->shares.excess)) / 4 * 3;
}

model::Result<void, std::string> NodeStorage::commit() const {
  const auto committed = store->commit();
  if (!committed.ok()) return model::Failure(committed.error().text());
  (void)keep_start_reserve();  // its job reports a failure
  vectors->start();
  return {};
}

storage::Result<void> NodeStorage::keep_start_reserve() const {
  if (reserve_ == nullptr) return {};
  return reserve_->keep(storage::room_for_compactions(store->items().engine(), item_writers_));
}

uint64_t NodeStorage::free_bytes() const {
  return reserve_ != nullptr ? reserve_->disk_free_bytes() : files->free_bytes(store->folder().path());
}

uint64_t NodeStorage::usable_bytes() const {
  return std::min(store->items().engine().spare_bytes(), reserve_ != nullptr ? reserve_->unclaimed_bytes() : UINT64_MAX);
}

std::string NodeStorage::with_remedy(const std::string& refusal) const {
  return refusal + (replicated_ ? ". Move the folder aside and keep it. The node rejoins with an empty one if its peers have "
                                  "all the data; otherwise use `stator cluster recover`"
                                : ". Put back what is missing, run `stator repair`, or restore a copy");
}

// A cluster of one names the damaged file. A node with peers marks its folder for the next start.
std::string NodeStorage::explain_refusal(const std::string& folder, const storage::Error& error) const {
  using storage::ErrorCode;
  const bool damaged = error.code == ErrorCode::kCorruption || error.code == ErrorCode::kLogDamaged || observer.damaged();
  if (!damaged) return error.text();
  if (!replicated_) {
    const std::string file = storage::find_damaged_file(*files, error.path);
    return with_remedy(error.text() + (file.empty() ? "" : ". The damaged file is " + file));
  }
  if (storage::mark_damaged(*files, folder, error.text()).ok() && store_damaged_) store_damaged_(false);
  return with_remedy(error.text());
}

void NodeStorage::stop_readers() {
  background->stop();
  if (scrubber) scrubber->stop();
  if (readers) readers->stop();
  if (snapshots) snapshots->stop();
}

void NodeStorage::stop_writers() {
  if (committer) committer->stop();
  if (applier) applier->stop();
  if (vectors) vectors->stop();
}

void NodeStorage::close() {
  if (store) {
    if (auto closed = store->close(); !closed.ok()) spdlog::error("closing the data folder: {}", closed.error().text());
  }
  applier.reset();
  committer.reset();
  scrubber.reset();
  readers.reset();
  snapshots.reset();
  vectors.reset();
  store.reset();
}

cluster::Incarnation NodeStorage::incarnation() const {
  cluster::Incarnation incarnation{};
  const bool parsed = cluster::from_hex(store->folder().incarnation(), incarnation);
  STATOR_ASSERT(parsed, "an incarnation is 32 hex digits");
  return incarnation;
}

void NodeStorage::give_up(const std::string& why, bool serves, const std::vector<model::ReplicaId>& only) const {
  const auto marked = storage::mark_damaged(*files, store->folder().path(), why, only);
  if (!marked.ok()) spdlog::error("{}", marked.error().text());
  if (store_damaged_) store_damaged_(serves);
}

void NodeStorage::give_up_if_damaged() const {
  const auto damage = observer.damage();
  if (!damage || !replicated_) return;
  const auto replicas = damaged_replicas();
  const auto is_replaced = [this](model::ReplicaId id) { return std::ranges::count(replaced_replicas_, id) != 0; };
  // If they were all replaced before this start, that has not helped.
  if (!replicas.ok() || std::ranges::all_of(*replicas, is_replaced)) return give_up(*damage, false);
  give_up(*damage, false, *replicas);
}

storage::Result<std::vector<model::ReplicaId>> NodeStorage::damaged_replicas() const {
  const auto whole_folder = [](std::string why) {
    return model::Failure(storage::Error{storage::ErrorCode::kCorruption, std::move(why), {}});
  };
  const std::set<std::string> tables = observer.damaged_tables();
  if (tables.empty()) return whole_folder("The damage is not confined to a few table files");
  for (const std::string& file : tables) {
    if (auto examined = store->lost_rows().examine(file); !examined.ok()) return model::Failure(examined.error());
  }
  const auto found = storage::replicas_with_lost_rows(*store);
  if (!found.ok()) return model::Failure(found.error());
  if (found->size() > cluster::kDamagedReplicasMax) return whole_folder("Too many replicas have lost rows");
  std::vector<model::ReplicaId> replicas;
  for (const storage::ReplicaAddress& address : *found) {
    if (!address.partition) return whole_folder("The cluster's metadata may have lost rows");
    replicas.push_back(address.replica);
  }
  return replicas;
}

storage::Result<void> NodeStorage::restart_for_repair() const {
  if (auto released = storage::release_damaged_tables(*store); !released.ok()) return released;
  store_damaged_(true);
  return {};
}

}  // namespace stator::actors
