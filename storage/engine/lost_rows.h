// LostRows: the ranges of keys that were in damaged blocks of a store's table files, after a compaction has gone past those
// blocks (storage/files/table_salvage.h). From then on the databases no longer notice the damage, so reads are checked against
// this list and keep failing until `stator repair`. That lets a process without peers go on writing.
//
// The list is the file LOST in the first stripe. The folder's FORMAT says that there is one, so that neither its loss nor an
// older version goes unnoticed. Thread-safe.
#pragma once

#include <atomic>
#include <memory>
#include <optional>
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
    kRefuse,       // nothing is added, because peers have the rows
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

  [[nodiscard]] bool applies() const override;
  bool accept(const std::vector<LostRange>& ranges) override;
  void bit_corrected(const std::string& file) override;

  LostRows(DataFolder& folder, Mode mode, StorageObserver& observer) : folder_(folder), mode_(mode), observer_(observer) {}
  virtual ~LostRows() = default;

 private:
  [[nodiscard]] std::string path() const;
  Result<void> load() REQUIRES(mutex_);
  Result<void> save(const std::vector<LostRange>& ranges);

  DataFolder& folder_;
  const Mode mode_;
  StorageObserver& observer_;
  std::atomic<bool> any_{false};
  mutable os::Mutex mutex_;
  std::vector<LostRange> ranges_ GUARDED_BY(mutex_);
};

}  // namespace stator::storage
