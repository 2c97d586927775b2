// LostRows: the ranges of keys that were in damaged blocks of a store's table files, after a compaction has gone past those
// blocks (storage/files/table_salvage.h). From then on the databases no longer notice the damage, so reads are checked against
// this list, and fail. That lets the process go on writing. The ranges stay until `stator repair`, or until peers have replaced
// the replicas that had rows in them (storage/table_repair.h).
//
// The list is the file LOST in the first stripe. The folder's FORMAT says that there is one, so that neither its loss nor an
// older version goes unnoticed. Thread-safe.
#pragma once

#include <atomic>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "os/mutex.h"
#include "storage/files/layout.h"
#include "storage/files/observer.h"
#include "storage/files/table_salvage.h"

namespace stator::storage {

class LostRows final : public SalvagePolicy {
 public:
  enum class Mode : uint8_t {
    kCompactions,  // compactions salvage
    kAllReads,     // all reads salvage, and none fails: for tools that report the losses themselves
  };

  // `folder` and `observer` outlive the list.
  static Result<std::unique_ptr<LostRows>> open(DataFolder& folder, Mode mode, StorageObserver& observer);

  [[nodiscard]] bool salvages_all_reads() const { return mode_ == Mode::kAllReads; }
  // A range of the stripe at `database` that has keys from `first` to `last`, both included.
  [[nodiscard]] std::optional<LostRange> find(const std::string& database, std::string_view first, std::string_view last) const;
  // The error for a read of those keys.
  [[nodiscard]] std::optional<Error> refusal(const std::string& database, std::string_view first, std::string_view last) const;
  // Reports each range to the observer, since no scrub finds it any more.
  size_t report() const;
  [[nodiscard]] std::vector<LostRange> ranges() const;

  // The steps of a repair, in order (storage/table_repair.h). kCorruption means that the damage is beyond such a repair.
  // Adds the ranges of a damaged table file, which is read only at the first call.
  Result<void> examine(const std::string& file);
  // Lets the next start rewrite the files that were examined.
  Result<void> release_examined();
  // Rewrites the released files without their damage. REQUIRES: the databases are closed.
  Result<void> rewrite_released();
  // Removes the ranges of the files that were rewritten. REQUIRES: no replica has rows in them, and that is durable.
  Result<void> forget_rewritten();

  [[nodiscard]] bool applies() const override;
  bool accept(const std::vector<LostRange>& ranges) override;
  void bit_corrected(const std::string& file) override;

  LostRows(DataFolder& folder, Mode mode, StorageObserver& observer) : folder_(folder), mode_(mode), observer_(observer) {}
  virtual ~LostRows() = default;

 private:
  [[nodiscard]] std::string path() const;
  Result<void> load() REQUIRES(mutex_);
  Result<void> save(const std::vector<LostRange>& ranges);
  Result<void> add(const std::vector<LostRange>& ranges) REQUIRES(mutex_);

  DataFolder& folder_;
  const Mode mode_;
  StorageObserver& observer_;
  std::atomic<bool> any_{false};
  mutable os::Mutex mutex_;
  std::vector<LostRange> ranges_ GUARDED_BY(mutex_);
  std::set<std::string> examined_ GUARDED_BY(mutex_);
  std::set<std::string> rewritten_ GUARDED_BY(mutex_);  // at this start
  std::set<std::string> repaired_ GUARDED_BY(mutex_);   // those of them whose ranges are forgotten
};

}  // namespace stator::storage
