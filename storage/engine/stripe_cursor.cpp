// The steps of a cursor, and the estimate of what each passes over (stripe_cursor.h).
#include "storage/engine/stripe_cursor.h"

#include <algorithm>

#include "storage/engine/counting_comparator.h"
#include "storage/engine/empty_ranges.h"
#include "storage/engine/scan_waste.h"

namespace stator::storage {
namespace {

constexpr std::string_view kAfterAllRows = "\xff\xff\xff\xff\xff\xff\xff\xff\xff";

// The comparisons that a step may need without passing over anything worth avoiding. An iterator merges up to 20 sources. A seek
// searches each of them, and a step backwards searches the memory table, where it also meets its own key.
constexpr Comparisons kUsualInNext{.all = 24, .equal = 1};
constexpr Comparisons kUsualInSeek{.all = 512, .equal = 8};
constexpr Comparisons kUsualInPrev{.all = 96, .equal = 8};
constexpr uint64_t kComparisonsPerEntry = 4;

// An old version is compared with the newer one of the same key. A deletion is compared with the next keys of the other sources.
template <class Step>
uint64_t count_dead_entries(Comparisons usual, const Step& step) {
  const Comparisons before = comparisons_of_this_thread();
  step();
  const Comparisons after = comparisons_of_this_thread();
  const auto excess = [](uint64_t count, uint64_t limit) { return count - std::min(count, limit); };
  return std::max(excess(after.equal - before.equal, usual.equal),
                  excess(after.all - before.all, usual.all) / kComparisonsPerEntry);
}

}  // namespace

StripeCursor::StripeCursor(const StripedEngine& engine, size_t stripe, const StripedEngine::Snapshots& snapshots,
                           const Options& options)
    : empty_ranges_(engine.empty_ranges(stripe)),
      waste_(engine.scan_waste(stripe)),
      version_(snapshots.versions[stripe]),
      forward_(options.forward),
      end_(forward_ ? options.upper : options.lower),
      rows_(engine.stripe(stripe).iterate(snapshots[stripe], options.fill_cache)),
      step_start_(forward_ ? options.lower : options.upper) {
  if (forward_) {
    skip_empty_ranges();
    seek_forward();
  } else {
    seek_backward();
  }
}

bool StripeCursor::skip_empty_ranges() {
  EmptyRanges::Skip skip = empty_ranges_.skip(step_start_, version_);
  next_empty_range_ = std::move(skip.next_range);
  return skip.moved;
}

void StripeCursor::seek_forward() {
  valid_ = step_start_ < end_;
  if (valid_) arrive_forward(count_dead_entries(kUsualInSeek, [this] { rows_->Seek(step_start_); }));
}

void StripeCursor::next_forward() {
  step_start_.assign(key_).push_back('\0');
  if (next_empty_range_ && *next_empty_range_ <= step_start_ && skip_empty_ranges()) {
    // A seek for each row is better than hundreds of old versions, but still worth a compaction.
    if (step_start_ < end_) waste_.add(EmptyRanges::kEntriesPerSeek, key_, step_start_);
    return seek_forward();
  }
  arrive_forward(count_dead_entries(kUsualInNext, [this] { rows_->Next(); }));
}

void StripeCursor::arrive_forward(uint64_t dead_entries) {
  const bool found = rows_->Valid();
  key_ = found ? view(rows_->key()) : kAfterAllRows;
  valid_ = found && key_ < end_;
  // A damaged block looks empty, and later scans have to meet it too.
  if (dead_entries == 0 || !rows_->status().ok()) return;
  empty_ranges_.add(step_start_, key_, dead_entries, version_);
  waste_.add(dead_entries, step_start_, key_);
}

void StripeCursor::seek_backward() {
  const uint64_t after_range = count_dead_entries(kUsualInSeek, [this] { rows_->Seek(step_start_); });
  step_start_ = rows_->Valid() ? view(rows_->key()) : kAfterAllRows;
  arrive_backward(after_range +
                  count_dead_entries(kUsualInSeek, [this] { rows_->Valid() ? rows_->Prev() : rows_->SeekToLast(); }));
}

void StripeCursor::next_backward() {
  step_start_ = key_;
  arrive_backward(count_dead_entries(kUsualInPrev, [this] { rows_->Prev(); }));
}

void StripeCursor::arrive_backward(uint64_t dead_entries) {
  const bool found = rows_->Valid();
  key_ = found ? view(rows_->key()) : std::string_view();
  valid_ = found && key_ >= end_;
  if (dead_entries != 0 && rows_->status().ok()) waste_.add(dead_entries, key_, step_start_);
}

}  // namespace stator::storage
