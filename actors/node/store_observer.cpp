// What the store says, to metrics and to the log.
#include "actors/node/store_observer.h"

#include <spdlog/spdlog.h>

#include "os/wall_clock.h"

namespace stator::actors {
namespace {

constexpr size_t kSaidMax = 100;
constexpr size_t kDamagedTablesMax = 100;  // with more, the whole store counts as damaged

}  // namespace

std::optional<std::string> StoreObserver::damage() const {
  if (!damaged()) return std::nullopt;
  return findings_.get()->damage;
}

void StoreObserver::log_sync(double seconds, uint64_t, uint64_t entries, uint64_t bytes) {
  metrics_.log_fsync_duration_seconds.Observe(seconds);
  metrics_.log_batch_entries.Observe(static_cast<double>(entries));
  metrics_.log_written_bytes_total.Increment(static_cast<double>(bytes));
}

std::string StoreObserver::failure() const { return findings_.get()->failure; }

void StoreObserver::handle_failed(const char* part, const storage::Error& why) {
  spdlog::critical("{}/ can no longer be written: the node refuses writes until it is restarted. {}", part, why.text());
  findings_.update([&](Findings& found) {
    if (found.failure.empty()) found.failure = why.text();
  });
  failed_.store(true, std::memory_order_release);
}

std::set<std::string> StoreObserver::damaged_tables() const {
  const auto found = findings_.get();
  return found->beyond_tables ? std::set<std::string>() : found->tables;
}

void StoreObserver::damage_found(const storage::Error& damage) { record_damage(damage, {}); }

void StoreObserver::table_damaged(const storage::Error& damage, const std::string& file) { record_damage(damage, file); }

void StoreObserver::record_damage(const storage::Error& damage, const std::string& file) {
  metrics_.storage_damage_total.Increment();
  const std::string text = damage.text();
  bool is_new = false;
  findings_.update([&](Findings& found) {
    if (found.damage.empty()) found.damage = text;
    if (!file.empty() && !found.beyond_tables) found.tables.insert(file);
    if (file.empty() || found.tables.size() > kDamagedTablesMax) found.beyond_tables = true;
    is_new = found.said.size() < kSaidMax && found.said.insert(text).second;
  });
  damaged_.store(true, std::memory_order_release);
  if (!is_new) return;
  spdlog::critical("{}. {}", text,
                   replicated_ ? "If the cluster has other nodes, this one no longer leads any partition, and what is damaged "
                                 "is rebuilt from its peers as soon as they can spare it. Otherwise reads of damaged data "
                                 "fail: use `stator cluster recover`"
                               : "There is no other copy: reads of damaged data fail. Stop the server and run "
                                 "`stator repair`, or restore the data folder from a copy");
}

void StoreObserver::damage_mended(const storage::Error& damage) {
  metrics_.storage_damage_total.Increment();
  spdlog::error("{}. It was repaired; nothing is lost", damage.text());
}

void StoreObserver::rows_kept(const storage::Error& why) {
  spdlog::warn("rows of a dropped table or replica stay on disk until the next start: {}", why.text());
}

void StoreObserver::scrubbed(uint64_t bytes) { metrics_.scrubbed_bytes_total.Increment(static_cast<double>(bytes)); }

void StoreObserver::scrub_done() { metrics_.scrub_last_pass_timestamp_seconds.Set(double(os::system_clock_coarse_seconds())); }

}  // namespace stator::actors
