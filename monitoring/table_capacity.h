// TableCapacity: consumed capacity units and the items of pages by table, with a bounded number of label values: the busiest
// tables have their own series, all others share the one named "other". Any thread; a call takes one lock.
//
// Which tables are busiest is decided at each scrape from what they used of late. Units are counted in one series, once: what a
// table used before it lost its series stays there, as the last scrape saw it, and the series goes on from it if it comes back.
// So the series rise together by what was consumed, and no more, whichever tables have theirs.
#pragma once

#include <prometheus/collectable.h>
#include <prometheus/metric_family.h>
#include <cstdint>
#include <mutex>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

namespace stator::monitoring {

inline constexpr size_t kTableSeriesMax = 100;  // tables with a series of their own
inline constexpr size_t kTablesTrackedMax =
    10000;  // tables of which the recent use is known; beyond: "other" at once
// How much busier a table must be than one that has a series to take it over: keeps series from changing hands each scrape.
inline constexpr double kSeriesHysteresis = 1.5;
// The rest. A table of this name is counted among them: two series of one name would spoil the whole scrape.
inline constexpr char kOtherTables[] = "other";

class TableCapacity : public prometheus::Collectable {
 public:
  // Requires units >= 0. The items are those of a page, before and after its filter.
  void add(std::string_view table, double read_units, double write_units, uint64_t read_items = 0, uint64_t returned_items = 0);
  // Also ages the recent use and hands out the series anew.
  std::vector<prometheus::MetricFamily> Collect() const override;

 private:
  struct Units {
    double read = 0;
    double write = 0;
    uint64_t read_items = 0;
    uint64_t returned_items = 0;
  };
  struct Usage {
    Units units;  // counted under its own name
    Units shown;  // of these, what the last scrape saw
    double recent = 0;  // halved at each scrape
    bool named = false;
  };
  struct Hash {
    using is_transparent = void;
    size_t operator()(std::string_view text) const noexcept { return std::hash<std::string_view>{}(text); }
  };

  void hand_out_series() const;

  mutable std::mutex mutex_;
  // All below: protected by mutex_. Mutable since a scrape ages them.
  mutable std::unordered_map<std::string, Usage, Hash, std::equal_to<>> tables_;
  mutable size_t named_ = 0;
  mutable Units other_;
};

}  // namespace stator::monitoring
