// The budget of second attempts, and the time for which a slow node is avoided.
#include "actors/router/read_hedges.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <utility>

#include "model/backoff.h"

namespace stator::actors {
namespace {

// When all replicas are slow, hedges only add load: at most one for this many reads, and one a second.
constexpr uint64_t kReadsForOneHedge = 20;
constexpr std::chrono::seconds kHedgeRefillInterval{1};
constexpr model::Backoff<> kSlowNodeBackoff(std::chrono::seconds(1), std::chrono::seconds(8));
// A node that stays fast for this long starts with the shortest pause again.
constexpr std::chrono::seconds kSlowNodeProbation{5};

}  // namespace

ReadHedges::Ticket ReadHedges::watch(Size size, Time now, Hedge hedge) {
  const os::MutexLock lock(mutex_);
  Lane& lane = lanes_[static_cast<size_t>(size)];
  if (lane.debt != 0) --lane.debt;
  lane.reads.emplace_hint(lane.reads.end(), ++last_number_, Read{now + lane.wait, std::move(hedge)});
  return {size, last_number_};
}

void ReadHedges::forget(Ticket ticket) {
  const os::MutexLock lock(mutex_);
  lanes_[static_cast<size_t>(ticket.size)].reads.erase(ticket.number);
}

std::vector<ReadHedges::Hedge> ReadHedges::take_due(Time now) {
  const os::MutexLock lock(mutex_);
  const bool refills = now >= next_refill_;
  if (refills) next_refill_ = now + kHedgeRefillInterval;
  std::vector<Hedge> due;
  for (Lane& lane : lanes_) {
    if (refills) lane.debt -= std::min(lane.debt, kReadsForOneHedge);
    while (!lane.reads.empty() && lane.reads.begin()->second.due <= now && lane.debt <= (lane.burst - 1) * kReadsForOneHedge) {
      lane.debt += kReadsForOneHedge;
      due.push_back(std::move(lane.reads.begin()->second.hedge));
      lane.reads.erase(lane.reads.begin());
    }
  }
  return due;
}

void ReadHedges::mark_slow(model::NodeId node, Time now) {
  const os::MutexLock lock(mutex_);
  const auto [found, is_new] = slow_.try_emplace(node);
  SlowNode& slow = found->second;
  if (now < slow.until) return;  // one stall holds up many reads
  slow.relapses = !is_new && now < slow.until + kSlowNodeProbation ? slow.relapses + 1 : 0;
  if (slow.relapses == 0) spdlog::info("node {} was late with a read, so other replicas are preferred for a while", node.value);
  slow.until = now + kSlowNodeBackoff.after(slow.relapses);
  any_slow_until_ = std::max(any_slow_until_.load(), slow.until);
}

bool ReadHedges::is_slow(model::NodeId node, Time now) const {
  if (now >= any_slow_until_.load(std::memory_order_relaxed)) return false;
  const os::MutexLock lock(mutex_);
  const auto found = slow_.find(node);
  return found != slow_.end() && now < found->second.until;
}

}  // namespace stator::actors
