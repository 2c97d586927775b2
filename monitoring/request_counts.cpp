// Counts requests, and chooses the tables that have series of their own.
#include "monitoring/request_counts.h"

#include <algorithm>
#include <numeric>
#include <tuple>

#include "monitoring/table_capacity.h"

namespace stator::monitoring {
namespace {

constexpr size_t kCountedNameBytesMax = 255;  // no table has a longer name

}  // namespace

uint64_t RequestCounts::Counts::requests() const { return std::accumulate(outcomes.begin(), outcomes.end(), uint64_t{0}); }

RequestCounts::OperationId RequestCounts::add_operation(std::string_view name, bool on_items) {
  const os::MutexLock lock(mutex_);
  const auto known = std::ranges::find(operations_, name, &Operation::name);
  if (known != operations_.end()) return static_cast<OperationId>(known - operations_.begin());
  operations_.push_back({std::string(name), on_items, {}});
  return operations_.size() - 1;
}

void RequestCounts::add(OperationId operation, RequestOutcome outcome, double seconds, std::span<const std::string_view> tables) {
  const auto count = [&](Counts& counts) {
    ++counts.outcomes[static_cast<size_t>(outcome)];
    if (outcome == RequestOutcome::kSuccess) counts.seconds += seconds;
  };
  const os::MutexLock lock(mutex_);
  count(operations_[operation].counts);
  for (const std::string_view name : tables) {
    auto table = tables_.find(name);
    // It may have been created since the last scrape.
    if (table == tables_.end() && tables_.size() < kTablesTrackedMax && name != kOtherTables &&
        name.size() <= kCountedNameBytesMax)
      table = tables_.emplace(name, Table{}).first;
    count((table == tables_.end() ? other_ : table->second.unscraped)[operation]);
  }
}

void RequestCounts::move_counts(CountsByOperation& from, CountsByOperation& to) {
  for (const auto& [operation, counts] : from) {
    Counts& sum = to[operation];
    for (size_t i = 0; i < sum.outcomes.size(); ++i) sum.outcomes[i] += counts.outcomes[i];
    sum.seconds += counts.seconds;
  }
  from.clear();
}

void RequestCounts::set_tables(std::span<const std::string_view> tables) {
  const os::MutexLock lock(mutex_);
  for (auto& [name, table] : tables_) table.exists = false;
  for (const std::string_view name : tables) {
    auto table = tables_.find(name);
    // Idle tables take no more entries than can be shown, which leaves the rest for busy ones.
    if (table == tables_.end() && tables_.size() < kTableSeriesMax && name != kOtherTables)
      table = tables_.emplace(name, Table{}).first;
    if (table != tables_.end()) table->second.exists = true;
  }
  for (auto table = tables_.begin(); table != tables_.end();) {
    if (!table->second.exists) move_counts(table->second.unscraped, other_);
    table = table->second.exists ? std::next(table) : tables_.erase(table);
  }
}

RequestCounts::ShownTables RequestCounts::choose_tables() {
  std::vector<std::pair<const std::string, Table>*> order;
  for (auto& entry : tables_) {
    Table& table = entry.second;
    table.recent /= 2;
    for (const auto& [operation, counts] : table.unscraped) table.recent += static_cast<double>(counts.requests());
    order.push_back(&entry);
  }
  const size_t shown_count = std::min(order.size(), kTableSeriesMax);
  const auto rank = [](const auto* entry) {
    const Table& table = entry->second;
    return std::tuple(table.shown ? table.recent * kSeriesHysteresis : table.recent, table.shown);
  };
  std::ranges::nth_element(order, order.begin() + static_cast<std::ptrdiff_t>(shown_count), std::greater<>(), rank);
  ShownTables shown;
  for (size_t i = 0; i < order.size(); ++i) {
    auto& [name, table] = *order[i];
    table.shown = i < shown_count;
    move_counts(table.unscraped, table.shown ? table.total : other_);
    if (table.shown) shown.emplace_back(name, table.total);
  }
  // A table that comes back goes on from its total, so totals are only dropped to make room.
  if (tables_.size() >= kTablesTrackedMax)
    std::erase_if(tables_, [](const auto& entry) { return !entry.second.shown && entry.second.recent < 1; });
  shown.emplace_back(kOtherTables, other_);
  return shown;
}

void RequestCounts::collect(Scrape& out) {
  os::MutexLock lock(mutex_);
  const std::vector<Operation> operations = operations_;
  ShownTables tables = choose_tables();
  lock.unlock();  // requests do not wait for the text
  write_operations(operations, out);
  write_tables(operations, std::move(tables), out);
}

void RequestCounts::write_operations(const std::vector<Operation>& operations, Scrape& out) {
  auto& requests = out.counters("stator_requests_total", "Requests answered, successful or not.", {"operation"});
  auto& errors = out.counters("stator_request_errors_total",
                              "Requests that failed. Class user is HTTP 4xx without throttling and failed conditions; class "
                              "system is HTTP 5xx.",
                              {"class", "operation"});
  for (const auto& [name, on_items, counts] : operations) {
    requests.add({name}, static_cast<double>(counts.requests()));
    errors.add({"user", name}, static_cast<double>(counts.of(RequestOutcome::kUserError)));
    errors.add({"system", name}, static_cast<double>(counts.of(RequestOutcome::kSystemError)));
  }
}

void RequestCounts::write_tables(const std::vector<Operation>& operations, ShownTables tables, Scrape& out) {
  auto& requests = out.counters(
      "stator_table_requests_total",
      "Requests answered, successful or not. A batch or transaction counts once for each of its tables.", {"operation", "table"});
  auto& errors = out.counters("stator_table_errors_total", "Requests that failed, in the classes of stator_request_errors_total.",
                              {"class", "operation", "table"});
  auto& throttled = out.counters("stator_table_throttled_requests_total", "Requests refused for throughput.", {"table"});
  auto& conditions = out.counters("stator_table_conditional_check_failed_total", "Writes whose condition was false.", {"table"});
  auto& successes = out.counters("stator_table_successes_total", "Successful requests.", {"operation", "table"});
  auto& seconds = out.counters("stator_table_success_seconds_total",
                               "Time taken by successful requests. Divide by stator_table_successes_total for the mean latency.",
                               {"operation", "table"});
  for (auto& [table, by_operation] : tables) {
    for (OperationId id = 0; id < operations.size(); ++id) {
      if (operations[id].on_items) by_operation.try_emplace(id);
    }
    uint64_t throttled_sum = 0, conditions_sum = 0;
    for (const auto& [id, counts] : by_operation) {
      const std::string& operation = operations[id].name;
      requests.add({operation, table}, static_cast<double>(counts.requests()));
      errors.add({"user", operation, table}, static_cast<double>(counts.of(RequestOutcome::kUserError)));
      errors.add({"system", operation, table}, static_cast<double>(counts.of(RequestOutcome::kSystemError)));
      throttled_sum += counts.of(RequestOutcome::kThrottled);
      conditions_sum += counts.of(RequestOutcome::kConditionFailed);
      if (counts.of(RequestOutcome::kSuccess) == 0) continue;
      successes.add({operation, table}, static_cast<double>(counts.of(RequestOutcome::kSuccess)));
      seconds.add({operation, table}, counts.seconds);
    }
    throttled.add({table}, static_cast<double>(throttled_sum));
    conditions.add({table}, static_cast<double>(conditions_sum));
  }
}

}  // namespace stator::monitoring
