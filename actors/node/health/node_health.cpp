// What it takes for a node, and for a table, to serve.
#include "actors/node/health/node_health.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <vector>

#include "actors/node/health/replica_progress.h"

namespace stator::actors {
namespace {

constexpr auto kReplayTimeout = std::chrono::seconds(120);  // for a long log, after a crash

}  // namespace

bool NodeHealth::is_serving_member() const {
  if (failed_ || !view_.metadata.started) return false;
  const ClusterView::StatePtr state = view_.state();
  if (!state || view_.is_stopping() || is_former_member(state.get(), view_.self())) return false;
  return view_.alone() ? view_.metadata.is_serving() : state->bootstrapped() && view_.metadata.confirmed;
}

bool NodeHealth::ready() const {
  if (!is_serving_member() || (!view_.alone() && !view_.metadata_leader())) return false;
  if (view_.verdict().has_any({cluster::Impairment::kNodeHung, cluster::Impairment::kMetadataStale})) return false;
  return std::ranges::all_of(view_.replicas.all(), [this](const HeldReplicas::Held& held) {
    return held.damaged() || view_.has_leader(held.partition);
  });
}

bool NodeHealth::routable() const { return !sheds_clients_ && reaches_leaders(); }

// With a majority, requests wait for the elections. Without one, partitions whose own replicas are reachable still serve.
bool NodeHealth::reaches_leaders() const {
  if (!is_serving_member()) return false;
  if (view_.has_majority()) return true;
  const ClusterView::StatePtr state = view_.state();
  for (const auto& [id, partition] : state->partitions) {
    if (view_.has_leader(id)) return true;
  }
  return false;
}

// The leaders' reports cover all members of a group. So they decide only the first time: afterwards, a node that is down would
// make every other node fail.
bool NodeHealth::caught_up() const {
  const bool can_serve = reaches_leaders() && view_.verdict().without(cluster::Impairment::kDrained).takes_clients();
  // A damaged node gives up replicas or its folder as soon as all others are up.
  if (!can_serve || (!view_.alone() && storage_.observer.damage())) {
    has_caught_up_ = false;
    return false;
  }
  if (!replicas_caught_up(view_, has_caught_up_ ? LagEvidence::kOwn : LagEvidence::kLeaders)) return false;
  has_caught_up_ = true;
  return true;
}

void NodeHealth::fail(const std::string& why) {
  failed_ = true;
  storage_.give_up_if_damaged();
  if (storage_.observer.failed() && store_failed_) store_failed_();
  const os::MutexLock lock(mutex_);
  if (failure_.empty()) failure_ = why;
  changed_.notify_all();
}

void NodeHealth::end_process(const std::string& why) {
  spdlog::critical("{}", why);
  fail(why);
  if (store_failed_) store_failed_();
}

void NodeHealth::check_store() {
  if (storage_.observer.failed() && !store_failure_seen_.exchange(true)) fail(storage_.observer.failure());
}

void NodeHealth::when_serving(model::TableId table, std::function<void()> then) {
  {
    const os::MutexLock lock(mutex_);
    waiting_.emplace(table, std::move(then));
  }
  check_serving();
}

model::Result<void, std::string> NodeHealth::wait_until_serving() {
  os::MutexLock lock(mutex_);
  const bool done = changed_.wait_for(lock, kReplayTimeout, [this]() REQUIRES(mutex_) {
    if (!failure_.empty()) return true;
    const auto settled = [](const HeldReplicas::Held& held) { return held.serving() || held.damaged(); };
    return view_.metadata.is_serving() && view_.state() && std::ranges::all_of(view_.replicas.all(), settled);
  });
  if (!failure_.empty()) return model::Failure(failure_);
  if (!done) return model::Failure(std::string("the replicas of this node did not serve in time; its log says why"));
  return {};
}

bool NodeHealth::table_serves(const cluster::ClusterState& state, model::TableId id) const {
  const auto all_led = [&](model::TableId owner) {
    return std::ranges::all_of(state.partitions_of(owner),
                               [&](const auto* partition) { return view_.has_leader(partition->id); });
  };
  const model::Table* table = state.find(id);
  return all_led(id) &&
         (table == nullptr || std::ranges::all_of(table->global_indexes, [&](const auto& index) { return all_led(index.id); }));
}

void NodeHealth::check_serving() {
  std::vector<std::function<void()>> due;
  {
    const os::MutexLock lock(mutex_);
    const ClusterView::StatePtr state = waiting_.empty() ? nullptr : view_.state();
    for (auto it = waiting_.begin(); it != waiting_.end();) {
      if (state && !table_serves(*state, it->first)) {
        ++it;
        continue;
      }
      due.push_back(std::move(it->second));
      it = waiting_.erase(it);
    }
    changed_.notify_all();
  }
  for (const auto& then : due) then();
}

}  // namespace stator::actors
