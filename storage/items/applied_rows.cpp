// Generations of applied rows (applied_rows.h).
#include "storage/items/applied_rows.h"

#include <algorithm>
#include <ranges>

#include "model/assert.h"
#include "storage/engine/scan_waste.h"

namespace stator::storage {
namespace {

constexpr size_t kRowOverhead = 140;  // of memory, roughly: the entry and its slots
// A larger value keeps its own memory, because copying it would keep readers waiting for the lock.
constexpr size_t kSmallValueBytesMax = 2048;

}  // namespace

size_t AppliedRows::Generation::position_of(const std::string_view& key, size_t hash) const {
  for (size_t position = hash;; ++position) {
    position &= slots_.size() - 1;
    const Slot& slot = slots_[position];
    if (slot.entry == nullptr || (slot.hash == hash && slot.entry->key == key)) return position;
  }
}

const AppliedRows::ValueView* AppliedRows::Generation::find(std::string_view key) const {
  if (rows_.empty()) return nullptr;  // Without writes, a get need not hash its key.
  const Entry* entry = slots_[position_of(key, std::hash<std::string_view>{}(key))].entry;
  return entry == nullptr ? nullptr : &entry->value;
}

std::span<char> AppliedRows::Generation::allocate(size_t size) {
  bytes_ += size;
  return {static_cast<char*>(arena_.allocate(std::max<size_t>(size, 1), 1)), size};
}

AppliedRows::Generation::Entry& AppliedRows::Generation::find_or_add(std::string_view key) {
  if (2 * rows_.size() >= slots_.size()) {
    for (const Slot& slot : std::exchange(slots_, std::vector<Slot>(2 * slots_.size()))) {
      if (slot.entry != nullptr) slots_[position_of(slot.entry->key, slot.hash)] = slot;
    }
  }
  const size_t hash = std::hash<std::string_view>{}(key);
  Slot& slot = slots_[position_of(key, hash)];
  if (slot.entry == nullptr) {
    char* const copy = allocate(key.size()).data();
    slot = {hash, &rows_.emplace_back()};
    slot.entry->key = {copy, key.copy(copy, key.size())};
    bytes_ += kRowOverhead;
  }
  return *slot.entry;
}

template <typename Text>
void AppliedRows::Generation::put(std::string_view key, std::optional<Text> value) {
  Entry& entry = find_or_add(key);
  bytes_ -= std::exchange(entry.large, {}).size();
  if (!value) {
    entry.value.reset();
  } else if (value->size() > kSmallValueBytesMax) {
    entry.value = entry.large = std::move(*value);
    bytes_ += entry.large.size();
  } else {
    if (value->size() > entry.room.size()) entry.room = allocate(value->size());
    std::ranges::copy(*value, entry.room.begin());
    entry.value.emplace(entry.room.data(), value->size());
  }
}

const AppliedRows::Generation::Sorted& AppliedRows::Generation::sorted() const {
  std::call_once(sorts_, [this] {
    sorted_.reserve(rows_.size());
    for (const auto& row : rows_) sorted_.push_back(&row);
    std::ranges::sort(sorted_, {}, &Entry::key);
  });
  return sorted_;
}

const AppliedRows::ValueView* find_row(const AppliedRows::Generations& generations, std::string_view key) {
  for (const auto& generation : std::views::reverse(generations)) {
    if (const auto* row = generation->find(key)) return row;
  }
  return nullptr;
}

void AppliedRows::add(std::vector<Row> rows) {
  const os::MutexLock lock(mutex_);
  const size_t before = newest_->bytes_;
  for (auto& [key, value] : rows) newest_->put(key, std::move(value));
  bytes_.store(bytes() + newest_->bytes_ - before, std::memory_order_relaxed);
}

std::optional<std::optional<std::string>> AppliedRows::find(std::string_view key) const {
  const os::MutexLock lock(mutex_);
  const auto* row = newest_->find(key);
  if (row == nullptr) row = find_row(frozen_, key);
  if (row == nullptr) return std::nullopt;
  return std::optional<std::string>(*row);
}

void AppliedRows::freeze_newest() {
  if (newest_->rows_.empty()) return;
  frozen_.push_back(std::exchange(newest_, std::make_shared<Generation>()));
}

AppliedRows::Generations AppliedRows::freeze(const std::function<void()>& look_at_leveldb) {
  const os::MutexLock lock(mutex_);
  freeze_newest();
  const auto first = frozen_.begin() + static_cast<std::ptrdiff_t>(leaving_);
  if (frozen_.end() - first > static_cast<std::ptrdiff_t>(kFrozenMax)) {
    auto whole = std::make_shared<Generation>();
    size_t copied_bytes = 0;
    for (auto generation = first; generation != frozen_.end(); ++generation) {
      for (const Generation::Entry& row : (*generation)->rows_) {
        whole->put(row.key, row.value);
        copied_bytes += row.value ? row.value->size() : 0;
      }
    }
    add_wasted_rows(whole->rows_.size() + copied_bytes / ScanWaste::kPassedBytesPerEntry);
    frozen_.erase(first, frozen_.end());
    frozen_.push_back(std::move(whole));
  }
  look_at_leveldb();
  return frozen_;
}

void AppliedRows::take(StripedBatch& batch) {
  Generations leaving;
  {
    const os::MutexLock lock(mutex_);
    STATOR_ASSERT(leaving_ == 0, "one writer at a time");
    freeze_newest();
    leaving_ = frozen_.size();
    bytes_.store(0, std::memory_order_relaxed);
    wasted_rows_.store(0, std::memory_order_relaxed);
    leaving = frozen_;
  }
  Generation::Sorted rows;
  for (const auto& generation : leaving) rows.insert(rows.end(), generation->sorted().begin(), generation->sorted().end());
  if (leaving.size() > 1) std::ranges::stable_sort(rows, {}, &Generation::Entry::key);
  for (size_t i = 0; i < rows.size(); ++i) {
    if (i + 1 < rows.size() && rows[i]->key == rows[i + 1]->key) continue;  // an older state
    if (rows[i]->value) {
      batch.put(rows[i]->key, *rows[i]->value);
    } else {
      batch.remove(rows[i]->key);
    }
  }
}

void AppliedRows::written() {
  Generations written;  // freed without the lock: it is destroyed after it
  const os::MutexLock lock(mutex_);
  const auto end = frozen_.begin() + static_cast<std::ptrdiff_t>(std::exchange(leaving_, 0));
  written.assign(frozen_.begin(), end);
  frozen_.erase(frozen_.begin(), end);
}

}  // namespace stator::storage
