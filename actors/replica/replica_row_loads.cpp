// The part of ReplicaDriver that loads from the disk: rows for clients' reads and writes.
#include <algorithm>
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

}  // namespace

// On this thread, where it has time, while rows are small and come out of memory; else on a reader's. Large rows come a few at a
// time, so that the replica is done with them before the next ones take memory.
void ReplicaDriver::load(std::vector<cluster::RowLoad> loads) {
  const auto& machine = static_cast<const cluster::ItemMachine&>(replica_->machine());
  // A decided transaction cannot be refused, so the items that transactions hold are loaded however much memory is in use.
  std::set<uint64_t> required;
  if (const cluster::Locks& locks = machine.locks(); !locks.empty()) {
    for (const cluster::RowLoad& load : loads) {
      if (locks.find(load.key) != nullptr) required.insert(load.load);
    }
  }
  auto shared = std::make_shared<std::vector<cluster::RowLoad>>(std::move(loads));
  const model::Table* table = machine.table();
  const bool tombstones = table == nullptr || table->replication || table->index_of;
  const auto job = [this, shared, tombstones, required = std::move(required), mailbox = mailbox_, memory = services_.memory->rows,
                    &items = services_.store.items(), partition = address_.partition, space = state_.space](bool only_small) {
    uint64_t loaded_bytes = 0;
    StoreView view(items, partition, space);
    RowsLoaded loaded;
    loaded.rows.reserve(shared->size());
    for (cluster::RowLoad& load : *shared) {
      auto row =
          load.kind == model::RowKind::kItem ? view.get_for_write(load.key, tombstones) : view.raw_row(load.kind, load.key);
      LoadedRow read{std::move(load), std::move(row)};
      if (read.row.ok() && !read.load.collection.empty()) {
        const std::string& collection = read.load.collection;
        auto bytes = read.load.sized ? view.recorded_collection_bytes(collection) : view.collection_bytes(collection);
        if (bytes.ok()) {
          read.collection_bytes = *bytes;
        } else {
          read.row = api::Failure(bytes.error());
        }
      }
      const bool is_last = only_small && is_large_row(read);
      if (const uint64_t bytes = read.row.ok() ? RowMemory::bytes_of(*read.row) : 0; bytes != 0) {
        read.row = memory.hold(std::move(*read.row), bytes, required.contains(read.load.load));
        loaded_bytes += bytes;
      }
      loaded.rows.push_back(std::move(read));
      if (is_last || loaded_bytes >= kLoadedTogetherBytes) break;
    }
    shared->erase(shared->begin(), shared->begin() + std::ssize(loaded.rows));
    mailbox->push(std::move(loaded));
    if (!only_small && !shared->empty()) mailbox->push(Run{[this, shared] { load_rest(std::move(*shared)); }});
  };
  timer_.set_loading(true);
  TurnPass* pass = TurnPass::current();
  if (pass != nullptr && pass->try_here(services_.readers, [&job] { job(true); }, shared->size()) && shared->empty()) return;
  // An item collection without a recorded size is read whole, which must not occupy the thread that is reserved for items.
  const auto scans = [](const cluster::RowLoad& load) { return !load.collection.empty() && !load.sized; };
  const os::WorkTicket ticket =
      std::ranges::any_of(*shared, scans) ? os::WorkTicket{} : os::WorkTicket{model::WorkClass::kItem, state_.table.value};
  if (services_.readers.try_submit([job] { job(false); }, ticket)) return;
  timer_.set_loading(false);
  const api::Error error = shed_work(services_.readers, {}, model::ShedReason::kOverloaded);
  for (const cluster::RowLoad& load : *shared) replica_->row_load_failed(load.key, load.load, error);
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
      [this, wanted, mailbox = mailbox_, &items = services_.store.items(), partition = address_.partition, space = state_.space] {
        const StoreView view(items, partition, space);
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
