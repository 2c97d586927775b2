// When caches begin, get their steps, and end.
#include "storage/vectors/vector_caches.h"

#include <algorithm>

#include "storage/files/thread_name.h"
#include "storage/vectors/vector_cache.h"

namespace stator::storage {
namespace {

constexpr std::chrono::seconds kUnusedCacheTimeout{30};

}  // namespace

VectorCaches::VectorCaches(VectorServices services) : services_(std::move(services)) {
  services_.items.watch([this](const ApplyBatch& batch) { rows_applied(batch); });
}

VectorCaches::~VectorCaches() {
  stop();
  services_.items.watch(nullptr);
}

void VectorCaches::start() {
  if (services_.files.partitions().empty()) return;
  const os::MutexLock lock(mutex_);
  if (threads_.empty() && !stopping_) add_thread();
}

void VectorCaches::stop() {
  os::MutexLock lock(mutex_);
  stopping_ = true;
  changed_.notify_all();
  std::vector<std::thread> threads = std::exchange(threads_, {});
  lock.unlock();
  for (std::thread& thread : threads) thread.join();
  lock.lock();
  const std::map<Id, Slot> slots = std::exchange(slots_, {});
  lock.unlock();
  for (const auto& [id, slot] : slots) slot.cache->unload();
}

std::shared_ptr<void> VectorCaches::keep(const model::Table& table, PartitionId partition, SpaceId space) {
  std::shared_ptr<void> keeper = std::make_shared<char>();
  const os::MutexLock lock(mutex_);
  if (stopping_) return keeper;
  in_use_ = true;
  Slot& slot = slots_[{partition, space}];
  if (!slot.cache) slot.cache = std::make_shared<VectorCache>(services_, totals_, table, partition, space);
  if (auto shared = slot.keeper.lock()) keeper = std::move(shared);
  slot.keeper = keeper;
  slot.kept_at = Clock::now();
  wake({partition, space}, slot);
  if (threads_.size() < std::min(services_.options.threads, slots_.size())) add_thread();
  return keeper;
}

VectorCandidates VectorCaches::search(PartitionId partition, SpaceId space, const VectorSearch& search) {
  const auto cache = find({partition, space});
  VectorCandidates candidates = cache ? cache->search(search) : VectorCandidates();
  ++totals_.searches[static_cast<size_t>(candidates.method)];
  return candidates;
}

std::optional<VectorCacheStatus> VectorCaches::status(PartitionId partition, SpaceId space) {
  const auto cache = find({partition, space});
  return cache ? std::optional(cache->status()) : std::nullopt;
}

std::vector<VectorCacheStatus> VectorCaches::statuses() {
  const os::MutexLock lock(mutex_);
  std::vector<VectorCacheStatus> kept;
  for (const auto& [id, slot] : slots_) {
    if (!slot.keeper.expired()) kept.push_back(slot.cache->status());
  }
  return kept;
}

std::string VectorCaches::export_graphs(PartitionId partition, SpaceId space) {
  const auto cache = find({partition, space});
  return cache ? cache->export_graphs() : std::string();
}

void VectorCaches::import_graphs(PartitionId partition, SpaceId space, std::string encoded) {
  const os::MutexLock lock(mutex_);
  const auto slot = slots_.find({partition, space});
  if (slot == slots_.end()) return;
  slot->second.cache->import_graphs(std::move(encoded));
  wake(slot->first, slot->second);
}

std::shared_ptr<VectorCache> VectorCaches::find(const Id& id) {
  const os::MutexLock lock(mutex_);
  const auto slot = slots_.find(id);
  return slot != slots_.end() ? slot->second.cache : nullptr;
}

void VectorCaches::rows_applied(const ApplyBatch& batch) {
  if (!in_use_) return;
  const os::MutexLock lock(mutex_);
  const auto slot = slots_.find({batch.state.partition, batch.state.space});
  if (slot == slots_.end()) return;
  slot->second.cache->rows_applied(batch);
  wake(slot->first, slot->second);
}

void VectorCaches::wake(const Id& id, Slot& slot) {
  slot.woken = true;
  if (std::exchange(slot.scheduled, true)) return;
  ready_.push_back(id);
  changed_.notify_one();
}

void VectorCaches::add_thread() {
  threads_.emplace_back([this] {
    name_this_thread("vectors");
    run();
  });
}

void VectorCaches::run() {
  os::MutexLock lock(mutex_);
  while (!stopping_) {
    if (Clock::now() >= next_check_) {
      check_all();
    } else if (ready_.empty()) {
      changed_.wait_until(lock, Clock::time_point(next_check_));
    } else if (const auto pause = services_.build_threads->pause(); pause.count() != 0) {
      changed_.wait_for(lock, pause);
    } else {
      step_next();
    }
  }
}

void VectorCaches::check_all() {
  next_check_ = Clock::now() + kVectorCheckInterval;
  memory_is_short_ = std::ranges::any_of(slots_, [](const auto& slot) { return slot.second.cache->status().lacks_memory; });
  for (auto& [id, slot] : slots_) wake(id, slot);
  const os::MutexUnlock unlocked(mutex_);
  for (const PartitionId partition : services_.files.partitions()) {
    if (!services_.items.holds(partition)) services_.files.remove(partition);
  }
}

// Only the thread that has a slot erases it, so the reference outlasts the unlocked part.
void VectorCaches::step_next() {
  const Id id = ready_.front();
  ready_.pop_front();
  Slot& slot = slots_.at(id);
  slot.woken = false;
  if (!slot.keeper.expired()) slot.kept_at = Clock::now();
  bool ends = Clock::now() - slot.kept_at > (memory_is_short_ ? kVectorCheckInterval : kUnusedCacheTimeout);
  bool more = false;
  {
    const os::MutexUnlock unlocked(mutex_);
    ends = ends || !slot.cache->is_live();
    if (ends) {
      slot.cache->unload();
    } else {
      more = slot.cache->step();
    }
  }
  slot.scheduled = false;
  if (!ends && slot.cache->defers_graphs()) next_check_ = std::min(next_check_, Clock::now() + kVectorBurstGap);
  if (ends && slot.keeper.expired()) {
    slots_.erase(id);
  } else if (more || slot.woken) {
    wake(id, slot);
  }
}

}  // namespace stator::storage
