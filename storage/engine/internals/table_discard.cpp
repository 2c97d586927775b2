// The steps of a pass: survey, discard, probe (table_discard.h).
#include "storage/engine/internals/table_discard.h"

#include <algorithm>
#include <utility>

#include "storage/engine/empty_ranges.h"

namespace stator::storage {
namespace {

// The first pass writes the unused rows of the memory tables into files, which the next one discards.
constexpr int kDiscardPassesMax = 3;

}  // namespace

TableDiscard::TableDiscard(StripedEngine& engine, std::vector<Unused> unused, uint64_t stripe_bytes_min)
    : engine_(engine), unused_(std::move(unused)), stripe_bytes_min_(stripe_bytes_min), probes_(engine) {}

void TableDiscard::step() {
  if (engine_.failure()) phase_ = Phase::kEnded;  // After a failure, LevelDB compacts nothing.
  if (is_running()) phase_ = phase_ == Phase::kDiscard ? discard() : probe();
}

TableDiscard::StripeSurvey TableDiscard::survey(size_t stripe) const {
  Engine& database = engine_.stripe(stripe);
  // The blocks of an earlier pass have to go before rows are deleted one by one, because their going uncovers rows.
  const uint64_t bytes_min = engine_.discarded_blocks(stripe).bytes() != 0 ? 1 : stripe_bytes_min_;
  std::vector<std::pair<size_t, const StoredRange*>> stored;
  uint64_t stored_bytes = 0;
  for (size_t i = 0; i < unused_.size(); ++i) {
    for (const StoredRange& range : unused_[i].ranges) {
      const uint64_t bytes = database.approximate_bytes(range.from, range.to);
      if (bytes != 0) stored.emplace_back(i, &range);
      stored_bytes += bytes;
    }
  }
  if (stored_bytes < bytes_min) return {};
  const auto tables = database.tables();
  if (!tables) return {};  // The scrubber reports a damaged MANIFEST.
  StripeSurvey found{std::vector<std::vector<TablePart>>(unused_.size())};
  for (const auto& [owner, range] : stored) {
    for (const Engine::Table& table : *tables) {
      auto part = find_table_part(database.env(), table, *range);
      if (!part) continue;
      found.bytes += part->end - part->begin;
      found.parts[owner].push_back(std::move(*part));
    }
  }
  return found.bytes < bytes_min ? StripeSurvey() : found;
}

// A compaction copies a discarded block if it finds that in the cache.
bool TableDiscard::has_room(const std::function<uint64_t(size_t)>& dead_bytes) {
  if (engine_.spare_bytes() > 0) return true;
  if (engine_.spare_bytes(dead_bytes) == 0) return false;
  if (!std::exchange(has_emptied_cache_, true)) engine_.empty_block_cache();
  return true;
}

bool TableDiscard::has_room() {
  return has_room([this](size_t stripe) { return engine_.discarded_blocks(stripe).bytes(); });
}

void TableDiscard::discard_parts(size_t stripe, const StripeSurvey& found) {
  std::vector<const TablePart*> confirmed;
  for (size_t i = 0; i < found.parts.size(); ++i) {
    if (found.parts[i].empty() || !unused_[i].confirm(found.parts[i])) continue;
    for (const TablePart& part : found.parts[i]) confirmed.push_back(&part);
  }
  // In the order of their keys, so that one compaction takes the tables of neighbouring probes.
  std::ranges::sort(confirmed, {}, &TablePart::first);
  for (const TablePart* part : confirmed) {
    engine_.discarded_blocks(stripe).add(engine_.stripe(stripe).env(), *part);
    probes_.add({.stripe = stripe, .keys = {part->first, part->first}, .required = true, .table = part->path});
  }
}

// A table never changes, and its name is not used again, so a survey that is out of date is still safe to discard.
TableDiscard::Phase TableDiscard::discard() {
  if (passes_ == kDiscardPassesMax) return Phase::kEnded;
  std::vector<StripeSurvey> surveys;
  surveys.reserve(engine_.stripes());
  for (size_t stripe = 0; stripe < engine_.stripes(); ++stripe) surveys.push_back(survey(stripe));
  if (std::ranges::all_of(surveys, [](const StripeSurvey& found) { return found.bytes == 0; })) return Phase::kEnded;
  // Even a flush has to wait for room, since each attempt would add a file to level 0, until that stops writers.
  if (!has_room([&](size_t stripe) { return surveys[stripe].bytes; })) return Phase::kLacksRoom;
  // Stripe 0 says which ranges are in use. Once that is in a table file, neither a crash nor a damaged log can bring them back.
  if (!has_discarded() && !engine_.flush_in_turn({0, 0})) return Phase::kEnded;
  ++passes_;
  for (size_t stripe = 0; stripe < engine_.stripes(); ++stripe) discard_parts(stripe, surveys[stripe]);
  if (!has_room()) return Phase::kLacksRoom;
  return probes_.cover({0, engine_.stripes() - 1}) ? Phase::kProbe : Phase::kEnded;
}

TableDiscard::Phase TableDiscard::probe() {
  if (!has_room()) return Phase::kLacksRoom;
  if (!probes_.probe()) return Phase::kEnded;
  if (!probes_.empty()) return Phase::kProbe;
  for (size_t stripe = 0; stripe < engine_.stripes(); ++stripe) engine_.empty_ranges(stripe).clear();  // Rows were uncovered.
  return Phase::kDiscard;
}

}  // namespace stator::storage
