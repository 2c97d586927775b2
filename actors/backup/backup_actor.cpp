// The backup actor's state. Its one standing job plans all the others.
#include "actors/backup/backup_actor.h"

#include <utility>

#include "actors/backup/backup_planner.h"
#include "actors/runtime/scheduler.h"

namespace stator::actors {
namespace {

// Also the actor's resolution. So every Tick plans first, and no step starts from an older plan.
constexpr std::chrono::milliseconds kBackupPlanInterval{100};

class BackupState final : public JobOwner {
 public:
  BackupState(Scheduler& scheduler, ArchiveServices services) : client_(std::move(services)), jobs_(scheduler, client_) {
    scheduler.set(
        {.kind = "backup_plan", .interval = kBackupPlanInterval, .step = [this](const JobStep& step) { planner_.plan(step); }});
  }
  ~BackupState() override {
    client_.stop();
    jobs_.stop();
  }

  void state_changed() override { planner_.state_changed(); }

 private:
  ArchiveClient client_;
  ArchiveJobs jobs_;
  BackupPlanner planner_{client_, jobs_};
};

}  // namespace

void BackupActor::start(const JobRuntime& runtime, ArchiveServices services) {
  archive::clear_scratch(services.scratch);
  const auto make = [services = std::move(services)](Scheduler& scheduler) {
    return std::make_unique<BackupState>(scheduler, services);
  };
  spawn(runtime, "backup", make, kBackupPlanInterval);
}

}  // namespace stator::actors
