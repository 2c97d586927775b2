// LoadMeter: counts the work of the requests that a replica serves, and samples their keys in proportion to that work. The node's
// LoadMonitor empties it every second. Thread-safe; a request takes a lock only if it is sampled.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <vector>

#include "actors/partition/partition_call.h"
#include "cluster/load/load_watch.h"
#include "os/mutex.h"

namespace stator::actors {

class LoadMeter {
 public:
  // A write, or a step of a transaction, on the leader.
  void count_write(const PartitionCall& call);
  // `limited`: the table is throttled, so only the leader serves its reads.
  void count_read(const PartitionCall& call, const api::Answer& response, bool limited);
  void count_search(const PartitionCall& call, uint64_t micros);
  // Only for the hot slices of throttled tables (cluster/capacity/slice_limits.h).
  void count_read_units(uint64_t half_units) { read_half_units_.fetch_add(half_units, std::memory_order_relaxed); }
  void count_write_units(uint64_t half_units) { write_half_units_.fetch_add(half_units, std::memory_order_relaxed); }

  // Returns what was counted since the last call, which was so many seconds ago.
  cluster::LoadWindow take_window(double seconds);
  std::vector<cluster::LoadSample> take_samples();
  // Samples one key for each so many nominal microseconds of work, or none if that is 0.
  void set_sample_interval(uint64_t micros) { sample_interval_.store(micros, std::memory_order_relaxed); }

 private:
  enum Kind : uint8_t { kWrite, kLeaderRead, kReplicaRead };
  // `page` is the response of a page or null.
  void count(Kind kind, uint64_t items, uint64_t micros, const PartitionCall& call, const api::PageAnswer* page = nullptr);

  std::array<std::atomic<uint64_t>, 3> micros_{};  // by Kind
  std::atomic<uint64_t> items_{0};
  std::atomic<uint64_t> read_half_units_{0};
  std::atomic<uint64_t> write_half_units_{0};
  std::atomic<uint64_t> sample_interval_{0};
  std::atomic<uint64_t> sampled_micros_{0};
  os::Mutex mutex_;
  std::vector<cluster::LoadSample> samples_ GUARDED_BY(mutex_);  // at most cluster::kLoadSamplesMax
};

}  // namespace stator::actors
