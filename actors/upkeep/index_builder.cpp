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
  os::WorkUnits allowance = 0;  // its first items are taken from this, and do not count in `units`
  cluster::BuildPlace from = {};
  cluster::BuildPlace to = {};
  std::vector<model::RowWrite> rows = {};
  os::WorkUnits units = 0;
  os::WorkUnits allowance_used = 0;
  std::optional<api::Error> refusal = {};  // of its entries
};

namespace {

// This limits the entries or rows that a piece makes, not the items that it reads. The feed's smaller steps are limited in the
// same way, so a build can outrun any inserts that the feed can follow.
constexpr size_t kBuildPieceBytesMax = 2 * kUpkeepBytes;
constexpr size_t kBuildRowOverheadBytes = 64;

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
  for (; items.valid() && bytes < kBuildPieceBytesMax; items.next()) {
    const bool is_free = piece.allowance_used < piece.allowance;
    if (!is_free && piece.units >= piece.units_max) break;
    const auto pay = [&](os::WorkUnits units) { piece.units += is_free ? 0 : units; };
    place.cursor = items.key();
    pay(os::units_to_read(1, items.value().size()));
    auto item = decode_item(place.cursor, items.value());
    if (!item.ok()) return false;
    if (is_free) piece.allowance_used += os::units_to_read(1, *item ? (*item)->size_bytes : 0);
    if (!*item) continue;
    ++place.read;
    if (index == nullptr) {
      if (const auto expiry = model::expiry_seconds(partition.table->time_to_live, (*item)->item)) {
        piece.rows.push_back({model::RowKind::kTtl, model::encode_expiry_key(*expiry, place.cursor), std::string()});
        bytes += piece.rows.back().key.size() + kBuildRowOverheadBytes;
        pay(os::units_to_write(1, place.cursor.size()));
      }
      continue;
    }
    if (auto entry = model::index_entry(*partition.table, *index, (*item)->item)) {
      const size_t entry_bytes = model::item_payload_bytes(entry->item);
      bytes += entry->key.size() + entry_bytes + kBuildRowOverheadBytes;
      pay(os::units_to_write(1, entry_bytes));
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
  auto loaded = [piece = std::move(piece), finish = std::move(finish)](const api::Result<api::Answer>& result) mutable {
    if (!result.ok()) piece.refusal = result.error();
    finish(std::move(piece));
  };
  services.load_entries(*request, std::move(loaded));
}

}  // namespace

void IndexBuilder::begin() {
  build_written_ = partition_.applied;
  built_.clear();
  builds_.clear();
  allowance_.reset(growth());
}

void IndexBuilder::observe() { unbuilt() ? allowance_.follow(growth()) : allowance_.reset(growth()); }

// Whether group 0 waits for this partition's part of the index.
bool IndexBuilder::is_unreported(const model::GlobalIndex& index) const {
  return index.backfilling && std::ranges::find(index.built, partition_.id) == index.built.end();
}

bool IndexBuilder::has_read_all(uint16_t number) const {
  const auto build = builds_.find(number);
  return build != builds_.end() && build->second.done;
}

std::optional<BuildTarget> IndexBuilder::unbuilt() const {
  const model::Table& table = *partition_.table;
  if (table.index_of) return std::nullopt;                            // an index's own table names the index too
  if (partition_.applied < partition_.captured) return std::nullopt;  // an item may still come that nobody marks
  // The time to live goes first. Its rows are never refused, and expiry may make the room for which an index waits.
  const BuildTarget expiry{0, table.time_to_live.changed.micros};
  if (table.time_to_live.enabled && !built_.contains(expiry)) return expiry;
  for (const model::GlobalIndex& index : table.global_indexes) {
    if (!is_unreported(index) || built_.contains({index.number}) || api::awaits_items(table)) continue;
    // An index that only waits for the feed lets the other builds pass.
    if (!has_read_all(index.number) || feeder_.has_settled(build_written_)) return BuildTarget{index.number};
  }
  return std::nullopt;
}

bool IndexBuilder::may_start() {
  return allowance_.covers_a_piece() || pacer_.try_start(leader_.bind([] {}));
}

// Of an index whose items of before are still being read nobody expects to see what was written.
bool IndexBuilder::shows_writes() const {
  return !partition_.table->index_of && std::ranges::any_of(partition_.table->global_indexes, [&](const auto& index) {
    if (index.status == model::TableStatus::kDeleting) return false;
    return !index.backfilling || has_read_all(index.number);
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

// Returns nothing if the build of the index can go on.
std::optional<std::string> IndexBuilder::cause_of_wait(const model::GlobalIndex& index) const {
  if (!is_unreported(index)) return std::nullopt;
  if (refusal_ && refusal_->index == index.number) {
    const bool lacks_room = refusal_->error.code == api::ErrorCode::kLimitExceeded;
    return (lacks_room ? "room: " : "a partition of the index: ") + refusal_->error.message;
  }
  if (!has_read_all(index.number) || feeder_.has_settled(build_written_)) return std::nullopt;
  return feeder_.is_stalled() ? "room for the entries of recent writes" : "the index to store the entries of recent writes";
}

// The rows of a time to live are never refused, so only indexes wait.
void IndexBuilder::update_wait() {
  if (!partition_.serving) return wait_.end();
  for (const model::GlobalIndex& index : partition_.table->global_indexes) {
    if (auto cause = cause_of_wait(index))
      return wait_.begin("the build of index " + index.name + " " + place_name(), *cause, partition_.table->name);
  }
  wait_.end();
}

void IndexBuilder::build(StepDone done) {
  os::MemoryQueue& memory = *services_.index_memory;
  const os::WorkUnits units_max = pacer_.pause().count() == 0 ? pacer_.piece() : 0;
  on_reader(memory, send_build_piece, {*unbuilt(), units_max, allowance_.left()},
            [this, done = std::move(done)](std::optional<BuildPiece> piece) {
              if (!piece) return done(false);
              refusal_ = piece->refusal ? std::optional(Refusal{piece->target.number, *piece->refusal}) : std::nullopt;
              if (refusal_) return done(false);
              if (piece->from.done) return done(finish(piece->target, piece->from));
              store_place(std::move(*piece), done);
            });
}

// The index has all of the piece: the next one, of this leader or another, goes on behind it.
void IndexBuilder::store_place(BuildPiece piece, const StepDone& done) {
  const uint16_t number = piece.target.number;
  pacer_.spend(piece.units);
  allowance_.spend(piece.allowance_used);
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
  if (number != 0 && !feeder_.has_settled(build_written_)) return true;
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
