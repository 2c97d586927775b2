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
  due_.reset();
  due_at_ = entries_ + kEntriesPerRewrite + bytes / kRewrittenBytesPerEntry;
}

void ScanWaste::set_listener(std::function<void()> listener) {
  const os::MutexLock lock(mutex_);
  listener_ = std::move(listener);
}

}  // namespace stator::storage
