// The account of dead entries (scan_waste.h).
#include "storage/engine/scan_waste.h"

#include <utility>

namespace stator::storage {

void ScanWaste::add(uint64_t entries, std::string_view first, std::string_view last) {
  if ((entries_ += entries) < due_at_) return;
  const os::MutexLock lock(mutex_);
  if (entries_ < due_at_) return;
  due_at_ = UINT64_MAX;
  due_ = {std::string(first), std::string(last)};
  if (listener_) listener_();
}

std::optional<ScanWaste::Keys> ScanWaste::due() const {
  const os::MutexLock lock(mutex_);
  return due_;
}

void ScanWaste::rewritten(uint64_t bytes) {
  const os::MutexLock lock(mutex_);
  rewritten_ = std::exchange(due_, std::nullopt);
  rewritten_bytes_ = bytes;
  written_ = 0;
  due_at_ = entries_ + kEntriesPerRewrite + bytes / kRewrittenBytesPerEntry;
}

void ScanWaste::repeat_if(const std::function<bool(const Keys&)>& is_needed) {
  os::MutexLock lock(mutex_);
  if (!rewritten_ || written_ < kWrittenBytesPerRepetition + rewritten_bytes_ / kRewrittenBytesPerWrittenByte) return;
  written_ = 0;
  Keys keys = *rewritten_;
  lock.unlock();  // it reads from the disk, which scans must not wait for
  const bool needed = is_needed(keys);
  lock.lock();
  if (needed && !due_) due_ = std::move(keys);
}

void ScanWaste::set_listener(std::function<void()> listener) {
  const os::MutexLock lock(mutex_);
  listener_ = std::move(listener);
}

}  // namespace stator::storage
