// The order in which a pass runs turns and hands over their work.
#include "actors/replica/turn_pass.h"

#include <algorithm>
#include <caf/all.hpp>
#include <span>

#include "actors/replica/turn_queue.h"
#include "actors/runtime/clock.h"
#include "model/assert.h"
#include "net/link/link_burst.h"

namespace stator::actors {
namespace {

constexpr int kTurnsInARowMax = 4;  // of one actor; then others get the thread

thread_local TurnPass* t_pass = nullptr;

template <class Part>
void remember_part(Part*& remembered, Part* part) {
  STATOR_ASSERT(remembered == nullptr || remembered == part, "a pass runs the replicas of one node");
  remembered = part;
}

}  // namespace

TurnPass::TurnPass(std::shared_ptr<TurnQueue> home) : home_(std::move(home)) {
  if (t_pass == nullptr) t_pass = this;
}

TurnPass::~TurnPass() {
  if (t_pass != this) return;
  for (const auto& [queue, actors] : for_queues_) queue->add(actors);
  if (!due_.empty()) run_turns();
  t_pass = nullptr;
}

TurnPass* TurnPass::current() { return t_pass; }

void TurnPass::around(const std::function<void()>& callbacks) {
  TurnPass pass;
  callbacks();
}

void TurnPass::wake(MailboxBase& mailbox, const TurnPlace& place) noexcept {
  if (t_pass == nullptr) return mailbox.wake();
  t_pass->place_ = &place;
  mailbox.wake();
  t_pass->place_ = nullptr;
}

caf::execution_unit& TurnPass::unit_for(TurnQueue& workers) {
  if (t_pass != nullptr && t_pass->adopt(workers)) return *t_pass;
  return workers;
}

// The workers differ if a process holds several nodes that wake each other directly, as tests do.
bool TurnPass::adopt(TurnQueue& workers) {
  if (workers_ != nullptr) return workers_ == &workers;
  workers_ = &workers;
  system_ = &workers.system();
  return true;
}

void TurnPass::exec_later(caf::resumable* actor) {
  due_.reserve(kPassTurnsMax);
  if (running_ || (place_ != nullptr && place_->here)) return due_.push_back(actor);
  const std::shared_ptr<TurnQueue> queue = place_ != nullptr && place_->queue ? place_->queue : workers_->shared_from_this();
  auto group = std::ranges::find(for_queues_, queue, [](const auto& one) -> const auto& { return one.first; });
  if (group == for_queues_.end()) group = for_queues_.insert(group, {queue, {}});
  group->second.push_back(actor);
}

void TurnPass::add(TurnQueue& workers, std::vector<caf::resumable*> actors) {
  STATOR_ASSERT(t_pass == this && workers_ == nullptr, "a queue has a pass to itself");
  adopt(workers);
  due_ = std::move(actors);
}

void TurnPass::run_turns() {
  running_ = true;
  net::LinkBurst responses;
  const net::LinkBurst::Use use(responses);
  const uint64_t end_micros = steady_micros() + kPassMicrosMax;
  size_t taken = 0;
  for (bool over = false; !over && taken < due_.size();) {
    over = ++taken == kPassTurnsMax || (taken > 1 && steady_micros() >= end_micros);
    keep_first(over ? taken : kPassTurnsMax);
    in_last_turn_ = taken == due_.size();
    resume(due_[taken - 1]);
    if (taken == due_.size()) start_writes();  // a log in memory takes them at once, which makes more turns due
  }
  start_writes();
  if (reads_) reads_->flush();
  keep_first(taken);
}

// The workers get the others.
void TurnPass::keep_first(size_t count) {
  if (due_.size() <= count) return;
  workers_->add(std::span(due_).subspan(count));
  due_.resize(count);
}

// As in CAF's worker, the reference that came with the actor stays with it for as long as it is scheduled.
void TurnPass::resume(caf::resumable* actor) {
  for (int turn = 0; turn < kTurnsInARowMax; ++turn) {
    if (actor->resume(this, 1) != caf::resumable::resume_later) {
      leaves_to_worker_ = false;
      return intrusive_ptr_release(actor);
    }
    if (std::exchange(leaves_to_worker_, false)) return system().scheduler().enqueue(actor);
  }
  due_.push_back(actor);
}

void TurnPass::start_soon(MessageSender* sender, storage::Committer* committer) {
  if (t_pass == nullptr) {
    if (sender != nullptr) sender->flush();
    if (committer != nullptr) committer->start();
    return;
  }
  if (sender != nullptr) remember_part(t_pass->sender_, sender);
  if (committer != nullptr) remember_part(t_pass->committer_, committer);
  if (t_pass->in_last_turn_) t_pass->start_writes();
}

// Messages go first, so that the peers work while this node syncs.
void TurnPass::start_writes() {
  if (sender_ != nullptr) std::exchange(sender_, nullptr)->flush();
  if (committer_ != nullptr) std::exchange(committer_, nullptr)->start();
}

void TurnPass::read(storage::ReaderPool& readers, ReadCall call) {
  if (!reads_) reads_.emplace(readers, kPassTurnsMax, /*in_place=*/false);  // this may be the link's thread
  reads_->add(std::move(call));
}

}  // namespace stator::actors
