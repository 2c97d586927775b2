// RequestHistory: the last 15 minutes of this node's requests, errors and latencies, as differences between readings of its
// metrics, and the latest values of the few others that the console shows. Not thread-safe.
#pragma once

#include <prometheus/metric_family.h>

#include <array>
#include <chrono>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace stator::net {

inline constexpr std::chrono::milliseconds kHistoryInterval{2'000};
inline constexpr size_t kHistorySamplesMax = std::chrono::minutes(15) / kHistoryInterval;

class RequestHistory {
 public:
  // `now_ms`: since 1970. The first reading is only the base of the second.
  void add(const std::vector<prometheus::MetricFamily>& metrics, int64_t now_ms);

  // With the samples that were taken after `since_ms` (docs/internals/console.md).
  std::string json(int64_t since_ms) const;

 private:
  struct Counts {
    double reads = 0;
    double writes = 0;
    double others = 0;
    double client_errors = 0;
    double server_errors = 0;
    double throttled = 0;
    std::vector<double> latency;  // reads and writes by bucket of `bounds_`; the last bucket has no bound
  };
  struct Sample {
    int64_t at_ms = 0;
    int64_t duration_ms = 0;
    Counts counts;
  };
  struct TableUnits {
    double read = 0;
    double write = 0;
  };
  struct GroupLag {
    double seconds = 0;
    double records = 0;
  };
  struct Reading {
    int64_t at_ms = 0;
    Counts counts;
    std::map<std::string, TableUnits> tables;
    std::map<std::array<std::string, 3>, GroupLag> groups;  // by table, group and kind
    double memory_bytes = 0;
    double disk_free_bytes = 0;
  };

  void read_series(const std::string& name, const prometheus::ClientMetric& series, Reading& reading);
  void read_durations(const prometheus::ClientMetric& series, Counts& counts);

  std::vector<double> bounds_;  // in seconds
  std::optional<Reading> last_;
  std::map<std::string, TableUnits> table_rates_;  // a second, of the tables that the last interval used
  std::deque<Sample> samples_;
};

}  // namespace stator::net
