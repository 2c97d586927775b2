// The steps of a rewrite: flush, divide, cover, probe (range_rewrite.h).
#include "storage/engine/range_rewrite.h"

#include <algorithm>
#include <chrono>
#include <string_view>
#include <thread>
#include <utility>

#include "os/random.h"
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
      epoch_(engine.advance_snapshot_epoch()),
      nonce_(probe_nonce()) {}

RangeRewrite::RangeRewrite(StripedEngine& engine, size_t stripe, std::string first, std::string last)
    : RangeRewrite(engine, {{shortly_before(std::move(first)), std::move(last)}}) {
  only_stripe_ = stripe;
  pieces_.push_back({.stripe = stripe, .keys = ranges_.front(), .required = true});
}

StripeRange RangeRewrite::stripes() const { return {only_stripe_.value_or(0), only_stripe_.value_or(engine_.stripes() - 1)}; }

uint64_t RangeRewrite::bytes() const { return bytes_of_ranges(engine_, ranges_); }

bool RangeRewrite::awaits_snapshots() {
  engine_.advance_snapshot_epoch();
  return engine_.advance_snapshot_epoch() < epoch_ + 2;
}

// Deleting a table is the way out of a full disk, so its own size must not stand in the way.
bool RangeRewrite::has_room() const {
  if (engine_.spare_bytes() > 0) return true;
  const auto dead_bytes = [this](const Engine& stripe) { return bytes_of_ranges(stripe, ranges_); };
  return deleted_ == Deleted::kAll && engine_.spare_bytes(dead_bytes) > 0;
}

RangeRewrite::Progress RangeRewrite::step() {
  if (engine_.failure()) return Progress::kFailed;  // LevelDB compacts nothing any more
  if (phase_ == Phase::kFlush && awaits_snapshots()) return Progress::kWaiting;
  lacks_room_ = !has_room();
  if (lacks_room_) return Progress::kWaiting;
  if (phase_ == Phase::kFlush) return flush();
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
  if (!pieces_.empty()) return Progress::kMore;
  // A table that was being read when its compaction ended stays on disk until LevelDB writes the next one.
  return engine_.flush_in_turn(stripes()).ok() ? Progress::kDone : Progress::kFailed;
}

}  // namespace stator::storage
