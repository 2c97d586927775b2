// RequestCounts: requests and errors by operation, and by table and operation. Any thread; counting a request takes one lock.
//
// The number of series is bounded: the kTableSeriesMax busiest tables have their own, and all others share the table "other".
// So do names that are no table, because clients choose them. Each scrape decides who is busiest, and adds what was counted since
// the last one to exactly one series, so the sum over all tables rises by the number of requests whichever tables are shown.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "monitoring/families.h"
#include "os/mutex.h"

namespace stator::monitoring {

enum class RequestOutcome : uint8_t { kSuccess, kUserError, kSystemError, kThrottled, kConditionFailed };

class RequestCounts {
 public:
  using OperationId = size_t;

  // The operation's series exist from now on. If it is `on_items`, they also exist for each table before its first request.
  OperationId add_operation(std::string_view name, bool on_items);
  // `tables` are those that the request names, each once. `seconds` only counts for a success.
  void add(OperationId operation, RequestOutcome outcome, double seconds, std::span<const std::string_view> tables);
  // The tables that exist, before each scrape. Until the first call, every name is taken for a table.
  void set_tables(std::span<const std::string_view> tables);
  void collect(Scrape& out);

 private:
  struct Counts {
    std::array<uint64_t, 5> outcomes{};  // by RequestOutcome
    double seconds = 0;
    uint64_t requests() const;
    uint64_t of(RequestOutcome outcome) const { return outcomes[static_cast<size_t>(outcome)]; }
  };
  using CountsByOperation = std::map<OperationId, Counts>;
  struct Operation {
    std::string name;
    bool on_items = false;
    Counts counts;
  };
  struct Table {
    CountsByOperation unscraped;
    CountsByOperation total;  // as its series show it
    double recent = 0;        // requests, halved at each scrape
    bool shown = false;
    bool exists = false;
  };
  using ShownTables = std::vector<std::pair<std::string, CountsByOperation>>;

  static void move_counts(CountsByOperation& from, CountsByOperation& to);
  ShownTables choose_tables() REQUIRES(mutex_);
  static void write_operations(const std::vector<Operation>& operations, Scrape& out);
  static void write_tables(const std::vector<Operation>& operations, ShownTables tables, Scrape& out);

  os::Mutex mutex_;
  std::vector<Operation> operations_ GUARDED_BY(mutex_);
  std::map<std::string, Table, std::less<>> tables_ GUARDED_BY(mutex_);
  CountsByOperation other_ GUARDED_BY(mutex_);
};

}  // namespace stator::monitoring
