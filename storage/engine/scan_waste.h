// ScanWaste: accounts for the dead entries that scans of one database pass over, and says when to compact them away.
//
// LevelDB compacts when levels grow, so old versions and deletions can stay in a large write buffer for ever. A rewrite is due
// once scans have wasted about as much time as the previous one took. So rewrites at most double what dead entries cost anyway,
// and a store that is not scanned has none.
//
// Where scans have needed a rewrite once, they probably will after the next run of writes. So that place is kept, and can be
// rewritten again while the store is quiet, before a scan has to compete with that work.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "os/mutex.h"

namespace stator::storage {

// Thread-safe.
class ScanWaste {
 public:
  // Pays for the flushes and syncs of the smallest rewrite: 10 to 20 ms.
  static constexpr uint64_t kEntriesPerRewrite = 32 * 1024;
  // Compacting so many bytes takes about as long as passing over one entry.
  static constexpr uint64_t kRewrittenBytesPerEntry = 16;
  // Copying or decompressing so many bytes of an old version counts as one more entry.
  static constexpr uint64_t kPassedBytesPerEntry = 4096;
  // Writes pay for the repetition of a rewrite at this rate, and with at least so many bytes.
  static constexpr uint64_t kRewrittenBytesPerWrittenByte = 4;
  static constexpr uint64_t kWrittenBytesPerRepetition = uint64_t{1024} * 1024;

  struct Keys {
    std::string first;
    std::string last;
  };

  // One step of a scan passed over so many dead entries, from the key `first` to the key `last`.
  void add(uint64_t entries, std::string_view first, std::string_view last);
  uint64_t entries() const { return entries_; }  // since the database was opened

  // The keys of the step that made a rewrite due. The more is wasted at a place, the more likely it is that one.
  std::optional<Keys> due() const;
  // The rewrite is over, and wrote so many bytes.
  void rewritten(uint64_t bytes);
  void add_written(uint64_t bytes) { written_ += bytes; }
  // Makes the last rewrite due again, if writes have paid for that and `is_needed` agrees. Does not call the listener.
  void repeat_if(const std::function<bool(const Keys&)>& is_needed);
  // `listener` is called on a scan's thread when a rewrite becomes due. It may be empty, and must not call this object.
  void set_listener(std::function<void()> listener);

 private:
  std::atomic<uint64_t> entries_{0};
  std::atomic<uint64_t> due_at_{kEntriesPerRewrite};  // of entries_; changes only under the mutex
  std::atomic<uint64_t> written_{0};                  // bytes, since the last rewrite or call of `is_needed`
  mutable os::Mutex mutex_;
  std::optional<Keys> due_ GUARDED_BY(mutex_);
  std::optional<Keys> rewritten_ GUARDED_BY(mutex_);
  uint64_t rewritten_bytes_ GUARDED_BY(mutex_) = 0;
  std::function<void()> listener_ GUARDED_BY(mutex_);
};

}  // namespace stator::storage
