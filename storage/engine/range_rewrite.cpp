// The steps of a rewrite: flush, divide, cover, probe (range_rewrite.h).
#include "storage/engine/range_rewrite.h"

#include <algorithm>
#include <chrono>
#include <string_view>
#include <thread>
#include <utility>

#include "os/random.h"
#include "storage/engine/empty_ranges.h"
#include "storage/engine/key_layout.h"

namespace stator::storage {
namespace {

constexpr uint64_t kPieceBytesMin = 16 * 1024;
constexpr uint64_t kPieceBytesMax = 1024 * 1024;  // half of a table, and more than any row
constexpr uint64_t kPiecesOfSmallRange = 16;
// Limits on halving, since a piece may be a single large row, which no halving makes smaller.
constexpr size_t kPieceKeyBytesMax = 4096;
constexpr size_t kSmallPieceKeyBytesMax = kRowKeyPrefix + 2;
constexpr int kHalvingsPerStep = 256;
constexpr int kReadsPerProbe = 512;  // enough for a table of 8 MiB; those of a larger one's pieces add up
// A round moves a table down by one of seven levels. The limits are for a database that other writes keep compacting.
constexpr int kProbeRoundsMax = 12;
constexpr std::chrono::milliseconds kProbeRoundTimeout{250};
// Discarding also compacts the upper levels of the stripe. For fewer tables, deleting their rows is cheaper.
constexpr size_t kDiscardedTablesMin = 4;
constexpr uint64_t kDiscardedBytesMin = kDiscardedTablesMin * 1024 * 1024;
// A pass moves the unused rows of the upper levels into tables of their own, which the next one discards.
constexpr int kDiscardPassesMax = 3;

// The key halfway between two others, all of them read as fractions in base 256.
std::string middle_of(std::string_view from, std::string_view to) {
  const auto digit = [](std::string_view key, size_t i) { return i < key.size() ? static_cast<uint8_t>(key[i]) : 0U; };
  std::string middle(std::max(from.size(), to.size()) + 1, '\0');
  unsigned carry = 0;
  for (size_t i = middle.size(); i-- > 0; carry >>= 8) {
    carry += digit(from, i) + digit(to, i);
    middle[i] = static_cast<char>(carry);
  }
  for (char& byte : middle) {  // half of the sum
    carry = (carry & 1) << 8 | static_cast<uint8_t>(byte);
    byte = static_cast<char>(carry >> 1);
  }
  middle.erase(middle.find_last_not_of('\0') + 1);
  return middle;
}

// The versions of one large row may exceed any piece. Halving then closes in on its key from above, with ever more zeros after
// it. No real key has so many in a row, because those of clients are escaped.
bool is_single_key(const RangeRewrite::Range& keys) {
  constexpr int kZeros = 32;
  return !std::ranges::search_n(keys.to, kZeros, '\0').empty();
}

// A key shortly before another. A probe lies after the key that it is near to, and so may be beyond the end of that key's table.
std::string shortly_before(std::string key) {
  key.erase(key.find_last_not_of('\0') + 1);
  if (key.empty()) return key;
  key.back() = static_cast<char>(key.back() - 1);
  return key + '\xff';
}

// Keys are deleted among live rows, and clients choose those. They cannot guess 128 random bits.
std::string probe_nonce() {
  const std::string prefix(kRowKeyPrefix, '\0');  // keeps the probe next to the end of its piece
  return prefix + os::random_bytes(16);
}

// Changes with every compaction: one that only moves a table still writes the MANIFEST.
uint64_t bytes_compacted_by(Engine& stripe) {
  const EnvCounters& counters = stripe.env().counters();
  return counters.written_bytes - counters.log_bytes;
}

// `database` is one stripe, or all of them.
template <class Database>
uint64_t bytes_of_ranges(const Database& database, const std::vector<RangeRewrite::Range>& ranges) {
  uint64_t bytes = 0;
  for (const RangeRewrite::Range& range : ranges) bytes += database.approximate_bytes(range.from, range.to);
  return bytes;
}

}  // namespace

RangeRewrite::RangeRewrite(StripedEngine& engine, std::vector<Range> ranges, Deleted deleted)
    : engine_(engine),
      ranges_(std::move(ranges)),
      deleted_(deleted),
      next_snapshot_(engine.open_snapshots().next_number()),
      nonce_(probe_nonce()) {}

RangeRewrite::RangeRewrite(StripedEngine& engine, size_t stripe, std::string first, std::string last)
    : RangeRewrite(engine, {{shortly_before(std::move(first)), std::move(last)}}) {
  only_stripe_ = stripe;
  pieces_.push_back({.stripe = stripe, .keys = ranges_.front(), .required = true});
}

RangeRewrite::RangeRewrite(StripedEngine& engine, std::vector<Range> unused, Confirm confirm)
    : RangeRewrite(engine, std::move(unused), Deleted::kAll) {
  confirm_ = std::move(confirm);
  phase_ = Phase::kSurvey;
}

StripeRange RangeRewrite::stripes() const { return {only_stripe_.value_or(0), only_stripe_.value_or(engine_.stripes() - 1)}; }

uint64_t RangeRewrite::bytes() const { return bytes_of_ranges(engine_, ranges_); }

// Any older snapshot makes LevelDB keep deleted rows. Discarded tables go regardless, so only their own readers matter.
bool RangeRewrite::awaits_snapshots() const {
  const OpenSnapshots& snapshots = engine_.open_snapshots();
  return confirm_ ? snapshots.has_reader_before(next_snapshot_, ranges_) : snapshots.has_any_before(next_snapshot_);
}

// Deleting a table is the way out of a full disk, so its own size must not stand in the way.
bool RangeRewrite::has_room() const {
  if (engine_.spare_bytes() > 0) return true;
  const auto dead_bytes = [this](const Engine& stripe) { return bytes_of_ranges(stripe, ranges_); };
  return deleted_ == Deleted::kAll && engine_.spare_bytes(dead_bytes) > 0;
}

RangeRewrite::Progress RangeRewrite::step() {
  const Progress progress = advance();
  if (progress == Progress::kDone || progress == Progress::kFailed) phase_ = Phase::kEnded;
  return progress;
}

RangeRewrite::Progress RangeRewrite::advance() {
  if (phase_ == Phase::kEnded) return Progress::kDone;
  if (engine_.failure()) return Progress::kFailed;  // LevelDB compacts nothing any more
  if (phase_ == Phase::kSurvey) return survey();
  if (phase_ == Phase::kFlush && awaits_snapshots()) return Progress::kWaiting;
  lacks_room_ = !has_room();
  // A discarded table has to go before rows are deleted one by one, because its going uncovers rows.
  if (lacks_room_) return confirm_ && !has_discarded() ? Progress::kDone : Progress::kWaiting;
  if (phase_ == Phase::kFlush) return confirm_ ? discard_tables() : flush();
  if (phase_ == Phase::kProbe) return probe();
  divide_some();
  return undivided_.empty() ? cover() : Progress::kMore;
}

// Deletions that are only in memory free nothing.
RangeRewrite::Progress RangeRewrite::flush() {
  if (!engine_.flush_in_turn(stripes())) return Progress::kFailed;
  for (size_t stripe = stripes().first; stripe <= stripes().last; ++stripe) {
    for (const Range& range : ranges_) undivided_.push_back({stripe, range});
  }
  phase_ = Phase::kDivide;
  return Progress::kMore;
}

void RangeRewrite::divide_some() {
  for (int i = 0; i < kHalvingsPerStep && !undivided_.empty(); ++i) {
    Piece piece = std::move(undivided_.back());
    undivided_.pop_back();
    const uint64_t bytes = engine_.stripe(piece.stripe).approximate_bytes(piece.keys.from, piece.keys.to);
    if (bytes == 0) continue;
    if (piece.bytes_max == 0) piece.bytes_max = std::clamp(bytes / kPiecesOfSmallRange, kPieceBytesMin, kPieceBytesMax);
    const std::string middle = middle_of(piece.keys.from, piece.keys.to);
    const size_t key_bytes_max = bytes <= kPieceBytesMax ? kSmallPieceKeyBytesMax : kPieceKeyBytesMax;
    if (bytes <= piece.bytes_max || middle.size() > key_bytes_max || is_single_key(piece.keys)) {
      pieces_.push_back(std::move(piece));
      continue;
    }
    undivided_.push_back({piece.stripe, {piece.keys.from, middle}, piece.bytes_max});
    undivided_.push_back({piece.stripe, {middle, piece.keys.to}, piece.bytes_max});
  }
}

// In the order of their keys, so that one compaction takes the tables of neighbouring probes.
std::vector<Engine::Table> RangeRewrite::tables_to_discard(size_t stripe) const {
  Engine& database = engine_.stripe(stripe);
  if (!has_discarded() && bytes_of_ranges(database, ranges_) < kDiscardedBytesMin) return {};
  auto tables = database.tables();
  if (!tables) return {};  // The scrubber reports a damaged MANIFEST.
  std::erase_if(*tables, [&](const Engine::Table& table) {
    const auto has_it = [&](const Range& range) { return range.from <= table.first && table.last < range.to; };
    return std::ranges::none_of(ranges_, has_it);
  });
  const auto is_left_over = [&](const Engine::Table& table) { return database.env().discarded_bytes(table.path).has_value(); };
  if (tables->size() < kDiscardedTablesMin && std::ranges::none_of(*tables, is_left_over)) return {};
  std::ranges::sort(*tables, {}, &Engine::Table::first);
  return std::move(*tables);
}

RangeRewrite::Progress RangeRewrite::survey() {
  for (size_t stripe = 0; stripe < engine_.stripes() && discard_passes_ < kDiscardPassesMax; ++stripe) {
    if (tables_to_discard(stripe).empty()) continue;
    phase_ = Phase::kFlush;
    return Progress::kMore;
  }
  return Progress::kDone;
}

// Stripe 0 says which ranges are in use. Once that is in a table file, neither a crash nor a damaged log can bring them back.
RangeRewrite::Progress RangeRewrite::discard_tables() {
  if (!has_discarded() && !engine_.flush_in_turn({0, 0})) return Progress::kFailed;
  ++discard_passes_;
  for (size_t stripe = 0; stripe < engine_.stripes(); ++stripe) {
    const std::vector<Engine::Table> tables = tables_to_discard(stripe);
    if (!confirm_(tables)) return Progress::kFailed;
    for (const Engine::Table& table : tables) {
      engine_.stripe(stripe).env().discard_table(table.path, table.bytes);
      pieces_.push_back({.stripe = stripe, .keys = {table.first, table.first}, .required = true, .table = table.path});
    }
  }
  return cover();
}

std::string RangeRewrite::key_near(const std::string& key, char last) const { return key + nonce_ + last; }

RangeRewrite::Progress RangeRewrite::cover() {
  if (pieces_.empty()) return Progress::kDone;
  StripedBatch batch(engine_.stripes());
  for (const Piece& piece : pieces_) {
    for (const std::string* end : {&piece.keys.from, &piece.keys.to}) {
      batch.part(piece.stripe).Delete(key_near(*end, 'a'));
      batch.part(piece.stripe).Delete(key_near(*end, 'c'));
    }
  }
  phase_ = Phase::kProbe;
  return engine_.write(batch).ok() && engine_.flush_in_turn(stripes()).ok() ? Progress::kMore : Progress::kFailed;
}

RangeRewrite::Progress RangeRewrite::probe() {
  const auto is_gone = [this](const Piece& piece) {
    return !piece.table.empty() && !engine_.stripe(piece.stripe).env().discarded_bytes(piece.table);
  };
  for (; !pieces_.empty() && is_gone(pieces_.back()); rounds_ = 0) pieces_.pop_back();
  if (pieces_.empty()) return finish();
  const Piece& piece = pieces_.back();
  Engine& stripe = engine_.stripe(piece.stripe);
  bool compacted = false;
  if (piece.required || stripe.approximate_bytes(piece.keys.from, piece.keys.to) != 0) {
    const uint64_t before = bytes_compacted_by(stripe);
    for (const std::string& key : {key_near(piece.keys.from, 'b'), key_near(piece.keys.to, 'b')}) {
      for (int i = 0; i < kReadsPerProbe; ++i) {
        if (!stripe.get(key)) return Progress::kFailed;  // the damage is left to the scrub and the operator
      }
    }
    const auto deadline = std::chrono::steady_clock::now() + kProbeRoundTimeout;
    engine_.change_compaction_demand(1);
    while (stripe.env().has_background_work() && std::chrono::steady_clock::now() < deadline)
      std::this_thread::sleep_for(std::chrono::milliseconds(1));
    engine_.change_compaction_demand(-1);
    compacted = stripe.env().has_background_work() || bytes_compacted_by(stripe) != before;
  }
  if (compacted && ++rounds_ < kProbeRoundsMax) return Progress::kMore;
  rounds_ = 0;
  pieces_.pop_back();
  return pieces_.empty() ? finish() : Progress::kMore;
}

RangeRewrite::Progress RangeRewrite::finish() {
  if (confirm_) {
    for (size_t stripe = 0; stripe < engine_.stripes(); ++stripe) engine_.empty_ranges(stripe).clear();  // rows were uncovered
    phase_ = Phase::kSurvey;
    return Progress::kMore;
  }
  // A table that was being read when its compaction ended stays on disk until LevelDB writes the next one.
  return engine_.flush_in_turn(stripes()).ok() ? Progress::kDone : Progress::kFailed;
}

}  // namespace stator::storage
