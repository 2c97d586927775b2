// The backup actor's state. One standing job plans all jobs of the archive.
#include "actors/backup/backup_actor.h"

#include <utility>

#include "actors/backup/backup_planner.h"
#include "actors/backup/stalled_loads.h"
#include "actors/runtime/scheduler.h"

namespace stator::actors {
namespace {

// Also the actor's resolution. So every Tick plans first, and no step starts from an older plan.
constexpr std::chrono::milliseconds kBackupPlanInterval{100};
constexpr std::chrono::seconds kStartReserveInterval{2};

class BackupState final : public JobOwner {
 public:
  BackupState(Scheduler& scheduler, NodeContext& context, ArchiveServices services)
      : client_(std::move(services)), jobs_(scheduler, client_), stalled_loads_(context) {
    scheduler.set({.kind = "stalled_loads",
                   .scope = JobScope::kMetadataLeader,
                   .interval = StalledLoads::kCheckInterval,
                   .step = [this](const JobStep& step) { stalled_loads_.check(step); }});
    scheduler.set(
        {.kind = "backup_plan", .interval = kBackupPlanInterval, .step = [this](const JobStep& step) { planner_.plan(step); }});
    if (!client_.services().keep_start_reserve) return;
    const auto keep = [this](const JobStep& step) {
      if (const auto kept = client_.services().keep_start_reserve(); !kept) step.fail(kept.error().text());
    };
    scheduler.set({.kind = "start_reserve", .interval = kStartReserveInterval, .pool = &reserve_pool_, .step = keep});
  }
  ~BackupState() override {
    client_.stop();
    jobs_.stop();
  }

  void state_changed() override { planner_.state_changed(); }

 private:
  ArchiveClient client_;
  ArchiveJobs jobs_;
  StalledLoads stalled_loads_;
  BackupPlanner planner_{client_, jobs_};
  BlockingPool reserve_pool_{"start-reserve", 1};
};

}  // namespace

void BackupActor::start(const JobRuntime& runtime, ArchiveServices services) {
  archive::clear_scratch(services.scratch);
  const auto make = [&context = runtime.context, services = std::move(services)](Scheduler& scheduler) {
    return std::make_unique<BackupState>(scheduler, context, services);
  };
  spawn(runtime, "backup", make, kBackupPlanInterval);
}

}  // namespace stator::actors
