// What the vector caches of a node share (vector_caches.h).
#pragma once

#include <array>
#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "storage/items/item_store.h"
#include "storage/vectors/build_threads.h"
#include "storage/vectors/graph_files.h"
#include "storage/vectors/memory_shares.h"
#include "storage/vectors/vector_options.h"

namespace stator::storage {

// Every cache gets a step this often, also without a write.
inline constexpr std::chrono::seconds kVectorCheckInterval{2};
// A burst of writes has ended after this time without one.
inline constexpr std::chrono::milliseconds kVectorBurstGap{200};

struct VectorServices {
  VectorOptions options;
  ItemStore& items;
  GraphFiles files;
  std::function<bool(uint64_t bytes)> has_room;  // on the disk, for a saved graph. Null: none is saved
  std::function<void(const std::string&)> warn;
  os::BackgroundBudget* budget = nullptr;
  std::unique_ptr<BuildThreads> build_threads = std::make_unique<BuildThreads>(options.threads, budget);
};

struct VectorCacheStatus {
  PartitionId partition;
  std::string index;    // the name of the table that holds it
  bool loading = true;  // until it is searchable with its saved graphs, or has failed
  bool lacks_memory = false;
  uint64_t vectors = 0;
  uint64_t backlog = 0;
  std::optional<double> recall = {};  // once a search of a graph has been checked
};

struct VectorTotals {
  std::atomic<uint64_t> bytes = 0;
  std::atomic<uint64_t> changed_key_bytes = 0;
  std::atomic<uint64_t> vectors = 0;
  std::atomic<uint64_t> backlog = 0;
  std::atomic<uint64_t> partitions_on_disk = 0;
  std::array<std::atomic<uint64_t>, 3> searches{};  // by VectorSearchMethod
  std::atomic<uint64_t> recall_checks = 0;
  MemoryShares shares;
};

}  // namespace stator::storage
