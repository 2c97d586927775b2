// Consumed capacity by table: the counting, and who gets a series.
#include "monitoring/table_capacity.h"

#include <algorithm>
#include <array>

#include "model/assert.h"

namespace stator::monitoring {
namespace {

// Below this recent use a table without a series may be forgotten.
constexpr double kForgotten = 0.01;

// In the form that monitoring/reference.py finds.
prometheus::MetricFamily capacity_counters(const char* name, const char* help, std::array<const char*, 1> /*labels*/) {
  return {name, help, prometheus::MetricType::Counter, {}};
}

prometheus::ClientMetric series(const std::string& table, double value) {
  prometheus::ClientMetric metric;
  metric.label.push_back({"table", table});
  metric.counter.value = value;
  return metric;
}

}  // namespace

void TableCapacity::add(std::string_view table, double read_units, double write_units, uint64_t read_items,
                        uint64_t returned_items) {
  STATOR_ASSERT(read_units >= 0 && write_units >= 0, "capacity is never given back");
  const std::lock_guard lock(mutex_);
  auto at = tables_.find(table);
  if (at == tables_.end() && tables_.size() < kTablesTrackedMax && table != kOtherTables) {
    at = tables_.emplace(std::string(table), Usage{}).first;
    if (named_ < kTableSeriesMax) {
      at->second.named = true;
      ++named_;
    }
  }
  if (at != tables_.end()) at->second.recent += read_units + write_units;
  Units& sum = at != tables_.end() && at->second.named ? at->second.units : other_;
  sum.read += read_units;
  sum.write += write_units;
  sum.read_items += read_items;
  sum.returned_items += returned_items;
}

void TableCapacity::hand_out_series() const {
  std::vector<std::pair<double, Usage*>> order;
  order.reserve(tables_.size());
  for (auto& [name, usage] : tables_) {
    order.emplace_back(usage.named ? usage.recent * kSeriesHysteresis : usage.recent, &usage);
  }
  const size_t shown = std::min(order.size(), kTableSeriesMax);
  // A tie keeps who has the series.
  std::nth_element(order.begin(), order.begin() + static_cast<std::ptrdiff_t>(shown), order.end(),
                   [](const auto& a, const auto& b) {
                     return a.first != b.first ? a.first > b.first : a.second->named && !b.second->named;
                   });
  for (size_t i = 0; i < order.size(); ++i) {
    Usage& usage = *order[i].second;
    const bool named = i < shown;
    if (usage.named && !named) {
      // Nobody has seen these yet.
      other_.read += usage.units.read - usage.shown.read;
      other_.write += usage.units.write - usage.shown.write;
      other_.read_items += usage.units.read_items - usage.shown.read_items;
      other_.returned_items += usage.units.returned_items - usage.shown.returned_items;
      usage.units = usage.shown;
    }
    usage.named = named;
    usage.recent /= 2;
  }
  named_ = shown;
  // One that had a series is kept while there is room: begun anew it might hide what it consumes.
  const bool full = tables_.size() >= kTablesTrackedMax;
  std::erase_if(tables_, [full](const auto& entry) {
    const Usage& usage = entry.second;
    return !usage.named && usage.recent < kForgotten && (full || usage.units.read + usage.units.write == 0);
  });
}

std::vector<prometheus::MetricFamily> TableCapacity::Collect() const {
  auto reads = capacity_counters("stator_consumed_read_capacity_units_total", "Read capacity units consumed.", {"table"});
  auto writes = capacity_counters("stator_consumed_write_capacity_units_total", "Write capacity units consumed.", {"table"});
  auto read_items = capacity_counters("stator_table_read_items_total",
                                      "Items that Query, Scan and SELECT read from the table or its indexes.", {"table"});
  auto returned_items = capacity_counters("stator_table_returned_items_total", "Read items that passed the filter.", {"table"});
  const auto add_series = [&](const std::string& table, const Units& units) {
    reads.metric.push_back(series(table, units.read));
    writes.metric.push_back(series(table, units.write));
    read_items.metric.push_back(series(table, static_cast<double>(units.read_items)));
    returned_items.metric.push_back(series(table, static_cast<double>(units.returned_items)));
  };

  const std::lock_guard lock(mutex_);
  hand_out_series();
  for (auto& [name, usage] : tables_) {
    if (!usage.named) continue;
    usage.shown = usage.units;
    add_series(name, usage.units);
  }
  add_series(kOtherTables, other_);
  return {std::move(reads), std::move(writes), std::move(read_items), std::move(returned_items)};
}

}  // namespace stator::monitoring
