// LevelDB and the generations of applied rows, merged by key: the newest state of a row holds.
#include "storage/items/row_iterator.h"

#include <algorithm>
#include <utility>

#include "model/assert.h"
#include "storage/engine/key_layout.h"
#include "storage/files/slice.h"

namespace stator::storage {

// A write that some stripes have and others lack consists of rows that the frozen generations have too, or that no partition
// owns.
Snapshot::Snapshot(const StripedEngine& engine, AppliedRows& applied) : engine_(&engine) {
  applied_ = applied.freeze([this] { snapshots_ = engine_->take_snapshots(); });
}

Snapshot::Snapshot(Snapshot&& other) noexcept
    : engine_(std::exchange(other.engine_, nullptr)), snapshots_(other.snapshots_), applied_(std::move(other.applied_)) {}

Snapshot& Snapshot::operator=(Snapshot&& other) noexcept {
  std::swap(engine_, other.engine_);
  std::swap(snapshots_, other.snapshots_);
  std::swap(applied_, other.applied_);
  return *this;
}

Snapshot::~Snapshot() {
  if (engine_) engine_->release_snapshots(snapshots_);
}

Result<std::optional<std::string>> Snapshot::get(std::string_view key) const {
  if (const auto* row = find_row(applied_, key)) return *row;
  return engine_->get(key, &snapshots_);
}

RowIterator::Cursor::Cursor(std::shared_ptr<const AppliedRows::Generation> generation, const RowIterator& rows)
    : generation_(std::move(generation)) {
  const auto& sorted = generation_->sorted();
  const auto place = [&](const std::string& key) {
    return std::ranges::lower_bound(sorted, key, {}, [](const auto* row) -> const std::string& { return row->first; }) -
           sorted.begin();
  };
  begin_ = place(rows.lower_);
  end_ = std::max(begin_, place(rows.upper_));
  at_ = rows.forward_ ? begin_ : end_ - 1;
}

RowIterator::RowIterator(const Snapshot& snapshot, std::string lower, std::string upper, bool forward, bool fill_cache)
    : engine_(snapshot.engine_),
      lower_(std::move(lower)),
      upper_(std::move(upper)),
      forward_(forward),
      stripes_(stripes_of(lower_, upper_, engine_->stripes())),
      stripe_(forward_ ? stripes_.first : stripes_.last) {
  for (size_t i = stripes_.first; i <= stripes_.last; ++i)
    iterators_[i] = engine_->stripe(i).iterate(snapshot.snapshots_[i], fill_cache);
  seek();
  for (const auto& generation : snapshot.applied_) {
    Cursor cursor(generation, *this);
    if (cursor.valid()) cursors_.push_back(std::move(cursor));
  }
  settle();
}

void RowIterator::seek() {
  disk_ = iterators_[stripe_].get();
  if (forward_) {
    disk_->Seek(slice(lower_));
  } else {
    disk_->Seek(slice(upper_));
    disk_->Valid() ? disk_->Prev() : disk_->SeekToLast();
  }
}

void RowIterator::next_stripe() {
  while (stripe_ != (forward_ ? stripes_.last : stripes_.first) && !disk_valid()) {
    forward_ ? ++stripe_ : --stripe_;
    seek();
  }
}

std::string_view RowIterator::key() const { return key_.substr(kRowKeyPrefix); }

bool RowIterator::disk_valid() const {
  return disk_->Valid() && (forward_ ? view(disk_->key()) < upper_ : view(disk_->key()) >= lower_);
}

void RowIterator::next() {
  STATOR_ASSERT(valid_, "next() of an iterator at its end");
  pass_by();
  settle();
}

void RowIterator::pass_by() {
  const bool on_disk = disk_valid() && view(disk_->key()) == key_;
  for (Cursor& cursor : cursors_) {
    if (cursor.valid() && cursor.key() == key_) cursor.next(forward_);
  }
  if (on_disk) forward_ ? disk_->Next() : disk_->Prev();  // last: key_ may be a view into it
}

void RowIterator::settle() {
  while (true) {
    next_stripe();
    valid_ = disk_valid();
    if (valid_) key_ = view(disk_->key());
    applied_ = nullptr;
    for (const Cursor& cursor : cursors_) {
      if (!cursor.valid()) continue;
      const std::string_view key = cursor.key();
      const bool is_first = !valid_ || (forward_ ? key < key_ : key > key_);
      if (!is_first && key != key_) continue;
      key_ = key;
      applied_ = &cursor.value();
      valid_ = true;
    }
    if (!applied_ || *applied_) return;
    pass_by();  // it is deleted
  }
}

Result<void> RowIterator::status() const {
  const std::string_view first = valid_ && !forward_ ? key_ : lower_, last = valid_ && forward_ ? key_ : upper_;
  for (size_t i = forward_ ? stripes_.first : stripe_; i <= (forward_ ? stripe_ : stripes_.last); ++i) {
    if (const auto status = iterators_[i]->status(); !status.ok()) return Failure(engine_->stripe(i).read_error(status));
    if (auto error = engine_->stripe(i).lost(first, last)) return Failure(std::move(*error));
  }
  return {};
}

}  // namespace stator::storage
