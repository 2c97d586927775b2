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
#include "storage/items/shared_space.h"

namespace stator::actors {
namespace {

// While no client is active, a piece is several batches, which are written side by side.
constexpr size_t kIdleBuildItems = 16 * cluster::kBuildItems;
constexpr size_t kIdleBuildBytes = 2 * kUpkeepBytes;

}  // namespace

void IndexBuilder::begin(raft::Index applied) {
  std::lock_guard lock(mutex_);
  build_written_ = applied;
  built_.clear();
  builds_.clear();
}

std::optional<IndexBuilder::Build> IndexBuilder::unbuilt(const LedPartition::State& state) const {
  if (state.applied < state.captured) return std::nullopt;  // an item may still come that nobody marks
  for (const model::GlobalIndex& index : state.table->global_indexes) {
    const bool told = std::ranges::find(index.built, partition_->id) != index.built.end();
    const bool done = told || built_.contains({index.number, 0}) || telling_built_.contains(index.number);
    if (index.backfilling && !done && !api::awaits_items(*state.table)) return Build{index.number, 0};
  }
  const model::TimeToLive& time_to_live = state.table->time_to_live;
  if (time_to_live.enabled && !built_.contains({0, time_to_live.changed.micros})) return Build{0, time_to_live.changed.micros};
  return std::nullopt;
}

bool IndexBuilder::has_work(const LedPartition::State& state) const {
  std::lock_guard lock(mutex_);
  return unbuilt(state).has_value();
}

bool IndexBuilder::may_build(Clock::time_point now) {
  {
    std::lock_guard lock(mutex_);
    if (now < next_try_) return false;
  }
  build_items_ = partition_->services.pace->items(now);
  // Each piece waits for two commits, so it takes several allowances while no client holds them down.
  for (size_t whole = cluster::kBuildItems; build_items_ == whole && whole < kIdleBuildItems; whole += cluster::kBuildItems) {
    if (partition_->services.pace->items(now) == cluster::kBuildItems) build_items_ += cluster::kBuildItems;
  }
  return build_items_ != 0;
}

// Of an index whose items of before are still being read nobody expects to see what was written.
bool IndexBuilder::shows_writes(const model::Table& table) const {
  if (table.index_of || table.global_indexes.empty()) return false;
  std::lock_guard lock(mutex_);
  return std::ranges::any_of(table.global_indexes, [&](const model::GlobalIndex& index) {
    if (index.status == model::TableStatus::kDeleting) return false;
    const auto build = builds_.find(index.number);
    return !index.backfilling || (build != builds_.end() && build->second.done);
  });
}

uint64_t IndexBuilder::remaining() const {
  const LedPartition::State state = partition_->state();
  uint64_t remaining = 0;
  if (!state.serving || !state.table || state.table->index_of) return 0;  // an index's own table names the index too
  std::lock_guard lock(mutex_);
  for (const model::GlobalIndex& index : state.table->global_indexes) {
    const bool told = std::ranges::find(index.built, partition_->id) != index.built.end();
    if (!index.backfilling || told) continue;
    const auto build = builds_.find(index.number);
    if (build == builds_.end()) {
      remaining += state.items;
    } else if (!build->second.done) {
      remaining += state.items - std::min(state.items, build->second.read);
    }
  }
  return remaining;
}

void IndexBuilder::build(const LedPartition::State& view, StepDone done) {
  storage::ItemStore& items = partition_->services.items;
  std::optional<Build> build;
  {
    std::lock_guard lock(mutex_);
    build = unbuilt(view);
  }
  if (!build) return done(true);
  if (build->number != 0 && view.table->find_global(build->number) == nullptr) return done(true);  // dropped meanwhile
  const auto state = items.partition_state(partition_->id);
  if (!state.ok()) return done(false);
  auto stored = items.get(view.space, model::RowKind::kBuild,
                          storage::stored_key(*state, model::RowKind::kBuild, cluster::build_key(build->number)));
  if (!stored.ok()) return done(false);
  cluster::BuildPlace place = cluster::decode_build_place(*stored, build->generation);
  if (place.done) {
    bool settled;
    {
      std::lock_guard lock(mutex_);
      // Until now no answer has waited for this index: what was written meanwhile has to be in it too.
      if (build->number != 0 && !std::exchange(builds_[build->number], place).done) build_written_ = feeder_->mark_applied();
      settled = feeder_->has_settled(build_written_);
    }
    return settled ? tell(view, build->number, place, done) : done(true);
  }
  auto piece = std::make_shared<BuildPiece>(BuildPiece{*build, place, std::move(place), {}, Clock::now()});
  const model::Stamp now{wall_clock_micros()};  // as in IndexFeeder::feed()
  api::LoadBatch entries;
  if (!read_for_build(view, state->applied.range, *piece, entries)) return done(false);
  if (entries.empty()) return built(piece, std::move(done));
  const model::GlobalIndex& index = *view.table->find_global(build->number);
  const auto request = entries.take(model::index_table_name(view.table->name, index.name), index.id);
  request->read = now;
  // What the index refuses is read and sent again: an entry that it has changes nothing there.
  partition_->services.load_entries(
      *request, [self = shared_from_this(), piece, done = std::move(done)](const api::Result<api::Answer>& result) mutable {
        if (result.ok()) return self->built(piece, std::move(done));
        self->partition_->services.pace->spent(Clock::now() - piece->began);
        done(false);
      });
}

// The index has all of the piece: the next one, of this leader or another, goes on behind it.
void IndexBuilder::built(const std::shared_ptr<BuildPiece>& piece, StepDone done) {
  const uint16_t number = piece->build.number;
  piece->rows.push_back(
      {model::RowKind::kBuild, cluster::build_key(number), cluster::encode_build_place(piece->build.generation, piece->to)});
  partition_->write_rows(std::move(piece->rows),
                         [self = shared_from_this(), piece, number, done = std::move(done)](bool written) {
                           const UpkeepServices& services = self->partition_->services;
                           const std::shared_ptr<const model::Table> table = self->partition_->state().table;
                           std::shared_ptr<api::Request> begun;  // null: group 0 knows, or is told soon that all was read
                           if (written && number != 0) {
                             std::lock_guard lock(self->mutex_);
                             // That all was read is found by the next step.
                             if (!piece->to.done) {
                               self->builds_[number] = piece->to;
                               const model::GlobalIndex* index = table ? table->find_global(number) : nullptr;
                               if (index && index->allocating() && !std::exchange(self->telling_begun_, true))
                                 begun = api::kIndexBegun.request(*table, number, self->partition_->id);
                             }
                           }
                           if (written && number != 0)
                             services.build_read(piece->to.read - piece->from.read, piece->to.skipped - piece->from.skipped);
                           services.pace->spent(Clock::now() - piece->began);
                           done(written);
                           if (!begun) return;
                           // Nothing waits for the answer, which takes long where group 0 has no leader. It is told again with a
                           // later piece until the table, as this partition has it, says so.
                           services.tell_tables(std::move(begun), [self](const api::Result<api::Answer>&) {
                             std::lock_guard lock(self->mutex_);
                             self->telling_begun_ = false;
                           });
                         });
}

// Reads on behind `piece.from`, within the partition's range. Appends what the index is to be told to `entries`, and what is to
// be written here to the piece. False where that failed.
bool IndexBuilder::read_for_build(const LedPartition::State& view, const model::KeyRange& range, BuildPiece& piece,
                                  api::LoadBatch& entries) const {
  const uint16_t number = piece.build.number;
  const model::GlobalIndex* index = number == 0 ? nullptr : view.table->find_global(number);
  model::Table only;  // of the table's indexes the one that is made
  if (index) only.global_indexes = {*index};
  cluster::BuildPlace& place = piece.to;
  storage::ScanOptions options;
  options.fill_cache = false;
  const std::string from = place.cursor.empty() ? range.from : place.cursor + '\0';
  auto items = partition_->services.items.scan(view.space, model::RowKind::kItem, {from, range.to}, options);
  // The rows of a time to live go into one log entry.
  const bool large = index != nullptr && build_items_ == kIdleBuildItems;
  const size_t items_max = large ? build_items_ : std::min(build_items_, 4 * cluster::kBuildItems);
  const size_t bytes_max = large ? kIdleBuildBytes : kUpkeepBytes;
  size_t bytes = 0;
  for (size_t read = 0; items.valid() && read < items_max && bytes < bytes_max; items.next(), ++read) {
    place.cursor = items.key();
    bytes += items.value().size();
    auto item = decode_item(place.cursor, items.value());
    if (!item.ok()) return false;
    if (!*item) continue;
    ++place.read;
    if (index == nullptr) {
      if (const auto expiry = model::expiry_seconds(view.table->time_to_live, (*item)->item))
        piece.rows.push_back({model::RowKind::kTtl, model::encode_expiry_key(*expiry, place.cursor), std::string()});
      continue;
    }
    if (auto entry = model::index_entry(*view.table, *index, (*item)->item)) {
      entries.add({std::move(entry->key), std::make_shared<const model::Item>(std::move(entry->item)), (*item)->version});
    } else if (model::check_index_keys(only, (*item)->item)) {
      ++place.skipped;
    }
  }
  place.done = !items.valid();
  return items.status().ok();
}

// The index has all items of before, and what was written while they were read.
void IndexBuilder::tell(const LedPartition::State& view, uint16_t number, const cluster::BuildPlace& place,
                        const StepDone& done) {
  if (number == 0) {
    {
      std::lock_guard lock(mutex_);
      built_.insert({0, view.table->time_to_live.changed.micros});
    }
    return done(true);
  }
  // While group 0 does not know that the partition has split, it would take the word of one half for both.
  const LedPartition::State now = partition_->state();
  if (now.range_epoch != now.known_range_epoch) return done(false);
  spdlog::info("index built table={} partition={} index={} items={} skipped={}", view.table->name, partition_->id.value, number,
               place.read, place.skipped);
  {
    std::lock_guard lock(mutex_);
    telling_built_.insert(number);
  }
  done(true);  // the answer takes long where group 0 has no leader
  partition_->services.tell_tables(api::kIndexBuilt.request(*view.table, number, partition_->id),
                                   [self = shared_from_this(), number](const api::Result<api::Answer>& result) {
                                     std::lock_guard lock(self->mutex_);
                                     self->telling_built_.erase(number);
                                     if (result.ok()) {
                                       self->built_.insert({number, 0});
                                     } else {
                                       self->next_try_ = Clock::now() + kUpkeepPause;
                                     }
                                   });
}

}  // namespace stator::actors
