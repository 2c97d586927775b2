// DrillLoad: a steady stream of PutItem requests to the nodes of a local cluster in turn, by threads of its own: no retries, a
// short timeout, and a clock that does not wait for answers. What it measures is what a client without an SDK would see.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <map>
#include <mutex>
#include <set>
#include <string>
#include <thread>
#include <vector>

#include "cli/client/server.h"
#include "cli/server_names.h"
#include "model/result.h"
#include "server/remote/local_http.h"

namespace stator::cli {

inline constexpr unsigned kDrillThreads = 8;
inline constexpr std::chrono::milliseconds kDrillTimeout{200};  // of one write

// Items of one partition key, which are told apart by their sort key, a number from 0 on.
struct DrillTable {
  std::string name;
  std::string partition_key;
};

class DrillLoad {
 public:
  using Clock = std::chrono::steady_clock;

  DrillLoad(DrillTable table, std::vector<LocalAddress> nodes, unsigned writes_per_second);
  ~DrillLoad() { stop(); }
  void start();
  void stop();

  // Any thread.
  uint64_t sent() const { return sent_.load(std::memory_order_relaxed); }
  size_t unreached() const { return unreached_; }  // writes whose node accepted no connection
  size_t acknowledged_count() const;
  std::set<uint64_t> acknowledged() const;  // sort keys
  // The longest time without an acknowledgement between two moments; each of them counts as one.
  Clock::duration longest_gap(Clock::time_point since, Clock::time_point until) const;

 private:
  void write();

  const DrillTable table_;
  const std::vector<LocalAddress> nodes_;
  const Clock::duration interval_;
  Clock::time_point begun_;
  std::atomic<uint64_t> sent_{0};
  std::atomic<size_t> unreached_{0};
  std::atomic<bool> stopping_{false};
  std::vector<std::thread> threads_;

  mutable std::mutex mutex_;
  std::multimap<Clock::time_point, uint64_t> acknowledged_;  // by mutex_: when, and which
};

struct DrillContents {
  std::set<uint64_t> numbers;        // the sort keys of the drill's items, whether or not they have changed
  std::set<std::string> unexpected;  // as JSON, the items that have changed, were never written, or came twice
};

// What a node's strong read finds after the writes 0 to `sent` - 1. The error says why it cannot be read.
model::Result<DrillContents, std::string> read_back(const DrillTable& table, uint64_t sent, const LocalAddress& node);

// A node of the launcher, with the credentials that the AWS SDKs would find.
Server drill_server(const LocalAddress& node);

}  // namespace stator::cli
