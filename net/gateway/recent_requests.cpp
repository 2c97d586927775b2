// Counts a request in the sum, for its operation, and for each of its tables.
#include "net/gateway/recent_requests.h"

#include <algorithm>
#include <numeric>
#include <utility>

namespace stator::net {
namespace {

constexpr size_t kRecentNameBytesMax = 255;  // no table has a longer name

}  // namespace

uint64_t RequestTally::requests() const { return std::accumulate(classes.begin(), classes.end(), uint64_t{0}); }

RequestTally* RecentRequests::find_pair(std::string_view table, std::string_view operation) {
  auto known = tallies_.tables.find(table);
  if (known != tallies_.tables.end()) {
    if (const auto pair = known->second.find(operation); pair != known->second.end()) return &pair->second;
  }
  if (tallies_.pairs == kRecentPairsMax) {
    tallies_.tables_omitted = true;
    return nullptr;
  }
  if (known == tallies_.tables.end()) known = tallies_.tables.emplace(table, ByOperation{}).first;
  ++tallies_.pairs;
  return &known->second[operation];
}

void RecentRequests::add(std::string_view operation, RequestClass kind, double seconds,
                         std::span<const std::string_view> tables) {
  const auto bucket = static_cast<size_t>(std::ranges::lower_bound(kLatencyBounds, seconds) - kLatencyBounds.begin());
  const auto count = [&](RequestTally& tally, bool timed) {
    ++tally.classes[static_cast<size_t>(kind)];
    if (timed) ++tally.latency[bucket];
  };
  const bool on_items = kind == RequestClass::kRead || kind == RequestClass::kWrite;
  const bool succeeded = on_items || kind == RequestClass::kOther;
  const os::MutexLock lock(mutex_);
  count(tallies_.all, on_items);  // CreateTable and its like take long by nature, and would hide how long items take
  count(tallies_.operations[operation], succeeded);
  for (const std::string_view table : tables) {
    if (table.size() > kRecentNameBytesMax) continue;
    if (RequestTally* pair = find_pair(table, operation)) count(*pair, succeeded);
  }
}

RecentRequests::Tallies RecentRequests::take() {
  const os::MutexLock lock(mutex_);
  return std::exchange(tallies_, {});
}

}  // namespace stator::net
