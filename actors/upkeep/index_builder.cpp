// Building indexes: the items of before are read in pieces, and told to the index.
#include "actors/upkeep/index_builder.h"

#include <spdlog/spdlog.h>

#include <algorithm>

#include "actors/replica/store_view.h"
#include "actors/runtime/clock.h"
#include "api/internal/index_built.h"
#include "api/operations/shared/load_state.h"
#include "model/expiry.h"
#include "model/index.h"
#include "model/item_codec.h"
#include "storage/items/shared_space.h"

namespace stator::actors {

// Items that are read together, until their index has them and the place behind them is written.
struct BuildPiece {
  BuildTarget target;
  os::WorkUnits units_max = 0;
  cluster::BuildPlace from = {};
  cluster::BuildPlace to = {};
  std::vector<model::RowWrite> rows = {};
  os::WorkUnits units = 0;
};

namespace {

constexpr size_t kBuildPieceBytesMax = 2 * kUpkeepBytes;
constexpr size_t kBuildExpiryRowsMax = 1024;  // they go into one log entry

// Reads on behind `piece.from`, within the partition's range. Appends what the index is to be told to `entries`, and what is to
// be written here to the piece. False where that failed.
bool read_for_build(const LedPartition& partition, const model::KeyRange& range, BuildPiece& piece, api::LoadBatch& entries) {
  const uint16_t number = piece.target.number;
  const model::GlobalIndex* index = number == 0 ? nullptr : partition.table->find_global(number);
  model::Table only;  // of the table's indexes the one that is made
  if (index) only.global_indexes = {*index};
  cluster::BuildPlace& place = piece.to;
  const std::string from = place.cursor.empty() ? range.from : place.cursor + '\0';
  auto items = partition.services.items.scan(partition.space, model::RowKind::kItem, {from, range.to}, {.fill_cache = false});
  size_t bytes = 0;
  const auto has_room = [&] {
    return piece.units < piece.units_max && bytes < kBuildPieceBytesMax && piece.rows.size() < kBuildExpiryRowsMax;
  };
  for (; items.valid() && has_room(); items.next()) {
    place.cursor = items.key();
    bytes += items.value().size();
    piece.units += os::units_to_read(1, items.value().size());
    auto item = decode_item(place.cursor, items.value());
    if (!item.ok()) return false;
    if (!*item) continue;
    ++place.read;
    if (index == nullptr) {
      if (const auto expiry = model::expiry_seconds(partition.table->time_to_live, (*item)->item)) {
        piece.rows.push_back({model::RowKind::kTtl, model::encode_expiry_key(*expiry, place.cursor), std::string()});
        piece.units += os::units_to_write(1, place.cursor.size());
      }
      continue;
    }
    if (auto entry = model::index_entry(*partition.table, *index, (*item)->item)) {
      // A vector that is packed in its item takes more room in the entry of a secondary index.
      const size_t entry_bytes = model::item_payload_bytes(entry->item);
      bytes += std::max(entry_bytes, items.value().size()) - items.value().size();
      piece.units += os::units_to_write(1, entry_bytes);
      entries.add({std::move(entry->key), std::make_shared<const model::Item>(std::move(entry->item)), (*item)->version});
    } else if (model::check_index_keys(only, (*item)->item)) {
      ++place.skipped;
    }
  }
  place.done = !items.valid();
  return items.status().ok();
}

void send_build_piece(const LedPartition& partition, BuildPiece piece, ReturnToTask<BuildPiece> finish) {
  const UpkeepServices& services = partition.services;
  const auto state = services.items.partition_state(partition.id);
  if (!state.ok()) return finish(std::nullopt);
  const std::string key = storage::stored_key(*state, model::RowKind::kBuild, cluster::build_key(piece.target.number));
  const auto stored = services.items.get(partition.space, model::RowKind::kBuild, key);
  if (!stored.ok()) return finish(std::nullopt);
  piece.from = piece.to = cluster::decode_build_place(*stored, piece.target.generation);
  if (piece.from.done) return finish(std::move(piece));
  const model::Stamp now{wall_clock_micros()};  // before the items are read, so that no entry seems newer than it is
  api::LoadBatch entries;
  if (!read_for_build(partition, state->applied.range, piece, entries)) return finish(std::nullopt);
  if (entries.empty()) return finish(std::move(piece));
  const model::GlobalIndex& index = *partition.table->find_global(piece.target.number);
  const auto request = entries.take(model::index_table_name(partition.table->name, index.name), index.id);
  request->read = now;
  // What the index refuses is read and sent again: an entry that it has changes nothing there.
  auto loaded = [piece = std::move(piece), finish = std::move(finish)](const api::Result<api::Answer>& result) {
    finish(result.ok() ? std::optional(piece) : std::nullopt);
  };
  services.load_entries(*request, std::move(loaded));
}

}  // namespace

void IndexBuilder::begin() {
  build_written_ = partition_.applied;
  built_.clear();
  builds_.clear();
}

// Whether group 0 waits for this partition's part of the index.
bool IndexBuilder::is_unreported(const model::GlobalIndex& index) const {
  return index.backfilling && std::ranges::find(index.built, partition_.id) == index.built.end();
}

std::optional<BuildTarget> IndexBuilder::unbuilt() const {
  const model::Table& table = *partition_.table;
  if (table.index_of) return std::nullopt;                            // an index's own table names the index too
  if (partition_.applied < partition_.captured) return std::nullopt;  // an item may still come that nobody marks
  for (const model::GlobalIndex& index : table.global_indexes) {
    if (is_unreported(index) && !built_.contains({index.number}) && !api::awaits_items(table)) return BuildTarget{index.number};
  }
  const BuildTarget expiry{0, table.time_to_live.changed.micros};
  return table.time_to_live.enabled && !built_.contains(expiry) ? std::optional(expiry) : std::nullopt;
}

bool IndexBuilder::has_budget() {
  return pacer_.try_start(leader_.bind([] {}));
}

// Of an index whose items of before are still being read nobody expects to see what was written.
bool IndexBuilder::shows_writes() const {
  return !partition_.table->index_of && std::ranges::any_of(partition_.table->global_indexes, [&](const auto& index) {
    if (index.status == model::TableStatus::kDeleting) return false;
    const auto build = builds_.find(index.number);
    return !index.backfilling || (build != builds_.end() && build->second.done);
  });
}

uint64_t IndexBuilder::remaining() const {
  if (partition_.table->index_of) return 0;
  const uint64_t items = replica_.applied_state().items;
  uint64_t remaining = 0;
  for (const model::GlobalIndex& index : partition_.table->global_indexes) {
    if (!is_unreported(index)) continue;
    const auto build = builds_.find(index.number);
    if (build == builds_.end()) {
      remaining += items;
    } else if (!build->second.done) {
      remaining += items - std::min(items, build->second.read);
    }
  }
  return remaining;
}

void IndexBuilder::build(StepDone done) {
  os::MemoryQueue& memory = *services_.index_memory;
  on_reader(memory, send_build_piece, {*unbuilt(), pacer_.piece()},
            [this, done = std::move(done)](std::optional<BuildPiece> piece) {
              if (!piece) return done(false);
              if (piece->from.done) return done(finish(piece->target, piece->from));
              store_place(std::move(*piece), done);
            });
}

// The index has all of the piece: the next one, of this leader or another, goes on behind it.
void IndexBuilder::store_place(BuildPiece piece, const StepDone& done) {
  const uint16_t number = piece.target.number;
  pacer_.spend(piece.units);
  std::vector<model::RowWrite> rows = std::exchange(piece.rows, {});
  rows.push_back(
      {model::RowKind::kBuild, cluster::build_key(number), cluster::encode_build_place(piece.target.generation, piece.to)});
  write_rows(std::move(rows), [this, piece = std::move(piece), number, done](bool written) {
    done(written);
    if (!written || number == 0) return;
    services_.build_read(piece.to.read - piece.from.read, piece.to.skipped - piece.from.skipped);
    if (piece.to.done) return;  // the next step finds that, and calls finish()
    builds_[number] = piece.to;
    report_begun(number);
  });
}

// Nothing waits for the answer, which takes long while group 0 has no leader. Later pieces repeat the report until the table
// shows it.
void IndexBuilder::report_begun(uint16_t number) {
  const model::GlobalIndex* index = partition_.table->find_global(number);
  if (index == nullptr || !index->allocating() || std::exchange(reporting_begun_, true)) return;
  services_.tell_tables(api::kIndexBegun.request(*partition_.table, number, partition_.id),
                        leader_.bind([this](const api::Result<api::Answer>&) { reporting_begun_ = false; }));
}

bool IndexBuilder::finish(BuildTarget target, const cluster::BuildPlace& place) {
  if (unbuilt() != target) return true;  // the table changed during the read
  const uint16_t number = target.number;
  // Until now no answer has waited for this index: what was written meanwhile has to be in it too.
  if (number != 0 && !std::exchange(builds_[number], place).done) build_written_ = feeder_.mark_applied();
  if (!feeder_.has_settled(build_written_)) return true;
  // Group 0 would take the report of one half for both.
  if (number != 0 && partition_.split_unrecorded) return false;
  built_.insert(target);
  if (number == 0) return true;
  const model::Table& table = *partition_.table;
  spdlog::info("index built table={} partition={} index={} items={} skipped={}", table.name, partition_.id.value, number,
               place.read, place.skipped);
  auto answered = leader_.bind([this, target](const api::Result<api::Answer>& result) {
    if (result.ok()) return;
    built_.erase(target);
    next_try_ = UpkeepClock::now() + kUpkeepPause;
  });
  services_.tell_tables(api::kIndexBuilt.request(table, number, partition_.id), std::move(answered));
  return true;
}

}  // namespace stator::actors
