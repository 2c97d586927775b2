// Reads and writes the items of a copied table, a page at a time. The calls block. Thread-safe.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "api/json.h"
#include "cli/copy/copy_state.h"
#include "cli/copy/copy_workers.h"
#include "client/batch_writer.h"

namespace stator::cli {

// Holds all readers of a side to a number of read units per second. A request is paid for afterwards, when its cost is known.
class ReadPacer {
 public:
  using Clock = std::chrono::steady_clock;

  // A rate of 0 means no limit.
  ReadPacer(uint64_t units_per_second, size_t readers) : rate_(static_cast<double>(units_per_second)), readers_(readers) {}

  bool limits() const { return rate_ > 0; }
  // How many items to request, up to `most`, so that one request of each reader takes about a second's units in all.
  size_t items_per_request(double units_per_item, size_t most) const;
  void pay(double units, Clock::time_point requested_at, const std::stop_token& stop);

 private:
  const double rate_;
  const size_t readers_;
  os::Mutex mutex_;
  Clock::time_point paid_until_ GUARDED_BY(mutex_);
};

// The JSON of keys and items is canonical: equal values have equal texts, whichever server sent them.
using ItemPage = std::vector<BatchWriter::Entry>;

class ItemPages {
 public:
  struct Segment {
    size_t index = 0;
    size_t count = 1;
    SegmentProgress from = {};
    uint64_t items_max = UINT64_MAX;
    ReadPacer::Clock::time_point until = ReadPacer::Clock::time_point::max();  // no page is requested after this
  };
  // Gets each page, which may be empty, with the position after it.
  using Visit = std::function<CopyResult<>(ItemPage page, const SegmentProgress& next)>;

  ItemPages(const std::string& table, const std::vector<imports::KeyColumn>& keys)
      : table_(table), keys_(keys), batches_(table, keys) {}

  // `change` is the object `dynamodb` of a stream record that came from `client`.
  CopyResult<BatchWriter::Entry> entry_of_change(const CopyClient& client, const api::json::Value& change, bool deletes) const;

  // Reads consistently, to the end of the segment.
  CopyResult<> scan(CopyClient& client, ReadPacer& pacer, Segment segment, const Visit& visit) const;
  // Reads the keys consistently, and visits the items that exist.
  CopyResult<> get(CopyClient& client, ReadPacer& pacer, std::vector<std::string> keys,
                   const std::function<void(const BatchWriter::Entry&)>& visit) const;
  // Returns once the target has the whole page. REQUIRES: no key occurs twice, since the batches are sent in parallel.
  CopyResult<> write(CopyWorkers& writers, ItemPage page);

 private:
  CopyResult<BatchWriter::Entry> entry_of(const CopyClient& client, const api::json::Value& item, bool deletes = false) const;
  CopyResult<> write_batch(CopyClient& target, ItemPage batch);

  const std::string table_;
  const std::vector<imports::KeyColumn> keys_;
  BatchWriter batches_;
};

}  // namespace stator::cli
