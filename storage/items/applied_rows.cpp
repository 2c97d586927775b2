// Generations of applied rows (applied_rows.h).
#include "storage/items/applied_rows.h"

#include <algorithm>
#include <ranges>

#include "model/assert.h"
#include "storage/engine/scan_waste.h"

namespace stator::storage {
namespace {

constexpr size_t kRowOverhead = 100;  // of memory, roughly: the table's node and the two strings

}  // namespace

const std::optional<std::string>* AppliedRows::Generation::find(std::string_view key) const {
  const auto row = rows_.find(key);
  return row == rows_.end() ? nullptr : &row->second;
}

const AppliedRows::Generation::Sorted& AppliedRows::Generation::sorted() const {
  std::call_once(sorts_, [this] {
    sorted_.reserve(rows_.size());
    for (const auto& row : rows_) sorted_.push_back(&row);
    std::ranges::sort(sorted_, {}, [](const auto* row) -> const std::string& { return row->first; });
  });
  return sorted_;
}

const std::optional<std::string>* find_row(const AppliedRows::Generations& generations, std::string_view key) {
  for (const auto& generation : std::views::reverse(generations)) {
    if (const auto* row = generation->find(key)) return row;
  }
  return nullptr;
}

void AppliedRows::add(std::vector<Row> rows) {
  const os::MutexLock lock(mutex_);
  size_t bytes = bytes_.load(std::memory_order_relaxed);
  for (auto& [key, value] : rows) {
    const size_t size = value ? value->size() : 0;
    const auto [row, is_new] = newest_->rows_.try_emplace(std::move(key));
    bytes += size + (is_new ? row->first.size() + kRowOverhead : 0);
    if (row->second) bytes -= row->second->size();
    row->second = std::move(value);
  }
  bytes_.store(bytes, std::memory_order_relaxed);
}

std::optional<std::optional<std::string>> AppliedRows::find(std::string_view key) const {
  const os::MutexLock lock(mutex_);
  const auto* row = newest_->find(key);
  if (row == nullptr) row = find_row(frozen_, key);
  if (row == nullptr) return std::nullopt;
  return *row;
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
      for (const auto& [key, value] : (*generation)->rows_) {
        whole->rows_.insert_or_assign(key, value);
        copied_bytes += value ? value->size() : 0;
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
  const auto key_of = [](const auto* row) -> const std::string& { return row->first; };
  if (leaving.size() > 1) std::ranges::stable_sort(rows, {}, key_of);
  for (size_t i = 0; i < rows.size(); ++i) {
    if (i + 1 < rows.size() && rows[i]->first == rows[i + 1]->first) continue;  // an older state
    if (rows[i]->second) {
      batch.put(rows[i]->first, *rows[i]->second);
    } else {
      batch.remove(rows[i]->first);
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
