// Metrics: what the process exports. Metrics that several parts count are members here; any other lives in the file that counts
// it (monitoring/families.h). Whoever counts keeps the reference that it is given; nothing looks a metric up while it serves a
// request.
//
// Rules: prefix `stator_`, base units, `_total` on counters, histograms instead of summaries, labels of a
// bounded number of values and never a key. Any thread may count; scrape hooks run on the thread that asks
// for the exposition.
#pragma once

#include <array>
#include <functional>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "monitoring/families.h"
#include "monitoring/process_metrics.h"
#include "monitoring/request_counts.h"
#include "monitoring/table_capacity.h"

namespace stator::monitoring {

// What the gateway counts of one operation. References live as long as the Metrics.
struct OperationMetrics {
  prometheus::Histogram&
      request_duration_seconds;  // successes only, from the whole request read to the answer made
  prometheus::Counter& throttled_requests_total;
  prometheus::Counter& returned_items_total;
};

// Whose fault an error is: the label `class` of errors_total.
enum class ErrorClass : uint8_t { kUser, kSystem };

// What came of a transaction: the label `outcome` of transactions_total.
enum class TransactionOutcome : uint8_t {
  kDone = 0,
  kRepeated,  // had been done before, under the same token
  kCanceled,
  kRefused,  // or failed without effect
  kUnknown,  // answered with an InternalServerError: it may be done, or may yet be
};
inline constexpr size_t kTransactionOutcomes = 5;

// The two LevelDBs of a store.
enum class Database : uint8_t { kLog = 0, kItems = 1 };
inline constexpr size_t kDatabases = 2;
inline constexpr size_t kLevelDbLevels = 7;  // leveldb::config::kNumLevels

// State of one LevelDB, as `leveldb.stats` tells it.
struct LevelStats {
  std::array<uint64_t, kLevelDbLevels> files{};
  std::array<uint64_t, kLevelDbLevels> bytes{};
};

// What the link between nodes has done since it started (net/link/link_stats.h).
inline constexpr size_t kLinkClasses = 4;  // control, data, bulk, request
struct LinkCounts {
  std::array<uint64_t, kLinkClasses> frames_in{};
  std::array<uint64_t, kLinkClasses> frames_out{};
  std::array<uint64_t, kLinkClasses> bytes_in{};
  std::array<uint64_t, kLinkClasses> bytes_out{};
  uint64_t dials = 0;
  uint64_t peers_lost = 0;
  uint64_t handshakes_refused = 0;
  uint64_t garbage_closes = 0;
  uint64_t accepts_refused = 0;
  uint64_t expired_requests = 0;
  uint64_t peers = 0;  // connected now
};

class Metrics {
 public:
  // `version` and `commit`: what build_info says, as in "0.1.0" and "116ac08dd".
  explicit Metrics(std::string_view version, std::string_view commit = {});

  Metrics(const Metrics&) = delete;
  Metrics& operator=(const Metrics&) = delete;

  // The exposition in Prometheus' text format, after the scrape hooks have run. Any thread.
  std::string exposition();
  // The same as values, without those of requests().
  std::vector<prometheus::MetricFamily> collect();
  // `hook` runs before each exposition, under a lock: it sets the gauges that nobody keeps up to date
  // otherwise. It must not block, and what it captures must live until remove_hooks() or the end of this
  // object.
  void on_scrape(std::function<void()> hook);
  // The same for a hook that writes samples of its own.
  void on_collect(std::function<void(Scrape&)> collector);
  // Forgets the hooks of both kinds: before their captures go.
  void remove_hooks();
  prometheus::Registry& registry() { return registry_; }

  // Registers on the first call; a call takes locks: keep what it returns.
  OperationMetrics operation(std::string_view name);
  prometheus::Counter& errors(ErrorClass error_class, std::string_view code);
  // Reads, writes and parts of batches that were refused for throughput. `reason`: one of api::kThrottlingReasons.
  prometheus::Counter& throttle_events(std::string_view reason);
  prometheus::Counter& transactions(TransactionOutcome outcome) { return *transactions_[static_cast<size_t>(outcome)]; }
  void set_levels(Database database, const LevelStats& stats);
  // Counters go up to these; from a scrape hook.
  void set_link(const LinkCounts& counts);
  // Of what is led here, the entries that the replicas on that node miss at most.
  prometheus::Gauge& replication_lag_entries(uint64_t node);
  // Removes the series of all nodes, so that a node that has left has none. From a scrape hook.
  void clear_replication_lags();

  TableCapacity& consumed_capacity() { return table_capacity_; }
  RequestCounts& requests() { return requests_; }

 private:
  std::vector<prometheus::MetricFamily> run_hooks_and_collect(Scrape& sampled);

  prometheus::Registry registry_;
  ProcessMetrics process_;
  TableCapacity table_capacity_;
  RequestCounts requests_;
  std::mutex hooks_mutex_;
  std::vector<std::function<void(Scrape&)>> hooks_;  // protected by hooks_mutex_

  const Histograms request_duration_;
  const Counters throttled_requests_, returned_items_, errors_, throttle_events_;
  const Gauges replication_lag_entries_;
  std::set<prometheus::Gauge*> replication_lags_;  // the scrape hooks'
  struct LinkClassCounters {
    prometheus::Counter *frames_in, *frames_out, *bytes_in, *bytes_out;
  };
  std::array<LinkClassCounters, kLinkClasses> link_classes_{};
  std::array<prometheus::Counter*, kTransactionOutcomes> transactions_{};
  std::array<std::array<prometheus::Gauge*, kLevelDbLevels>, kDatabases> level_files_{};
  std::array<std::array<prometheus::Gauge*, kLevelDbLevels>, kDatabases> level_bytes_{};

 public:
  // The gateway.
  prometheus::Counter& conditional_check_failed_total;
  prometheus::Gauge& open_connections;
  prometheus::Gauge& request_memory_bytes;      // bodies and answers held at this moment
  prometheus::Counter& refused_requests_total;  // refused before they were read: memory, size, broken HTTP
  // The log: one observation a synced batch.
  prometheus::Histogram& log_fsync_duration_seconds;
  prometheus::Histogram& log_batch_entries;
  prometheus::Counter& log_written_bytes_total;
  // Replication.
  prometheus::Gauge& leaders;    // replicas of this node that lead
  prometheus::Gauge& followers;  // replicas of this node that follow
  prometheus::Counter& elections_total;
  prometheus::Gauge& replication_lag_seconds;  // of the slowest follower replica of this node
  // The link between nodes.
  prometheus::Gauge& link_peers;
  prometheus::Counter& link_dials_total;
  prometheus::Counter& link_peers_lost_total;
  prometheus::Counter& link_handshakes_refused_total;
  prometheus::Counter& link_garbage_total;
  prometheus::Counter& link_connections_refused_total;
  prometheus::Counter& link_expired_requests_total;
  // The data folder's disk.
  prometheus::Gauge& disk_free_bytes;
  prometheus::Counter& storage_damage_total;  // met by a read, a scrub or a start; the same may count often
  prometheus::Counter& scrubbed_bytes_total;
  prometheus::Gauge& scrub_last_pass_timestamp_seconds;  // 0: not once since the start
  prometheus::Gauge& clock_astray;  // 1: more than a second from the peers' median
  // Changes of items that a global index has not seen yet, of the partitions led here (docs/internals/indexes.md).
  prometheus::Gauge& index_marks_waiting;
  prometheus::Gauge& index_lag_seconds;            // for how long the oldest of them has waited
  prometheus::Gauge& index_build_remaining_items;  // to be read for indexes that are being made
  prometheus::Counter& index_build_items_total;    // read for them
  prometheus::Counter& index_build_skipped_items_total;  // of those, without a place in the index: an attribute cannot be its key
  // Streams (docs/develop/streams.md).
  prometheus::Gauge& stream_log_bytes;                // what they are read from
  prometheus::Counter& stream_records_written_total;  // by partitions led here, as is the next
  prometheus::Counter& stream_records_returned_total;
  prometheus::Gauge& stream_oldest_record_age_seconds;
  // Transactions (docs/develop/transactions.md).
  prometheus::Counter& transaction_conflicts_total;   // actions that met another transaction for too long
  prometheus::Counter& transaction_recoveries_total;  // locks that were ended since nobody else did
  prometheus::Counter& transaction_unresolved_reads_total;
  prometheus::Gauge& transaction_locks;               // items that are held, of the partitions led here
  // The archive (docs/operate/backups.md), of the tables that this node archives.
  prometheus::Gauge& archive_lag_seconds;                    // for how long a change has waited for it, at most
  prometheus::Gauge& archive_last_success_timestamp_seconds;  // 0: nothing was written there since the start
  prometheus::Counter& archive_written_bytes_total;
  prometheus::Counter& archive_failures_total;
};

}  // namespace stator::monitoring
