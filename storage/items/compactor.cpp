// The compactor's thread (compactor.h).
#include "storage/items/compactor.h"

#include <algorithm>

#include "storage/engine/internals/counting_comparator.h"
#include "storage/engine/empty_ranges.h"
#include "storage/engine/scan_waste.h"
#include "storage/files/thread_name.h"

namespace stator::storage {

namespace {

using Progress = RangeRewrite::Progress;

constexpr uint64_t kLeftBytes = 1024 * 1024;             // less than that stays where it is
constexpr uint64_t kLoggedBytesKept = 16 * 1024 * 1024;  // of write-ahead logs, which may hold the rows of a dropped space
constexpr uint64_t kLiveBytesPerGarbageByte = 4;
// A rewrite also copies the tables at the edges of each space, and the upper levels. Those are larger in a large store, so there
// the garbage must be a share of all that is stored, up to a limit.
constexpr uint64_t kSpaceGarbageBytesMin = 64 * 1024;
constexpr uint64_t kStoredBytesPerGarbageByte = 64;
constexpr uint64_t kGarbageBytesEnough = 16 * 1024 * 1024;
constexpr uint64_t kSettledGrowthDivisor = 32;  // deletions have settled if a tick adds less than this part of the garbage
constexpr double kSpreadWriteRateMax = 16e6;    // bytes per second, with which slow flushes keep up
constexpr std::chrono::milliseconds kSnapshotPoll{10};  // most snapshots last for one page

uint64_t bytes_logged_by(const StripedEngine& engine) {
  uint64_t bytes = 0;
  for (size_t i = 0; i < engine.stripes(); ++i) bytes += engine.stripe(i).env().counters().log_bytes;
  return bytes;
}

void listen_to_scans(const StripedEngine& engine, const std::function<void()>& listener) {
  for (size_t i = 0; i < engine.stripes(); ++i) engine.scan_waste(i).set_listener(listener);
}

// Whether the rows from `key` on have several old versions each. An iterator compares each of those with an equal key.
bool has_old_versions(const Engine& stripe, const std::string& key) {
  constexpr uint64_t kSampleRows = 64;
  constexpr uint64_t kVersionsPerRow = 2;
  const auto rows = stripe.iterate(nullptr, false);
  rows->Seek(key);
  const uint64_t before = comparisons_of_this_thread().equal;
  for (uint64_t i = 0; i < kSampleRows && rows->Valid(); ++i) rows->Next();
  return comparisons_of_this_thread().equal - before >= kSampleRows * kVersionsPerRow;
}

void repeat_rewrites_for_scans(const StripedEngine& engine) {
  for (size_t i = 0; i < engine.stripes(); ++i)
    engine.scan_waste(i).repeat_if([&](const ScanWaste::Keys& keys) { return has_old_versions(engine.stripe(i), keys.first); });
}

// Begins after the bare prefix, which a table's index may use as the key of the previous space's last block.
RangeRewrite::Range keys_of_spaces(SpaceId first, SpaceId end) { return {space_prefix(first) + '\0', space_prefix(end)}; }

std::string_view wait_cause_of(const std::optional<RangeRewrite>& rewrite) {
  if (!rewrite) return {};
  return rewrite->lacks_room() ? os::kWaitsForRoom : rewrite->awaited_snapshot();
}

}  // namespace

Compactor::Compactor(ItemStore& items, CompactorLimits limits)
    : items_(items), limits_(limits), thread_([this] {
        name_this_thread("compactor");
        listen_to_scans(items_.engine(), [this] {
          std::lock_guard lock(mutex_);
          scans_ask_ = true;
          changed_.notify_all();
        });
        run();
        listen_to_scans(items_.engine(), nullptr);
      }) {}

Compactor::~Compactor() { stop(); }

void Compactor::wake() {
  std::lock_guard lock(mutex_);
  woken_ = true;
  changed_.notify_all();
}

void Compactor::stop() {
  {
    std::lock_guard lock(mutex_);
    stopping_ = true;
  }
  changed_.notify_all();
  if (thread_.joinable()) thread_.join();
}

void Compactor::run() {
  std::unique_lock lock(mutex_);
  while (!stopping_) {
    const bool woken = !dropped_rewrite_ && std::exchange(woken_, false);
    scans_ask_ = false;
    lock.unlock();
    if (woken) plan_dropped();
    if (const auto now = Clock::now(); now >= ticked_at_ + limits_.tick) tick(now);
    const bool scans_go_on = step_for_scans();
    const bool goes_on = step_dropped() || step_garbage() || scans_go_on;
    dropped_wait_.set("freeing the space of deleted tables and replicas",
                      plan_awaits_room_ ? os::kWaitsForRoom : wait_cause_of(dropped_rewrite_));
    garbage_wait_.set("freeing the space of deleted items", wait_cause_of(garbage_rewrite_));
    lock.lock();
    const auto wanted = [this] { return stopping_ || scans_ask_ || (woken_ && !dropped_rewrite_); };
    if (!goes_on) changed_.wait_until(lock, std::min(ticked_at_ + limits_.tick, next_step_at_), wanted);
  }
}

void Compactor::tick(Clock::time_point now) {
  const uint64_t logged = bytes_logged_by(items_.engine());
  const std::chrono::duration<double> elapsed = now - std::exchange(ticked_at_, now);
  const double bytes_per_second = static_cast<double>(logged - std::exchange(logged_at_tick_, logged)) / elapsed.count();
  busy_ = bytes_per_second > static_cast<double>(limits_.busy_bytes_per_second);
  // However slowly a job writes, its rows reach the tables in bursts.
  if (limits_.budget != nullptr && limits_.budget->limits(os::BackgroundClass::kJob) && bytes_per_second < kSpreadWriteRateMax)
    items_.engine().spread_table_writes_until(now + 2 * limits_.tick);
  if (items_.engine().failure()) return;
  if (plan_awaits_room_ || items_.has_dropped_rows()) wake();  // the applier does that only once it has deleted them all
  items_.drop_items_of_deleted_tables();
  if (!garbage_rewrite_) plan_garbage(now);
  if (!busy_) repeat_rewrites_for_scans(items_.engine());
}

void Compactor::plan_dropped() {
  StripedEngine& engine = items_.engine();
  plan_awaits_room_ = false;
  auto empty = items_.empty_spaces();
  if (empty == planned_empty_) return;
  // A space may have been in the memory tables alone, and then only the logs show its size.
  if (const uint64_t logged = bytes_logged_by(engine); logged - logged_at_flush_ >= kLoggedBytesKept) {
    plan_awaits_room_ = engine.spare_bytes([](size_t) { return UINT64_MAX; }) == 0;  // for the memory tables alone
    if (plan_awaits_room_) return;
    if (engine.flush_in_turn({0, engine.stripes() - 1}).ok()) logged_at_flush_ = logged;
  }
  const auto known = std::exchange(planned_empty_, std::move(empty));
  std::vector<RangeRewrite::Range> ranges;
  for (const auto& spaces : planned_empty_) {
    if (std::ranges::binary_search(known, spaces)) continue;
    RangeRewrite::Range keys = keys_of_spaces(spaces.first, spaces.second);
    if (engine.approximate_bytes(keys.from, keys.to) >= kLeftBytes) ranges.push_back(std::move(keys));
  }
  if (!ranges.empty()) dropped_bytes_ = dropped_rewrite_.emplace(engine, std::move(ranges), RangeRewrite::Deleted::kAll).bytes();
}

bool Compactor::step_dropped() {
  if (!dropped_rewrite_) return false;
  const Progress progress = dropped_rewrite_->step();
  // It is planned again at the next tick, because spaces that are dropped until then lower the room that it needs.
  if (dropped_rewrite_->lacks_room()) {
    dropped_rewrite_.reset();
    planned_empty_.clear();
    plan_awaits_room_ = true;
    return false;
  }
  if (progress == Progress::kMore || progress == Progress::kWaiting) return progress == Progress::kMore;
  // Other compactions may have taken the turns of some probes. It is repeated only as long as that frees something.
  const uint64_t left = dropped_rewrite_->bytes();
  if (progress == Progress::kDone && left >= kLeftBytes && left + kLeftBytes <= dropped_bytes_) {
    planned_empty_.clear();
    wake();
  }
  dropped_rewrite_.reset();
  return true;
}

void Compactor::plan_garbage(Clock::time_point now) {
  garbage_ = items_.garbage(kSpaceGarbageBytesMin);
  const bool urgent = short_of_space_;
  if (!urgent) std::erase_if(garbage_, [](const auto& space) { return space.bytes * kLiveBytesPerGarbageByte < space.live_bytes; });
  uint64_t bytes = 0;
  for (const ItemStore::Garbage& space : garbage_) bytes += space.bytes;
  // While deletions go on, a rewrite would copy rows that are about to be deleted.
  const bool settled = bytes <= std::exchange(garbage_at_tick_, bytes) + bytes / kSettledGrowthDivisor;
  const bool rested = now >= rewritten_at_ + (busy_ ? limits_.busy_rest : limits_.rest);
  if (bytes < kLeftBytes || !settled || !(rested || urgent)) return;
  StripedEngine& engine = items_.engine();
  if (bytes < kGarbageBytesEnough && bytes * kStoredBytesPerGarbageByte < engine.approximate_bytes("", "\xff")) return;
  if (!items_.write_back()) return;
  std::vector<RangeRewrite::Range> ranges;
  ranges.reserve(garbage_.size());
  for (const ItemStore::Garbage& space : garbage_) ranges.push_back(keys_of_spaces(space.space, SpaceId(space.space.value + 1)));
  garbage_rewrite_.emplace(engine, std::move(ranges));
}

bool Compactor::step_garbage() {
  const auto begin = Clock::now();
  if (!garbage_rewrite_) return false;
  if (const auto pause = pacer_.pause(); pause.count() != 0 && !short_of_space_) {
    next_step_at_ = std::min(next_step_at_, begin + pause);
    return false;
  }
  const Progress progress = garbage_rewrite_->step();
  const auto end = Clock::now();
  if (!short_of_space_) pacer_.spend(os::units_of_time(end - begin));
  if (progress == Progress::kMore || progress == Progress::kWaiting) return progress == Progress::kMore;
  // Also after a failure, so that a damaged table is not read again and again.
  for (const ItemStore::Garbage& space : garbage_) items_.forget_garbage(space);
  garbage_rewrite_.reset();
  garbage_at_tick_ = 0;
  rewritten_at_ = end;
  return false;
}

// The stripes take turns.
void Compactor::plan_for_scans(Clock::time_point now) {
  StripedEngine& engine = items_.engine();
  for (size_t i = 1; i <= engine.stripes(); ++i) {
    const size_t stripe = (scan_stripe_ + i) % engine.stripes();
    auto keys = engine.scan_waste(stripe).due();
    if (!keys) continue;
    if (now < scan_rest_until_[stripe]) {
      next_step_at_ = std::min(next_step_at_, scan_rest_until_[stripe]);
      continue;
    }
    scan_stripe_ = stripe;
    scan_table_bytes_ = engine.stripe(stripe).env().counters().table_bytes;
    scan_rewrite_.emplace(engine, stripe, std::move(keys->first), std::move(keys->last));
    return;
  }
}

bool Compactor::step_for_scans() {
  next_step_at_ = Clock::time_point::max();
  if (!scan_rewrite_) plan_for_scans(Clock::now());
  if (!scan_rewrite_) return false;
  const Progress progress = scan_rewrite_->step();
  if (progress == Progress::kWaiting && !scan_rewrite_->lacks_room()) next_step_at_ = Clock::now() + kSnapshotPoll;
  if (progress == Progress::kMore || progress == Progress::kWaiting) return progress == Progress::kMore;
  StripedEngine& engine = items_.engine();
  // Most of them have no dead entries now, and a seek past one would cost more than a step.
  engine.empty_ranges(scan_stripe_).clear();
  engine.scan_waste(scan_stripe_).rewritten(engine.stripe(scan_stripe_).env().counters().table_bytes - scan_table_bytes_);
  scan_rest_until_[scan_stripe_] = Clock::now() + limits_.scan_rest;
  scan_rewrite_.reset();
  return true;
}

}  // namespace stator::storage
