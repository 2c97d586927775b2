// The part of ReplicaDriver that loads from the disk: rows for clients' reads and writes.
#include <algorithm>
#include <functional>
#include <set>

#include "actors/replica/admission.h"
#include "actors/replica/long_inputs.h"
#include "actors/replica/replica_driver.h"
#include "actors/replica/store_view.h"
#include "actors/replica/turn_pass.h"
#include "actors/runtime/clock.h"
#include "cluster/items/item_machine.h"

namespace stator::actors {
namespace {

// A reader hands over the rows that it has loaded once they take this much memory.
constexpr uint64_t kLoadedTogetherBytes = uint64_t{4} << 20U;

// Loads rows for writes, and sends them to the replica. Large rows come a few at a time, so that the replica is done with them
// before the next ones take memory.
struct RowLoader : std::enable_shared_from_this<RowLoader> {
  using Loads = std::vector<cluster::RowLoad>;
  enum class Place : uint8_t { kInTurn, kReader, kDiskReader };

  RowLoader(const storage::ItemStore& store, storage::ReaderPool& pool, RowMemory rows)
      : items(store), readers(pool), memory(std::move(rows)) {}

  // Leaves in `loads` what is still to be done.
  void run(Loads& loads, Place place) const {
    StoreView view(items, partition, space);
    if (place == Place::kDiskReader) {
      view.yield_to(readers, table);
      view.expect(names_of(loads));
    } else {
      view.stay_in_memory();
    }
    uint64_t loaded_bytes = 0;
    RowsLoaded loaded;
    loaded.rows.reserve(loads.size());
    Loads on_disk;
    for (cluster::RowLoad& load : loads) {
      LoadedRow read = read_row(view, load);
      if (view.take_miss()) {
        on_disk.push_back(std::move(load));
        continue;
      }
      const bool is_last = place == Place::kInTurn && is_large_row(read);
      if (const uint64_t bytes = read.row.ok() ? RowMemory::bytes_of(*read.row) : 0; bytes != 0) {
        read.row = memory.hold(std::move(*read.row), bytes, required.contains(load.load));
        loaded_bytes += bytes;
      }
      // A disk reader's view still refers to the key.
      read.load = place == Place::kDiskReader ? cluster::RowLoad(load) : std::move(load);
      loaded.rows.push_back(std::move(read));
      if (is_last || loaded_bytes >= kLoadedTogetherBytes) break;
    }
    loads.erase(loads.begin(), loads.begin() + std::ssize(loaded.rows) + std::ssize(on_disk));
    loaded.more_on_disk = !on_disk.empty();
    if (!loaded.rows.empty()) mailbox->push(std::move(loaded));
    if (!on_disk.empty()) submit(std::move(on_disk), Place::kDiskReader);
  }

  void submit(Loads loads, Place place) const {
    storage::ReaderPool& pool = place == Place::kDiskReader ? readers.for_disk() : readers;
    // An item collection without a recorded size is read whole, which must not occupy the thread that is reserved for items.
    const auto scans = [](const cluster::RowLoad& load) { return !load.collection.empty() && !load.sized; };
    const os::WorkTicket ticket =
        std::ranges::any_of(loads, scans) ? os::WorkTicket{} : os::WorkTicket{model::WorkClass::kItem, table.value};
    const auto shared = std::make_shared<Loads>(std::move(loads));
    const auto job = [self = shared_from_this(), shared, place] {
      self->run(*shared, place);
      if (!shared->empty()) self->mailbox->push(Run{[rest = self->load_rest, shared] { rest(std::move(*shared)); }});
    };
    if (pool.try_submit(job, ticket)) return;
    const api::Error error = shed_work(pool, {}, model::ShedReason::kOverloaded);
    RowsLoaded refused;
    for (cluster::RowLoad& load : *shared) refused.rows.push_back({std::move(load), api::Failure(error)});
    mailbox->push(std::move(refused));
  }

  LoadedRow read_row(const StoreView& view, const cluster::RowLoad& load) const {
    auto row = load.kind == model::RowKind::kItem ? view.get_for_write(load.key, tombstones) : view.raw_row(load.kind, load.key);
    if (!row.ok() || load.collection.empty()) return {{}, std::move(row)};
    auto bytes = load.sized ? view.recorded_collection_bytes(load.collection) : view.collection_bytes(load.collection);
    if (!bytes.ok()) return {{}, api::Failure(bytes.error())};
    return {{}, std::move(row), *bytes};
  }

  static std::vector<StoreView::RowName> names_of(const Loads& loads) {
    std::vector<StoreView::RowName> names;
    for (const cluster::RowLoad& load : loads) {
      names.push_back({load.kind, load.key});
      if (!load.collection.empty()) names.push_back({model::RowKind::kCollectionSize, load.collection});
    }
    return names;
  }

  const storage::ItemStore& items;
  storage::ReaderPool& readers;
  const RowMemory memory;
  model::PartitionId partition;
  model::SpaceId space;
  model::TableId table;
  bool tombstones = false;
  std::set<uint64_t> required;  // the loads that are not refused for lack of memory
  std::shared_ptr<Mailbox<ReplicaInput>> mailbox;
  std::function<void(Loads)> load_rest;  // runs in a turn of the replica
};

}  // namespace

// On this thread, where it has time, while rows are small and come out of memory; else on a reader's.
void ReplicaDriver::load(std::vector<cluster::RowLoad> loads) {
  const auto& machine = static_cast<const cluster::ItemMachine&>(replica_->machine());
  const auto loader = std::make_shared<RowLoader>(services_.store.items(), services_.readers, services_.memory->rows);
  // A decided transaction cannot be refused, so the items that transactions hold are loaded however much memory is in use.
  if (const cluster::Locks& locks = machine.locks(); !locks.empty()) {
    for (const cluster::RowLoad& load : loads) {
      if (locks.find(load.key) != nullptr) loader->required.insert(load.load);
    }
  }
  const model::Table* table = machine.table();
  loader->partition = address_.partition;
  loader->space = state_.space;
  loader->table = state_.table;
  loader->tombstones = table == nullptr || table->replication || table->index_of;
  loader->mailbox = mailbox_;
  loader->load_rest = [this](RowLoader::Loads rest) { load_rest(std::move(rest)); };
  timer_.set_loading(true);
  if (TurnPass* pass = TurnPass::current())
    (void)pass->try_here(services_.readers, [&loader, &loads] { loader->run(loads, RowLoader::Place::kInTurn); }, loads.size());
  if (!loads.empty()) loader->submit(std::move(loads), RowLoader::Place::kReader);
}

// Leaves out the rows of commands that have been refused meanwhile.
void ReplicaDriver::load_rest(std::vector<cluster::RowLoad> loads) {
  const cluster::Overlay& overlay = static_cast<const cluster::ItemMachine&>(replica_->machine()).overlay();
  std::erase_if(loads, [&](const cluster::RowLoad& load) { return !overlay.expects(load.key, load.load); });
  if (!loads.empty()) load(std::move(loads));
}

void ReplicaDriver::load(cluster::RequestLoad load) {
  auto wanted = std::make_shared<const cluster::RequestLoad>(std::move(load));
  const bool accepted = services_.readers.try_submit(
      [this, wanted, mailbox = mailbox_, &items = services_.store.items(), partition = address_.partition, space = state_.space,
       &readers = services_.readers, table = state_.table] {
        StoreView view(items, partition, space);
        view.yield_to(readers, table);
        auto found = std::make_shared<std::optional<api::Result<api::Answer>>>(
            cluster::find_answer(*wanted, [&view](model::RowKind kind, const std::string& key) { return view.row(kind, key); }));
        mailbox->push(
            Run{[this, wanted, found] { replica_->request_loaded(wanted->load, std::move(*found), wall_clock_micros()); }});
      },
      {model::WorkClass::kItem, state_.table.value});
  if (accepted) return;
  const api::Error error = shed_work(services_.readers, {}, model::ShedReason::kOverloaded);
  replica_->request_loaded(wanted->load, api::Failure(error), wall_clock_micros());
}

void ReplicaDriver::start_read(cluster::Token token) {
  auto client = clients_.extract(token);
  if (failed_) return;  // answered when this replica failed
  STATOR_ASSERT(!client.empty(), "a token names a waiting client");
  auto& read = std::get<ReadCall>(client.mapped());
  read.ticket.enter(model::RequestPhase::kQueue, timer_.now());
  if (TurnPass* pass = TurnPass::current(); pass && address_.partition) return pass->read(services_.readers, std::move(read));
  submit_read(services_.readers, std::move(read));
}

}  // namespace stator::actors
