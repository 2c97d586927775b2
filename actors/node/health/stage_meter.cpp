// Starts the probes, and chooses between the log's syncs and the probe's.
#include "actors/node/health/stage_meter.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <vector>

#include "storage/files/health_files.h"

namespace stator::actors {
namespace {

using StepClock = storage::SyncTimes::Clock;

constexpr std::chrono::milliseconds kStepTimeValidFor{750};
constexpr std::chrono::milliseconds kUrgentProbeAfter{125};
constexpr std::chrono::milliseconds kIdleProbeAfter{5'000};

uint32_t step_millis(StepClock::duration time) {
  return static_cast<uint32_t>(std::min<int64_t>(time / std::chrono::milliseconds(1), UINT32_MAX - 1));
}

cluster::StageSample sample_of(const storage::SyncTimes& times) {
  const StepClock::time_point now = StepClock::now();
  if (!times.active_since(now - kStepTimeValidFor)) return {};
  return {.step_ms = step_millis(times.latest(now)), .waiting_ms = times.running ? step_millis(now - times.began) : 0};
}

}  // namespace

void StageMeter::Probe::time(const std::function<storage::Result<void>()>& step, bool must_succeed) {
  if (!times.get()->running) times.update([](storage::SyncTimes& own) { own.begin(StepClock::now()); });
  const storage::Result<void> outcome = step();
  if (outcome.ok() || !must_succeed) times.update([](storage::SyncTimes& own) { own.end(StepClock::now()); });
  if (!std::exchange(failed, !outcome.ok()) && failed) spdlog::warn("{}", outcome.error().text());
}

// Clients wait for the log, so a probe counts only until the log syncs again. A sync that has just begun must not hide a probe
// that has been waiting for longer.
storage::SyncTimes StageMeter::log_times() const {
  const storage::SyncTimes log = storage_.committer->sync_times(), probes = *syncs_.times.get();
  const bool log_is_newer = probes.running ? log.ended >= probes.began : log.active_since(probes.began);
  return log_is_newer ? log : probes;
}

model::PerStage<cluster::StageSample> StageMeter::sample() const {
  model::PerStage<cluster::StageSample> stages;
  stages[model::Stage::kLog] = sample_of(log_times());
  stages[model::Stage::kReading] = sample_of(*reads_.times.get());
  stages[model::Stage::kApplying] = sample_of(*writes_.times.get());
  return stages;
}

// If a pool is full, its previous probe is still waiting for the disk. Writes that fail are left to the store, which ends the
// process at its next write. Reads that fail end nothing.
void StageMeter::refresh(const model::PerStage<bool>& wanted) {
  using enum model::Stage;
  const bool idle = !log_times().active_since(StepClock::now() - (wanted[kLog] ? kUrgentProbeAfter : kIdleProbeAfter));
  (void)syncs_.pool.try_run([this, idle] {
    if (idle) syncs_.time([this] { return storage::probe_disk(*storage_.files, storage_.store->folder().path()); }, false);
    (void)storage_.disk->low();
  });
  if (wanted[kReading] || reads_.times.get()->running) {
    (void)reads_.pool.try_run([this, seed = ++read_seed_] {
      const storage::StripedEngine& engine = storage_.store->items().engine();
      std::vector<std::string> stripes;
      for (size_t i = 0; i < engine.stripes(); ++i) stripes.push_back(engine.stripe(i).path());
      reads_.time([&] { return storage::probe_reads(*storage_.files, stripes, seed); }, true);
    });
  }
  if (wanted[kApplying] && !storage_.disk->was_low()) {
    (void)writes_.pool.try_run([this] {
      writes_.time([this] { return storage::probe_new_file(*storage_.files, storage_.store->folder().path()); }, false);
    });
  }
}

void StageMeter::stop() {
  for (Probe* probe : {&syncs_, &reads_, &writes_}) probe->pool.stop();
}

}  // namespace stator::actors
