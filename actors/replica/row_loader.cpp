// Where rows are loaded, and how many travel together.
#include "actors/replica/row_loader.h"

#include <algorithm>

#include "actors/replica/admission.h"
#include "actors/replica/long_inputs.h"
#include "actors/replica/store_view.h"

namespace stator::actors {
namespace {

// A reader hands over the rows that it has loaded once they take this much memory.
constexpr uint64_t kLoadedTogetherBytes = uint64_t{4} << 20U;

LoadedRow read_row(const StoreView& view, const cluster::RowLoad& load, bool tombstones) {
  auto row = load.kind == model::RowKind::kItem ? view.get_for_write(load.key, tombstones) : view.raw_row(load.kind, load.key);
  if (!row.ok() || load.collection.empty()) return {{}, std::move(row)};
  auto bytes = load.sized ? view.recorded_collection_bytes(load.collection) : view.collection_bytes(load.collection);
  if (!bytes.ok()) return {{}, api::Failure(bytes.error())};
  return {{}, std::move(row), *bytes};
}

std::vector<StoreView::RowName> names_of(const RowLoader::Loads& loads) {
  std::vector<StoreView::RowName> names;
  for (const cluster::RowLoad& load : loads) {
    names.push_back({load.kind, load.key});
    if (!load.collection.empty()) names.push_back({model::RowKind::kCollectionSize, load.collection});
  }
  return names;
}

}  // namespace

void RowLoader::run(Loads& loads, Place place) const {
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
    LoadedRow read = read_row(view, load, tombstones);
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
  if (!loaded.rows.empty() && mailbox->push_quietly(std::move(loaded)) && place != Place::kInTurn) mailbox->wake();
  if (!on_disk.empty()) submit(std::move(on_disk), Place::kDiskReader);
}

void RowLoader::submit(Loads loads, Place place) const {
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

}  // namespace stator::actors
