// Covering and reading probes (compaction_probes.h).
#include "storage/engine/internals/compaction_probes.h"

#include <algorithm>
#include <chrono>
#include <thread>

#include "os/random.h"
#include "storage/engine/buffer_sizes.h"
#include "storage/engine/internals/discarded_blocks.h"
#include "storage/engine/key_layout.h"

namespace stator::storage {
namespace {

constexpr int kReadsPerProbe = 512;  // enough for a table of 8 MiB; those of a larger one's pieces add up
// A discarded part has a single piece, whose two ends are the same key. The largest tables are those of a full write buffer,
// which are up to a quarter larger than any other, and may exceed that by one batch.
constexpr int kReadsPerDiscardProbe = kTableFileBytesMax * 3 / 2 / 16384 / 2;
// A round moves a table down by one of seven levels. The limits are for a database that other writes keep compacting.
constexpr int kProbeRoundsMax = 12;
constexpr std::chrono::milliseconds kProbeRoundTimeout{250};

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

}  // namespace

CompactionProbes::CompactionProbes(StripedEngine& engine) : engine_(engine), nonce_(probe_nonce()) {}

std::string CompactionProbes::key_near(const std::string& key, char last) const { return key + nonce_ + last; }

// A probe becomes the last key of a table file. If that file is damaged, all keys up to its last one may count as lost, and so
// would the replicas that get those spaces later (lost_rows.h).
bool CompactionProbes::keep_within_spaces() {
  const auto next_space = engine_.get(next_space_key());
  if (!next_space) return false;
  const bool has_spaces = *next_space && (*next_space)->size() == sizeof(uint64_t);
  const std::string last_key = space_prefix(SpaceId(has_spaces ? read_u64_be((*next_space)->data()) - 1 : 0)) + '\xff';
  for (Piece& piece : pieces_) piece.keys = {std::min(piece.keys.from, last_key), std::min(piece.keys.to, last_key)};
  return true;
}

bool CompactionProbes::cover(StripeRange stripes) {
  if (!keep_within_spaces()) return false;
  covered_ = stripes;
  StripedBatch batch(engine_.stripes());
  for (const Piece& piece : pieces_) {
    for (const std::string* end : {&piece.keys.from, &piece.keys.to}) {
      batch.part(piece.stripe).Delete(key_near(*end, 'a'));
      batch.part(piece.stripe).Delete(key_near(*end, 'c'));
    }
  }
  return engine_.write(batch).ok() && engine_.flush_in_turn(stripes).ok();
}

bool CompactionProbes::probe() {
  if (!probe_last_piece()) return false;
  // A table that was being read when its compaction ended, if only by a probe, stays on disk until LevelDB writes the next one.
  return !pieces_.empty() || engine_.flush_in_turn(covered_).ok();
}

bool CompactionProbes::probe_last_piece() {
  const auto is_gone = [this](const Piece& piece) {
    return !piece.table.empty() && !engine_.discarded_blocks(piece.stripe).has_blocks_of(piece.table);
  };
  for (; !pieces_.empty() && is_gone(pieces_.back()); rounds_ = 0) pieces_.pop_back();
  if (pieces_.empty()) return true;
  const Piece& piece = pieces_.back();
  Engine& stripe = engine_.stripe(piece.stripe);
  bool compacted = false;
  if (piece.required || stripe.approximate_bytes(piece.keys.from, piece.keys.to) != 0) {
    const uint64_t before = bytes_compacted_by(stripe);
    for (const std::string& key : {key_near(piece.keys.from, 'b'), key_near(piece.keys.to, 'b')}) {
      for (int i = 0; i < (piece.table.empty() ? kReadsPerProbe : kReadsPerDiscardProbe); ++i) {
        if (!stripe.get(key)) return false;  // the damage is left to the scrub and the operator
      }
    }
    const auto deadline = std::chrono::steady_clock::now() + kProbeRoundTimeout;
    engine_.change_compaction_demand(1);
    while (stripe.env().has_background_work() && std::chrono::steady_clock::now() < deadline)
      std::this_thread::sleep_for(std::chrono::milliseconds(1));
    engine_.change_compaction_demand(-1);
    compacted = stripe.env().has_background_work() || bytes_compacted_by(stripe) != before;
  }
  if (compacted && ++rounds_ < kProbeRoundsMax) return true;
  rounds_ = 0;
  pieces_.pop_back();
  return true;
}

}  // namespace stator::storage
