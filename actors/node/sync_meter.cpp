// Chooses between the log's syncs and the probe's.
#include "actors/node/sync_meter.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <utility>

#include "storage/files/health_files.h"

namespace stator::actors {
namespace {

using SyncClock = storage::SyncTimes::Clock;

constexpr std::chrono::milliseconds kSyncTimeValidFor{750};
constexpr std::chrono::milliseconds kUrgentProbeAfter{125};
constexpr std::chrono::milliseconds kIdleProbeAfter{5'000};

uint32_t sync_millis(SyncClock::duration time) {
  return static_cast<uint32_t>(std::min<int64_t>(time / std::chrono::milliseconds(1), UINT32_MAX));
}

}  // namespace

// Clients wait for the log, so a probe counts only until the log syncs again.
storage::SyncTimes SyncMeter::newest_times() const {
  const storage::SyncTimes log = storage_.committer->sync_times(), probes = *probes_.get();
  return log.active_since(probes.began) ? log : probes;
}

std::optional<uint32_t> SyncMeter::latest_ms() const {
  const SyncClock::time_point now = SyncClock::now();
  const storage::SyncTimes times = newest_times();
  if (!times.active_since(now - kSyncTimeValidFor)) return std::nullopt;
  return sync_millis(times.latest(now));
}

uint32_t SyncMeter::waiting_ms() const {
  const storage::SyncTimes times = newest_times();
  return times.running ? sync_millis(SyncClock::now() - times.began) : 0;
}

void SyncMeter::refresh(bool urgent) {
  const bool idle = !newest_times().active_since(SyncClock::now() - (urgent ? kUrgentProbeAfter : kIdleProbeAfter));
  // If the pool is full, the previous call is still waiting for the disk.
  (void)pool_.try_run([this, idle] {
    if (idle) probe();
    (void)storage_.disk->low();
  });
}

// A disk that returns errors is left to the store, which ends the process at its next write.
void SyncMeter::probe() {
  probes_.update([](storage::SyncTimes& times) { times.begin(SyncClock::now()); });
  const auto probed = storage::probe_disk(*storage_.files, storage_.store->folder().path());
  probes_.update([](storage::SyncTimes& times) { times.end(SyncClock::now()); });
  if (!std::exchange(probe_failed_, !probed.ok()) && !probed.ok()) spdlog::warn("{}", probed.error().text());
}

}  // namespace stator::actors
