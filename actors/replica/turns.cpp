// Who runs a turn, and what a thread with time does after it.
#include "actors/replica/turns.h"

#include <optional>
#include <utility>

#include "actors/runtime/clock.h"
#include "actors/runtime/scheduler.h"
#include "model/assert.h"

namespace stator::actors {
namespace {

constexpr size_t kDueMax = 16;  // replicas at a time: others have actors
constexpr int kRoundsMax = 8;   // then actors go on: this thread has other work
constexpr int kTurnsMax = 8;    // of one replica in a round
// After a long turn, the next ones are expected to be long too: large items stay in the overlay, and clients repeat themselves.
constexpr int64_t kLongTurnMillis = 4;
constexpr int64_t kStaysLongMillis = 2'000;
constexpr int64_t kMeasuredMillis = 200;

thread_local TurnsHere* t_here = nullptr;

}  // namespace

void Turns::wake() {
  uint32_t asked = asked_.load(std::memory_order_relaxed);
  while (asked != 0) {
    if (asked_.compare_exchange_weak(asked, asked + 1, std::memory_order_acq_rel)) return;
  }
  TurnsHere* here = TurnsHere::current();
  if (here && here->add(shared_from_this())) return;
  if (home_ && home_->run(shared_from_this())) return;
  wake_actor();
}

bool Turns::take_turn() {
  const os::MutexLock lock(mutex_);
  if (!driver_) return true;
  const bool on_actor = TurnsHere::current() == nullptr;
  const int64_t begin = steady_millis();
  if (!on_actor && begin < long_until_ms_) return false;
  // A turn also seems long when its thread was preempted. The processor time tells them apart, but costs a system call.
  const bool measures = begin < measured_until_ms_;
  const JobDuration used_before = measures ? thread_cpu_time() : JobDuration{};
  const bool taken = driver_->drain(on_actor);
  const int64_t end = steady_millis();
  const bool seems_long = end - begin >= kLongTurnMillis;
  if (seems_long) measured_until_ms_ = end + kMeasuredMillis;
  if (!taken || (seems_long && measures && thread_cpu_time() - used_before >= std::chrono::milliseconds(kLongTurnMillis)))
    long_until_ms_ = end + kStaysLongMillis;
  const bool leads = driver_->replica().leads();
  if (std::exchange(leads_, leads) != leads) actor_->role_changed(leads);
  return taken;
}

bool Turns::run(int most) {
  if (asked_.fetch_add(1, std::memory_order_acq_rel) != 0) return true;
  for (int turn = 1;; ++turn) {
    uint32_t seen = asked_.load(std::memory_order_acquire);
    const bool taken = take_turn();
    if (taken && asked_.compare_exchange_strong(seen, 0, std::memory_order_acq_rel)) return true;
    if (taken && turn < most) continue;
    asked_.store(0, std::memory_order_release);
    return false;
  }
}

void Turns::end() {
  std::unique_ptr<ReplicaDriver> driver;
  {
    const os::MutexLock lock(mutex_);
    driver = std::move(driver_);
  }
}

TurnsHere::TurnsHere() {
  STATOR_ASSERT(t_here == nullptr, "a thread runs turns once at a time");
  t_here = this;
}

TurnsHere::~TurnsHere() {
  t_here = nullptr;
  for (const auto& turns : due_) turns->wake_actor();
}

TurnsHere* TurnsHere::current() { return t_here; }

bool TurnsHere::add(std::shared_ptr<Turns> turns) {
  if (due_.size() >= kDueMax) return false;
  due_.push_back(std::move(turns));
  return true;
}

void TurnsHere::run() {
  for (int round = 0; round < kRoundsMax && !due_.empty(); ++round) {
    for (const auto& turns : std::exchange(due_, {})) {
      if (!turns->run(kTurnsMax)) turns->wake_actor();
    }
  }
}

void wake_all(const std::vector<std::shared_ptr<ReplicaMailbox>>& mailboxes, bool in_place) {
  std::optional<TurnsHere> here;
  if (in_place && !TurnsHere::current()) here.emplace();
  for (const auto& mailbox : mailboxes) mailbox->wake();
  if (here) here->run();
}

void HomeThread::set(Post post) {
  const os::MutexLock lock(mutex_);
  post_ = std::move(post);
}

bool HomeThread::run(std::shared_ptr<Turns> turns) {
  const os::MutexLock lock(mutex_);
  if (!post_ || due_count_ >= kDueMax) return false;
  ++due_count_;
  if (due_.push(turns) == decltype(due_)::Push::kWake) post_([this] { run_due(); });
  return true;
}

void HomeThread::run_due() {
  std::vector<std::shared_ptr<Turns>> due;
  due_.take(due);
  due_count_ -= due.size();
  TurnsHere here;
  for (const auto& turns : due) turns->wake();
  here.run();
}

}  // namespace stator::actors
