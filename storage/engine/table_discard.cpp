// The steps of a pass: survey, discard, probe (table_discard.h).
#include "storage/engine/table_discard.h"

#include <algorithm>
#include <utility>

#include "storage/engine/empty_ranges.h"

namespace stator::storage {
namespace {

// Discarding also compacts the upper levels of the stripe. For fewer tables, deleting their rows is cheaper.
constexpr size_t kDiscardedTablesMin = 4;
constexpr uint64_t kDiscardedBytesMin = kDiscardedTablesMin * 1024 * 1024;
// A pass moves the unused rows of the upper levels into tables of their own, which the next one discards.
constexpr int kDiscardPassesMax = 3;

}  // namespace

TableDiscard::TableDiscard(StripedEngine& engine, std::vector<StoredRange> unused, Confirm confirm)
    : engine_(engine),
      ranges_(std::move(unused)),
      confirm_(std::move(confirm)),
      next_snapshot_(engine.open_snapshots().next_number()),
      probes_(engine) {}

void TableDiscard::step() { phase_ = advance(); }

TableDiscard::Phase TableDiscard::advance() {
  if (phase_ == Phase::kEnded || engine_.failure()) return Phase::kEnded;  // after a failure, LevelDB compacts nothing
  if (phase_ == Phase::kSurvey) return survey();
  // The wait may have been long, so the tables are listed again.
  if (phase_ == Phase::kAwaitReaders) return has_readers() ? Phase::kAwaitReaders : Phase::kSurvey;
  if (phase_ == Phase::kDiscard && has_readers()) return Phase::kAwaitReaders;
  // A discarded table has to go before rows are deleted one by one, because its going uncovers rows.
  if (!has_room_to_compact(engine_, ranges_)) return has_discarded() ? phase_ : Phase::kEnded;
  return phase_ == Phase::kDiscard ? discard() : probe();
}

// Discarded tables go whatever snapshots there are, so only their own readers matter.
bool TableDiscard::has_readers() const { return engine_.open_snapshots().has_reader_before(next_snapshot_, ranges_); }

// In the order of their keys, so that one compaction takes the tables of neighbouring probes.
std::vector<Engine::Table> TableDiscard::tables_to_discard(size_t stripe) const {
  Engine& database = engine_.stripe(stripe);
  if (!has_discarded() && bytes_of_ranges(database, ranges_) < kDiscardedBytesMin) return {};
  auto tables = database.tables();
  if (!tables) return {};  // The scrubber reports a damaged MANIFEST.
  std::erase_if(*tables, [&](const Engine::Table& table) {
    const auto has_it = [&](const StoredRange& range) { return range.from <= table.first && table.last < range.to; };
    return std::ranges::none_of(ranges_, has_it);
  });
  const auto is_left_over = [&](const Engine::Table& table) { return database.env().discarded_bytes(table.path).has_value(); };
  if (tables->size() < kDiscardedTablesMin && std::ranges::none_of(*tables, is_left_over)) return {};
  std::ranges::sort(*tables, {}, &Engine::Table::first);
  return std::move(*tables);
}

// A table never changes, and its name is not used again, so a list that is out of date is still safe to discard.
TableDiscard::Phase TableDiscard::survey() {
  if (passes_ == kDiscardPassesMax) return Phase::kEnded;
  surveyed_.clear();
  for (size_t stripe = 0; stripe < engine_.stripes(); ++stripe) surveyed_.push_back(tables_to_discard(stripe));
  return std::ranges::all_of(surveyed_, [](const auto& tables) { return tables.empty(); }) ? Phase::kEnded : Phase::kDiscard;
}

// Stripe 0 says which ranges are in use. Once that is in a table file, neither a crash nor a damaged log can bring them back.
TableDiscard::Phase TableDiscard::discard() {
  if (!has_discarded() && !engine_.flush_in_turn({0, 0})) return Phase::kEnded;
  ++passes_;
  for (size_t stripe = 0; stripe < engine_.stripes(); ++stripe) {
    const std::vector<Engine::Table> tables = std::exchange(surveyed_[stripe], {});
    if (!confirm_(tables)) return Phase::kEnded;
    for (const Engine::Table& table : tables) {
      engine_.stripe(stripe).env().discard_table(table.path, table.bytes);
      probes_.add({.stripe = stripe, .keys = {table.first, table.first}, .required = true, .table = table.path});
    }
  }
  return probes_.cover({0, engine_.stripes() - 1}) ? Phase::kProbe : Phase::kEnded;
}

TableDiscard::Phase TableDiscard::probe() {
  if (!probes_.probe()) return Phase::kEnded;
  if (!probes_.empty()) return Phase::kProbe;
  for (size_t stripe = 0; stripe < engine_.stripes(); ++stripe) engine_.empty_ranges(stripe).clear();  // rows were uncovered
  return Phase::kSurvey;
}

}  // namespace stator::storage
