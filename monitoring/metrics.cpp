// The names, help texts and buckets of the members of Metrics. After a change, run monitoring/reference.py.
#include "monitoring/metrics.h"

#include <prometheus/text_serializer.h>

#include "model/assert.h"

namespace stator::monitoring {
namespace {

using prometheus::Histogram;

// Requests: 100 us (an in-memory get) to 10 s (beyond the gateway's deadline), 1-2.5-5.
Histogram::BucketBoundaries request_buckets() {
  return {0.0001, 0.00025, 0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10};
}
// A sync: 50 us (a cache that lies) to 5 s (a disk that dies).
Histogram::BucketBoundaries fsync_buckets() {
  return {0.00005, 0.0001, 0.00025, 0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 5};
}
Histogram::BucketBoundaries batch_buckets() { return {1, 2, 4, 8, 16, 32, 64, 128, 256, 512, 1024, 4096}; }

std::string_view database_name(size_t database) { return database == 0 ? "log" : "items"; }

}  // namespace

Metrics::Metrics(std::string_view version, std::string_view commit)
    : request_duration_(histograms(registry_, "stator_request_duration_seconds",
          "Time from reading a request to making its answer. Successful requests only.", {"operation"})),
      throttled_requests_(counters(registry_, "stator_throttled_requests_total",
          "Requests refused for throughput.", {"operation"})),
      returned_items_(counters(registry_, "stator_returned_items_total",
          "Items returned in pages, as by Query and Scan.", {"operation"})),
      errors_(counters(registry_, "stator_errors_total",
          "Errors answered, by exception name. Failed conditions and throttling are not included.", {"class", "code"})),
      throttle_events_(counters(registry_, "stator_throttle_events_total",
          "Reads, writes and parts of batches refused for throughput by partitions that this node leads.", {"reason"})),
      replication_lag_entries_(gauges(registry_, "stator_replication_lag_entries",
          "Most log entries that the peer lacks in a partition that this node leads. NaN if that is unknown. The label node"
          " has the same value as peer.", {"node", "peer"})),
      conditional_check_failed_total(counter(registry_, "stator_conditional_check_failed_total",
          "Writes whose condition was false.")),
      open_connections(gauge(registry_, "stator_open_connections", "Open client connections.")),
      request_memory_bytes(gauge(registry_, "stator_request_memory_bytes", "Memory held by requests and answers in progress.")),
      refused_requests_total(counter(registry_, "stator_refused_requests_total",
          "Requests refused before they were read: malformed HTTP, too large, too slow, or no memory.")),
      log_fsync_duration_seconds(histogram(registry_, "stator_log_fsync_duration_seconds",
          "Time to write and sync one batch of the Raft log.", fsync_buckets())),
      log_batch_entries(histogram(registry_, "stator_log_batch_entries", "Raft entries in one synced batch.", batch_buckets())),
      log_written_bytes_total(counter(registry_, "stator_log_written_bytes_total", "Bytes of Raft entries written.")),
      leaders(gauge(registry_, "stator_leaders", "Replicas on this node that lead their partition.")),
      followers(gauge(registry_, "stator_followers", "Replicas on this node that do not lead.")),
      elections_total(counter(registry_, "stator_elections_total",
          "Elections won by replicas on this node. Creating a partition and moving a leader count too.")),
      replication_lag_seconds(gauge(registry_, "stator_replication_lag_seconds",
          "For how long the slowest follower on this node has been behind its leader, or without one.")),
      link_peers(gauge(registry_, "stator_link_peers", "Other nodes that are connected.")),
      link_dials_total(counter(registry_, "stator_link_dials_total", "Attempts to connect to other nodes.")),
      link_peers_lost_total(counter(registry_, "stator_link_peers_lost_total",
          "Times that the connection to another node was lost.")),
      link_handshakes_refused_total(counter(registry_, "stator_link_handshakes_refused_total",
          "Connections between nodes that either side refused.")),
      link_garbage_total(counter(registry_, "stator_link_garbage_total",
          "Connections between nodes closed because of malformed data.")),
      link_connections_refused_total(counter(registry_, "stator_link_connections_refused_total",
          "Connections to the cluster port closed because there were too many.")),
      link_expired_requests_total(counter(registry_, "stator_link_expired_requests_total",
          "Requests from other nodes that arrived after their deadline.")),
      disk_free_bytes(gauge(registry_, "stator_disk_free_bytes", "Free space on the disk of the data folder.")),
      storage_damage_total(counter(registry_, "stator_storage_damage_total",
          "Times that a read, the scrub or a start found damaged data.")),
      scrubbed_bytes_total(counter(registry_, "stator_scrubbed_bytes_total", "Bytes read in the background to find damage.")),
      scrub_last_pass_timestamp_seconds(gauge(registry_, "stator_scrub_last_pass_timestamp_seconds",
          "When the scrub last finished reading all data. 0 before the first pass.")),
      clock_astray(gauge(registry_, "stator_clock_astray",
          "1 while this node's clock is more than a second from the median of its peers.")),
      index_marks_waiting(gauge(registry_, "stator_index_marks_waiting",
          "Item changes not yet written to global indexes, in partitions that this node leads.")),
      index_lag_seconds(gauge(registry_, "stator_index_lag_seconds",
          "Age of the oldest item change not yet written to a global index.")),
      index_build_remaining_items(gauge(registry_, "stator_index_build_remaining_items",
          "Items still to be read for new indexes, in partitions that this node leads.")),
      index_build_items_total(counter(registry_, "stator_index_build_items_total", "Items read to build new indexes.")),
      index_build_skipped_items_total(counter(registry_, "stator_index_build_skipped_items_total",
          "Items left out of a new index because an attribute is not valid as its key.")),
      stream_log_bytes(gauge(registry_, "stator_stream_log_bytes", "Size of the log entries kept for streams.")),
      stream_records_written_total(counter(registry_, "stator_stream_records_written_total",
          "Stream records written by partitions that this node leads.")),
      stream_records_returned_total(counter(registry_, "stator_stream_records_returned_total",
          "Stream records read from this node.")),
      stream_oldest_record_age_seconds(gauge(registry_, "stator_stream_oldest_record_age_seconds",
          "Age of the oldest stream record on this node.")),
      transaction_conflicts_total(counter(registry_, "stator_transaction_conflicts_total",
          "Actions of transactions that failed because another transaction held the item.")),
      transaction_recoveries_total(counter(registry_, "stator_transaction_recoveries_total",
          "Locks that a partition resolved itself because the transaction's coordinator did not.")),
      transaction_unresolved_reads_total(counter(registry_, "stator_transaction_unresolved_reads_total",
          "Consistent reads of a locked item that could not learn whether its transaction was decided.")),
      transaction_locks(gauge(registry_, "stator_transaction_locks",
          "Items locked by transactions, in partitions that this node leads.")),
      archive_lag_seconds(gauge(registry_, "stator_archive_lag_seconds",
          "Age of the oldest change that this node has yet to write to the archive.")),
      archive_last_success_timestamp_seconds(gauge(registry_, "stator_archive_last_success_timestamp_seconds",
          "When an archive job last succeeded on this node. 0 if none has since the start.")),
      archive_written_bytes_total(counter(registry_, "stator_archive_written_bytes_total", "Bytes written to the archive.")),
      archive_failures_total(counter(registry_, "stator_archive_failures_total",
          "Failed attempts to write or read the archive.")) {
  gauges(registry_, "stator_build_info", "Always 1. The labels identify the binary.", {"commit", "compiler", "version"})
      .with({commit, __VERSION__, version})
      .Set(1);
  const Counters frames = counters(registry_, "stator_link_frames_total", "Frames between nodes.", {"class", "direction"});
  const Counters traffic = counters(registry_, "stator_link_bytes_total", "Bytes between nodes.", {"class", "direction"});
  static constexpr std::array<const char*, kLinkClasses> kClassNames{"control", "data", "bulk", "request"};
  for (size_t i = 0; i < kLinkClasses; ++i) {
    const char* name = kClassNames[i];
    link_classes_[i] = {&frames.with({name, "in"}), &frames.with({name, "out"}), &traffic.with({name, "in"}),
                        &traffic.with({name, "out"})};
  }
  const Counters transactions = counters(registry_, "stator_transactions_total",
                                         "Transactions answered: done, repeated, canceled, refused or unknown.", {"outcome"});
  static constexpr std::array<const char*, kTransactionOutcomes> kOutcomes{"done", "repeated", "canceled", "refused", "unknown"};
  for (size_t i = 0; i < kTransactionOutcomes; ++i) transactions_[i] = &transactions.with({kOutcomes[i]});
  const Gauges files = gauges(registry_, "stator_leveldb_files", "Table files of a LevelDB.", {"database", "level"});
  const Gauges bytes =
      gauges(registry_, "stator_leveldb_bytes", "Size of the table files of a LevelDB, rounded to MiB.", {"database", "level"});
  for (size_t database = 0; database < kDatabases; ++database) {
    for (size_t level = 0; level < kLevelDbLevels; ++level) {
      level_files_[database][level] = &files.with({database_name(database), std::to_string(level)});
      level_bytes_[database][level] = &bytes.with({database_name(database), std::to_string(level)});
    }
  }
}

std::vector<prometheus::MetricFamily> Metrics::run_hooks_and_collect(Scrape& sampled) {
  const std::lock_guard lock(hooks_mutex_);
  for (const auto& hook : hooks_) hook(sampled);
  auto families = registry_.Collect();
  const auto append = [&](std::vector<prometheus::MetricFamily> more) {
    families.insert(families.end(), std::make_move_iterator(more.begin()),
                    std::make_move_iterator(more.end()));
  };
  append(table_capacity_.Collect());
  append(process_.Collect());
  return families;
}

std::vector<prometheus::MetricFamily> Metrics::collect() {
  Scrape sampled(Scrape::Form::kFamilies);
  auto families = run_hooks_and_collect(sampled);
  sampled.move_to(families);
  return families;
}

std::string Metrics::exposition() {
  Scrape sampled(Scrape::Form::kText);
  std::string text = prometheus::TextSerializer().Serialize(run_hooks_and_collect(sampled));
  requests_.collect(sampled);
  sampled.append_to(text);
  return text;
}

void Metrics::on_scrape(std::function<void()> hook) {
  STATOR_ASSERT(hook != nullptr, "a hook that can be called");
  on_collect([hook = std::move(hook)](Scrape&) { hook(); });
}

void Metrics::on_collect(std::function<void(Scrape&)> collector) {
  const std::lock_guard lock(hooks_mutex_);
  hooks_.push_back(std::move(collector));
}

void Metrics::remove_hooks() {
  const std::lock_guard lock(hooks_mutex_);
  hooks_.clear();
}

OperationMetrics Metrics::operation(std::string_view name) {
  return {request_duration_.with({name}, request_buckets()), throttled_requests_.with({name}), returned_items_.with({name})};
}

prometheus::Counter& Metrics::errors(ErrorClass error_class, std::string_view code) {
  return errors_.with({error_class == ErrorClass::kUser ? "user" : "system", code});
}

prometheus::Counter& Metrics::throttle_events(std::string_view reason) { return throttle_events_.with({reason}); }

void Metrics::set_link(const LinkCounts& counts) {
  const auto raise = [](prometheus::Counter& counter, uint64_t to) {
    const double by = static_cast<double>(to) - counter.Value();
    if (by > 0) counter.Increment(by);
  };
  for (size_t i = 0; i < kLinkClasses; ++i) {
    raise(*link_classes_[i].frames_in, counts.frames_in[i]);
    raise(*link_classes_[i].frames_out, counts.frames_out[i]);
    raise(*link_classes_[i].bytes_in, counts.bytes_in[i]);
    raise(*link_classes_[i].bytes_out, counts.bytes_out[i]);
  }
  link_peers.Set(static_cast<double>(counts.peers));
  raise(link_dials_total, counts.dials);
  raise(link_peers_lost_total, counts.peers_lost);
  raise(link_handshakes_refused_total, counts.handshakes_refused);
  raise(link_garbage_total, counts.garbage_closes);
  raise(link_connections_refused_total, counts.accepts_refused);
  raise(link_expired_requests_total, counts.expired_requests);
}

prometheus::Gauge& Metrics::replication_lag_entries(uint64_t node) {
  prometheus::Gauge& series = replication_lag_entries_.with({std::to_string(node), std::to_string(node)});
  replication_lags_.insert(&series);
  return series;
}

void Metrics::clear_replication_lags() {
  for (prometheus::Gauge* series : std::exchange(replication_lags_, {})) replication_lag_entries_.remove(*series);
}

void Metrics::set_levels(Database database, const LevelStats& stats) {
  const auto at = static_cast<size_t>(database);
  for (size_t level = 0; level < kLevelDbLevels; ++level) {
    level_files_[at][level]->Set(static_cast<double>(stats.files[level]));
    level_bytes_[at][level]->Set(static_cast<double>(stats.bytes[level]));
  }
}

}  // namespace stator::monitoring
