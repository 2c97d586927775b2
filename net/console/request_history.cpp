// Reads the metrics by the names that Prometheus sees, which do not change.
#include "net/console/request_history.h"

#include <algorithm>
#include <cmath>
#include <string_view>

#include "api/json.h"

namespace stator::net {
namespace {

constexpr std::string_view kHistoryReads[] = {"GetItem", "BatchGetItem", "Query", "Scan", "TransactGetItems"};
constexpr std::string_view kHistoryWrites[] = {"PutItem", "UpdateItem", "DeleteItem", "BatchWriteItem", "TransactWriteItems"};
constexpr std::string_view kHistoryStatements[] = {"ExecuteStatement", "BatchExecuteStatement", "ExecuteTransaction"};

std::string series_label(const prometheus::ClientMetric& series, std::string_view name) {
  const auto label = std::ranges::find(series.label, name, &prometheus::ClientMetric::Label::name);
  return label == series.label.end() ? std::string() : label->value;
}

// JSON has no NaN, which stands for "unknown" in a gauge.
void write_gauge(api::json::Writer& out, std::string_view name, double value) {
  out.key(name);
  if (std::isfinite(value)) {
    out.number(value);
  } else {
    out.null();
  }
}

}  // namespace

void RequestHistory::read_durations(const prometheus::ClientMetric& series, Counts& counts) {
  const std::string operation = series_label(series, "operation");
  const auto is_in = [&](const auto& names) { return std::ranges::find(names, operation) != std::end(names); };
  const bool reads = is_in(kHistoryReads);
  const bool writes = is_in(kHistoryWrites);
  (reads ? counts.reads : writes ? counts.writes : counts.others) += static_cast<double>(series.histogram.sample_count);
  // CreateTable and its like take long by nature, and would hide how long items take.
  if (!reads && !writes && !is_in(kHistoryStatements)) return;
  const auto& buckets = series.histogram.bucket;
  counts.latency.resize(buckets.size());
  bounds_.clear();
  uint64_t below = 0;
  for (size_t i = 0; i < buckets.size(); ++i) {
    counts.latency[i] += static_cast<double>(buckets[i].cumulative_count - below);
    below = buckets[i].cumulative_count;
    if (std::isfinite(buckets[i].upper_bound)) bounds_.push_back(buckets[i].upper_bound);
  }
}

void RequestHistory::read_series(const std::string& name, const prometheus::ClientMetric& series, Reading& reading) {
  Counts& counts = reading.counts;
  const auto group = [&]() -> GroupLag& {
    return reading.groups[{series_label(series, "table"), series_label(series, "group"), series_label(series, "kind")}];
  };
  if (name == "stator_request_duration_seconds") {
    read_durations(series, counts);
  } else if (name == "stator_errors_total") {
    (series_label(series, "class") == "system" ? counts.server_errors : counts.client_errors) += series.counter.value;
  } else if (name == "stator_conditional_check_failed_total") {
    counts.client_errors += series.counter.value;
  } else if (name == "stator_throttled_requests_total") {
    counts.throttled += series.counter.value;
  } else if (name == "stator_consumed_read_capacity_units_total") {
    reading.tables[series_label(series, "table")].read += series.counter.value;
  } else if (name == "stator_consumed_write_capacity_units_total") {
    reading.tables[series_label(series, "table")].write += series.counter.value;
  } else if (name == "stator_stream_group_lag_seconds") {
    group().seconds = series.gauge.value;
  } else if (name == "stator_stream_group_lag_records") {
    group().records = series.gauge.value;
  } else if (name == "process_resident_memory_bytes") {
    reading.memory_bytes = series.gauge.value;
  } else if (name == "stator_disk_free_bytes") {
    reading.disk_free_bytes = series.gauge.value;
  }
}

void RequestHistory::add(const std::vector<prometheus::MetricFamily>& metrics, int64_t now_ms) {
  Reading now;
  now.at_ms = now_ms;
  for (const prometheus::MetricFamily& family : metrics) {
    for (const prometheus::ClientMetric& series : family.metric) read_series(family.name, series, now);
  }
  // After the clock was set back, samples from its future would hide the new ones.
  while (!samples_.empty() && samples_.back().at_ms >= now_ms) samples_.pop_back();
  if (last_ && now_ms > last_->at_ms) {
    // A series may have been removed meanwhile.
    const auto growth = [](double after, double before) { return std::max(after - before, 0.0); };
    Sample sample{now_ms, now_ms - last_->at_ms, now.counts};
    for (const auto counter :
         {&Counts::reads, &Counts::writes, &Counts::others, &Counts::client_errors, &Counts::server_errors, &Counts::throttled}) {
      sample.counts.*counter = growth(now.counts.*counter, last_->counts.*counter);
    }
    for (size_t i = 0; i < std::min(now.counts.latency.size(), last_->counts.latency.size()); ++i)
      sample.counts.latency[i] = growth(now.counts.latency[i], last_->counts.latency[i]);
    const double seconds = static_cast<double>(sample.duration_ms) / 1'000;
    table_rates_.clear();
    for (const auto& [table, units] : now.tables) {
      const TableUnits& before = last_->tables[table];
      const TableUnits rate{growth(units.read, before.read) / seconds, growth(units.write, before.write) / seconds};
      if (rate.read > 0 || rate.write > 0) table_rates_.emplace(table, rate);
    }
    samples_.push_back(std::move(sample));
    if (samples_.size() > kHistorySamplesMax) samples_.pop_front();
  }
  last_ = std::move(now);
}

std::string RequestHistory::json(int64_t since_ms) const {
  std::string text;
  api::json::Writer out(text);
  const auto count = [&](std::string_view name, double value) { out.key(name).integer(std::llround(value)); };
  out.begin_object().key("bounds").begin_array();
  for (const double bound : bounds_) out.number(bound);
  out.end_array().key("samples").begin_array();
  for (const Sample& sample : samples_) {
    if (sample.at_ms <= since_ms) continue;
    out.begin_object().key("at").integer(sample.at_ms).key("duration").integer(sample.duration_ms);
    count("reads", sample.counts.reads);
    count("writes", sample.counts.writes);
    count("others", sample.counts.others);
    count("client_errors", sample.counts.client_errors);
    count("server_errors", sample.counts.server_errors);
    count("throttled", sample.counts.throttled);
    out.key("latency").begin_array();
    for (const double requests : sample.counts.latency) out.integer(std::llround(requests));
    out.end_array().end_object();
  }
  out.end_array().key("tables").begin_array();
  for (const auto& [table, rate] : table_rates_)
    out.begin_object().key("table").string(table).key("read").number(rate.read).key("write").number(rate.write).end_object();
  out.end_array().key("groups").begin_array();
  const Reading none;
  const Reading& last = last_ ? *last_ : none;
  for (const auto& [name, lag] : last.groups) {
    out.begin_object().key("table").string(name[0]).key("group").string(name[1]).key("kind").string(name[2]);
    write_gauge(out, "seconds", lag.seconds);
    write_gauge(out, "records", lag.records);
    out.end_object();
  }
  out.end_array();
  write_gauge(out, "memory_bytes", last.memory_bytes);
  write_gauge(out, "disk_free_bytes", last.disk_free_bytes);
  out.end_object();
  return text;
}

}  // namespace stator::net
