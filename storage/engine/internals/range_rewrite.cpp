// The steps of a rewrite: flush, divide, cover, probe (range_rewrite.h).
#include "storage/engine/internals/range_rewrite.h"

#include <algorithm>
#include <iterator>
#include <string_view>
#include <utility>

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

}  // namespace

RangeRewrite::RangeRewrite(StripedEngine& engine, std::vector<Range> ranges, Deleted deleted)
    : engine_(engine),
      ranges_(std::move(ranges)),
      deleted_(deleted),
      next_snapshot_(engine.open_snapshots().next_number()),
      probes_(engine) {}

RangeRewrite::RangeRewrite(StripedEngine& engine, size_t stripe, std::string first, std::string last)
    : RangeRewrite(engine, {{shortly_before(std::move(first)), std::move(last)}}) {
  only_stripe_ = stripe;
  probes_.add({.stripe = stripe, .keys = ranges_.front(), .required = true});
}

StripeRange RangeRewrite::stripes() const { return {only_stripe_.value_or(0), only_stripe_.value_or(engine_.stripes() - 1)}; }

uint64_t RangeRewrite::bytes() const { return bytes_of_ranges(engine_, ranges_); }

// Deleting a table is the way out of a full disk, so its own size must not stand in the way.
bool RangeRewrite::has_room() const {
  const auto dead_bytes = [this](size_t number) {
    const Engine& stripe = engine_.stripe(number);
    return dead_bytes_of_deleted(stripe.levels(), bytes_of_ranges(stripe, ranges_));
  };
  return engine_.spare_bytes() > 0 || (deleted_ == Deleted::kAll && engine_.spare_bytes(dead_bytes) > 0);
}

// Any older snapshot makes LevelDB keep deleted rows. Faster scans are not worth that a transfer is given up.
bool RangeRewrite::awaits_snapshots() {
  if (only_stripe_) return engine_.open_snapshots().has_any_before(next_snapshot_);
  awaited_snapshot_ = engine_.open_snapshots().await_all_before(next_snapshot_);
  return !awaited_snapshot_.empty();
}

RangeRewrite::Progress RangeRewrite::step() {
  const Progress progress = advance();
  if (progress == Progress::kDone || progress == Progress::kFailed) phase_ = Phase::kEnded;
  return progress;
}

RangeRewrite::Progress RangeRewrite::advance() {
  if (phase_ == Phase::kEnded) return Progress::kDone;
  if (engine_.failure()) return Progress::kFailed;  // LevelDB compacts nothing any more
  if (phase_ == Phase::kFlush && awaits_snapshots()) return Progress::kWaiting;
  lacks_room_ = !has_room();
  if (lacks_room_) return Progress::kWaiting;
  if (phase_ == Phase::kFlush) return flush();
  return phase_ == Phase::kProbe ? probe() : divide_some();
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

RangeRewrite::Progress RangeRewrite::divide_some() {
  for (int i = 0; i < kHalvingsPerStep && !undivided_.empty(); ++i) {
    Undivided piece = std::move(undivided_.back());
    undivided_.pop_back();
    const uint64_t bytes = engine_.stripe(piece.stripe).approximate_bytes(piece.keys.from, piece.keys.to);
    if (bytes == 0) continue;
    if (piece.bytes_max == 0 && bytes > kPiecesOfSmallRange * kPieceBytesMax && divide_at_tables(piece)) continue;
    if (piece.bytes_max == 0) piece.bytes_max = std::clamp(bytes / kPiecesOfSmallRange, kPieceBytesMin, kPieceBytesMax);
    const std::string middle = middle_of(piece.keys.from, piece.keys.to);
    const size_t key_bytes_max = bytes <= kPieceBytesMax ? kSmallPieceKeyBytesMax : kPieceKeyBytesMax;
    if (bytes <= piece.bytes_max || middle.size() > key_bytes_max || is_single_key(piece.keys)) {
      probes_.add({.stripe = piece.stripe, .keys = std::move(piece.keys)});
      continue;
    }
    undivided_.push_back({piece.stripe, {piece.keys.from, middle}, piece.bytes_max});
    undivided_.push_back({piece.stripe, {middle, piece.keys.to}, piece.bytes_max});
  }
  if (!undivided_.empty()) return Progress::kMore;
  if (probes_.empty()) return Progress::kDone;
  phase_ = Phase::kProbe;
  return probes_.cover(stripes()) ? Progress::kMore : Progress::kFailed;
}

// No table begins within such a piece, so it has at most one table of each level. Halving it gives each table a probe in its
// middle too. The two ends of the range are still divided by size. Returns false if too few tables begin in the range.
bool RangeRewrite::divide_at_tables(const Undivided& range) {
  if (std::exchange(listed_stripe_, range.stripe) != range.stripe) {
    table_starts_.clear();
    auto tables = engine_.stripe(range.stripe).tables();
    if (!tables) return false;  // The scrubber reports a damaged MANIFEST.
    for (Engine::Table& table : *tables) table_starts_.push_back(std::move(table.first));
    std::ranges::sort(table_starts_);
    table_starts_.erase(std::ranges::unique(table_starts_).begin(), table_starts_.end());
  }
  const auto first = std::ranges::upper_bound(table_starts_, range.keys.from);
  const auto end = std::ranges::lower_bound(table_starts_, range.keys.to);
  if (end - first < 2) return false;
  const auto last = std::prev(end);
  // Pieces are probed from the last one added, and so in the order of their keys.
  for (auto start = last; start != first; --start) {
    const std::string& previous = *std::prev(start);
    const std::string middle = middle_of(previous, *start);
    probes_.add({.stripe = range.stripe, .keys = {middle, *start}, .required = true});
    probes_.add({.stripe = range.stripe, .keys = {previous, middle}, .required = true});
  }
  undivided_.push_back({range.stripe, {range.keys.from, *first}, kPieceBytesMax});
  undivided_.push_back({range.stripe, {*last, range.keys.to}, kPieceBytesMax});
  return true;
}

RangeRewrite::Progress RangeRewrite::probe() {
  if (!probes_.probe()) return Progress::kFailed;
  return probes_.empty() ? Progress::kDone : Progress::kMore;
}

}  // namespace stator::storage
