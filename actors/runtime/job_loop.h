// The CAF side of a JobActor (job_actor.h). JobMailbox keeps CAF's unbounded mailbox bounded; JobLoop handles the three messages
// of JobProtocol (protocol.h).
#pragma once

#include <atomic>
#include <condition_variable>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "actors/runtime/job_actor.h"
#include "actors/runtime/protocol.h"
#include "actors/runtime/scheduler.h"
#include "os/executor.h"
#include "os/mutex.h"

namespace stator::actors {

// Messages other than Tick, StateChanged and StepDone that may wait for one actor (docs/internals/bounds.md).
inline constexpr size_t kActorRequestsMax = 1024;

// Any thread.
class JobMailbox {
 public:
  void attach(JobProtocol actor);
  void tick(JobTime now);
  void state_changed() { signal(change_pending_, message::StateChanged{}); }
  void step_ended() { signal(step_pending_, message::StepDone{}); }
  // Sends a message of the actor's own protocol. False if too many wait, or the actor is not running.
  template <class Protocol, class Message>
  [[nodiscard]] bool request(Message message) {
    const os::MutexLock lock(mutex_);
    if (!actor_ || requests_ >= kActorRequestsMax) return false;
    ++requests_;
    caf::anon_send(caf::actor_cast<Protocol>(actor_), std::move(message));
    return true;
  }
  void stop();

 private:
  friend class JobLoop;
  template <class Message>
  void signal(std::atomic<bool>& pending, Message message) {
    const os::MutexLock lock(mutex_);
    if (!actor_ || pending.exchange(true)) return;
    if (executor_ != nullptr) executor_->set_waiting(true);
    caf::anon_send(actor_, message);
  }

  std::atomic<bool> tick_pending_{false}, change_pending_{false}, step_pending_{false};
  std::atomic<size_t> requests_{0};
  std::atomic<JobTime> next_tick_{JobTime{}};
  os::Mutex mutex_;
  std::condition_variable changed_;
  JobProtocol actor_ GUARDED_BY(mutex_);                 // null before attach() and after stop()
  os::Executor* executor_ GUARDED_BY(mutex_) = nullptr;  // while the loop runs
  bool attached_ GUARDED_BY(mutex_) = false;
  bool ended_ GUARDED_BY(mutex_) = false;
};

// The actor's thread.
class JobLoop {
 public:
  JobLoop(caf::scheduled_actor& self, const JobRuntime& runtime, std::string name, std::shared_ptr<JobMailbox> mailbox,
          JobDuration resolution = {}, std::optional<model::Stage> stage = os::Executor::kBackground);
  ~JobLoop();

  Scheduler& scheduler() { return *scheduler_; }
  template <class Owner>
  Owner& own(std::unique_ptr<Owner> owner) {
    Owner& state = *owner;
    owner_ = std::move(owner);
    return state;
  }

  void handle(message::Tick tick);
  void handle(message::StateChanged);
  void handle(message::StepDone);
  // Runs the handler of a message that came through JobMailbox::request().
  void handle_request(const std::function<void()>& handler);

 private:
  void plan_next_tick();

  const std::shared_ptr<JobMailbox> mailbox_;
  const JobDuration resolution_;
  os::Executor executor_;
  JobTime ticked_{};
  std::unique_ptr<Scheduler> scheduler_;
  std::unique_ptr<JobOwner> owner_;
};

// The state that CAF keeps for such an actor.
struct JobActorState {
  static inline const char* name = "jobs";
  std::unique_ptr<JobLoop> loop;
};

}  // namespace stator::actors
