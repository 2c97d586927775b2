// After a power cut, group 0's state on disk can be more than a minute old (storage/items/applier.h). These steps do what must
// not be done from an old state, once group 0's leader has confirmed it.
#include <utility>

#include "actors/node/replica_manager.h"

namespace stator::actors {
namespace {

constexpr std::chrono::seconds kConfirmationTimeout{5};
constexpr char kStateNotConfirmed[] = "The metadata's leader did not confirm this node's state in time";

}  // namespace

// Once after the start. Leftovers of dropped tables are deleted, and users become known: one who was disabled while this node was
// down is never let in.
void ReplicaManager::confirm_state(const JobStep& step) {
  if (!view_.metadata_leader()) return;
  view_.barrier.wait(MetadataBarrier::Clock::now() + kConfirmationTimeout, 0, [this, step](Freshness freshness) {
    if (freshness != Freshness::kFresh) return step.fail(kStateNotConfirmed);
    step.finish_job();
    delete_leftovers(*view_.state());
    const os::MutexLock lock(reconcile_mutex_);
    view_.metadata.confirmed = true;
    if (options_.state_changed) options_.state_changed(view_.state());
  });
}

// An earlier leader of a partition may have followed a newer state than this node's. So a leader learns who should belong to its
// group only from a state that was confirmed after it began to lead.
void ReplicaManager::confirm_leaderships(const JobStep& step) {
  if (!view_.metadata_leader()) return;
  std::vector<HeldReplicas::Leadership> led = view_.replicas.unconfirmed();
  if (led.empty()) return;
  const auto deadline = MetadataBarrier::Clock::now() + kConfirmationTimeout;
  view_.barrier.wait(deadline, 0, [this, step, led = std::move(led)](Freshness freshness) {
    if (freshness != Freshness::kFresh) return step.fail(kStateNotConfirmed);
    view_.replicas.confirm(led);
    reconcile(nullptr);
  });
}

}  // namespace stator::actors
