// Walks over the partitions of deleted tables.
#include "actors/router/table_drain.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <utility>

#include "cluster/transactions/transaction_rows.h"
#include "model/key.h"

namespace stator::actors {
namespace {

// For each poll. Partitions on this node answer within the call, so this bounds the stack.
constexpr size_t kDrainPartitionsAtOnce = 64;
// A walk that nobody polls for this long is removed: its table is gone, or another node leads group 0.
constexpr std::chrono::minutes kDrainWalkIdleMax{1};

// The first key at or after the bound of a range that is long enough to pass for an item's.
std::string first_item_key(std::string bound) {
  bound.resize(std::max(bound.size(), model::kHashSize + 1));
  return bound;
}

}  // namespace

bool TableDrain::poll(const model::Table& table, Clock::time_point now) {
  std::shared_ptr<Walk> walk;
  {
    const os::MutexLock lock(mutex_);
    if (now >= next_cleanup_) {
      std::erase_if(walks_, [&](const auto& one) { return now - one.second->polled > kDrainWalkIdleMax; });
      next_cleanup_ = now + kDrainWalkIdleMax;
    }
    std::shared_ptr<Walk>& known = walks_[table.id];
    if (!known) known = std::make_shared<Walk>(Walk{{table.name, first_item_key({}), {}, table.id}, false, false, now, now});
    walk = known;
    walk->polled = now;
    if (!walk->drained && now - walk->answered > kDrainSilenceMax) {
      spdlog::error(
          "a partition of the deleted table {} has not answered for {} hours; transactions that it decided are cancelled",
          model::client_name(table), kDrainSilenceMax.count());
      walk->drained = true;
    }
    if (walk->drained || std::exchange(walk->asking, true)) return walk->drained;
  }
  ask_next(walk, kDrainPartitionsAtOnce);
  const os::MutexLock lock(mutex_);
  return walk->drained;
}

// Requires that the caller set walk->asking, so that nobody else changes walk->next.
void TableDrain::ask_next(const std::shared_ptr<Walk>& walk, size_t partitions_left) {
  ask_(walk->next, [self = shared_from_this(), walk, partitions_left](const api::Result<api::Answer>& result) {
    const auto note = cluster::step_note_of(result);
    {
      const os::MutexLock lock(self->mutex_);
      if (note) walk->answered = walk->polled;
      const bool advanced = note && note->state == cluster::StepState::kDone && note->locks.size() == 1;
      if (advanced) {
        walk->drained |= note->locks.front().key.empty();
        walk->next.key = first_item_key(note->locks.front().key);
      }
      walk->asking = advanced && !walk->drained && partitions_left > 1;
      if (!walk->asking) return;
    }
    self->ask_next(walk, partitions_left - 1);
  });
}

}  // namespace stator::actors
