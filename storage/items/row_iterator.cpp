// LevelDB and the generations of applied rows, merged by key: the newest state of a row holds.
#include "storage/items/row_iterator.h"

#include <algorithm>
#include <utility>

#include "model/assert.h"
#include "model/expiry.h"
#include "storage/engine/key_layout.h"

namespace stator::storage {
namespace {

// A seek costs about as much as so many steps.
constexpr int kStepsPerSeek = 16;

// Expiry rows are ordered by second and then by item, so the rows of `items` lie together within each second. Returns the start
// of the next such run, or nothing if the row with this whole key is in one.
std::string next_run_of_expiry_rows(std::string_view key, std::span<const model::KeyRange> items) {
  if (static_cast<RowKind>(key[kRowKeyPrefix - 1]) != RowKind::kTtl) return {};
  const auto expiry = model::decode_expiry_key(key.substr(kRowKeyPrefix));
  if (!expiry) return {};
  const auto run = [&](uint32_t seconds, const model::KeyRange& range) {
    return std::string(key.substr(0, kRowKeyPrefix)) + model::encode_expiry_key(seconds, range.from);
  };
  for (const model::KeyRange& range : items) {
    if (range.contains(expiry->item_key)) return {};
    if (expiry->item_key < range.from) return run(expiry->seconds, range);
  }
  return expiry->seconds == UINT32_MAX ? std::string() : run(expiry->seconds + 1, items.front());
}

}  // namespace

StoredRange stored_range(SpaceId space, RowKind kind, const model::KeyRange& range) {
  return {row_key(space, kind, range.from),
          range.to.empty() ? model::prefix_end(kind_prefix(space, kind)) : row_key(space, kind, range.to)};
}

std::vector<StoredRange> bulk_ranges(SpaceId space, const model::KeyRange& items) {
  return {stored_range(space, RowKind::kItem, items), stored_range(space, RowKind::kLocalIndex, items),
          stored_range(space, RowKind::kTombstone, items)};
}

struct Snapshot::State {
  // A write that some stripes have and others lack consists of rows that the frozen generations have too, or that no partition
  // owns.
  State(const StripedEngine& striped, AppliedRows& rows, StripeRange wanted) : engine(striped), applied(rows) {
    generations = applied.freeze([this, wanted] { stripes = engine.take_snapshots(wanted); });
  }
  ~State() { engine.release_snapshots(stripes); }
  State(const State&) = delete;
  State& operator=(const State&) = delete;

  const StripedEngine& engine;
  AppliedRows& applied;
  StripedEngine::Snapshots stripes{};
  AppliedRows::Generations generations;
};

Snapshot::Snapshot(const StripedEngine& engine, AppliedRows& applied, StripeRange stripes)
    : state_(std::make_shared<State>(engine, applied, stripes)) {}

SnapshotIsAwaited Snapshot::keep_for(std::string holder, SpaceId space, const model::KeyRange& items) const {
  return state_->engine.open_snapshots().keep_for(state_->stripes.id, std::move(holder), bulk_ranges(space, items));
}

Result<std::optional<std::string>> Snapshot::get(std::string_view key) const {
  if (const auto* row = find_row(state_->generations, key)) return std::optional<std::string>(*row);
  return state_->engine.get(key, &state_->stripes);
}

RowIterator::Cursor::Cursor(std::shared_ptr<const AppliedRows::Generation> generation, const RowIterator& rows)
    : generation_(std::move(generation)) {
  const auto& sorted = generation_->sorted();
  const auto place = [&](std::string_view key) {
    return std::ranges::lower_bound(sorted, key, {}, &AppliedRows::Generation::Entry::key) - sorted.begin();
  };
  begin_ = place(rows.options_.lower);
  end_ = std::max(begin_, place(rows.options_.upper));
  at_ = rows.options_.forward ? begin_ : end_ - 1;
}

RowIterator::RowIterator(const Snapshot& snapshot, std::string lower, std::string upper, bool forward, bool fill_cache)
    : snapshot_(snapshot.state_),
      options_{std::move(lower), std::move(upper), forward, fill_cache},
      stripes_(stripes_of(options_.lower, options_.upper, snapshot_->engine.stripes())),
      stripe_(options_.forward ? stripes_.first : stripes_.last) {
  seek();
  for (const auto& generation : snapshot_->generations) {
    Cursor cursor(generation, *this);
    if (cursor.valid()) cursors_.push_back(std::move(cursor));
  }
  settle();
}

void RowIterator::seek() {
  reached_[stripe_] = std::make_unique<StripeCursor>(snapshot_->engine, stripe_, snapshot_->stripes, options_);
  disk_ = reached_[stripe_].get();
}

void RowIterator::next_stripe() {
  while (stripe_ != (options_.forward ? stripes_.last : stripes_.first) && !disk_->valid()) {
    options_.forward ? ++stripe_ : --stripe_;
    seek();
  }
}

std::string_view RowIterator::key() const { return key_.substr(kRowKeyPrefix); }

void RowIterator::next() {
  STATOR_ASSERT(valid_, "next() of an iterator at its end");
  pass_by();
  settle();
}

void RowIterator::next_for(std::span<const model::KeyRange> items) {
  STATOR_ASSERT(valid_ && options_.forward && !items.empty(), "next_for() moves forwards, and looks for something");
  const std::string run = next_run_of_expiry_rows(key_, items);
  for (int step = 0; step < kStepsPerSeek; ++step) {
    next();
    if (!valid_ || key_ >= run) return;
  }
  for (Cursor& cursor : cursors_) {
    while (cursor.valid() && cursor.key() < run) cursor.next(/*forward=*/true);
  }
  if (disk_->valid() && disk_->key() < run) disk_->skip_to(run);  // All expiry rows are in one stripe.
  settle();
}

void RowIterator::pass_by() {
  const bool on_disk = !applied_ || (disk_->valid() && disk_->key() == key_);
  for (Cursor& cursor : cursors_) {
    if (cursor.valid() && cursor.key() == key_) cursor.next(options_.forward);
  }
  if (on_disk) disk_->next();  // last: key_ may be a view into it
}

void RowIterator::settle() {
  while (true) {
    next_stripe();
    valid_ = disk_->valid();
    if (valid_) key_ = disk_->key();
    applied_ = nullptr;
    for (const Cursor& cursor : cursors_) {
      if (!cursor.valid()) continue;
      const std::string_view key = cursor.key();
      const bool is_first = !valid_ || (options_.forward ? key < key_ : key > key_);
      if (!is_first && key != key_) continue;
      key_ = key;
      applied_ = &cursor.value();
      valid_ = true;
    }
    if (!applied_ || *applied_) return;
    pass_by();  // it is deleted
    snapshot_->applied.add_wasted_rows(1);
  }
}

Result<void> RowIterator::status() const {
  const bool forward = options_.forward;
  const std::string_view first = valid_ && !forward ? key_ : options_.lower, last = valid_ && forward ? key_ : options_.upper;
  for (size_t i = forward ? stripes_.first : stripe_; i <= (forward ? stripe_ : stripes_.last); ++i) {
    const Engine& stripe = snapshot_->engine.stripe(i);
    if (const auto status = reached_[i]->status(); !status.ok()) return Failure(stripe.read_error(status));
    if (auto error = stripe.lost(first, last)) return Failure(std::move(*error));
  }
  return {};
}

}  // namespace stator::storage
