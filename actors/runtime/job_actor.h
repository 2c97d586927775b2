// JobActor: the handle of an actor that runs background jobs. The actor has a thread of its own, because CAF's worker drives
// Raft, and owns a Scheduler and the state of its jobs. This header does without CAF; an actor with further messages uses
// job_loop.h.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "actors/runtime/job.h"

namespace caf {
class actor_system;
}

namespace stator::actors {

class JobBoard;
class JobMailbox;
class NodeContext;
class Scheduler;

// What every such actor is started with. All of it outlives the actor.
struct JobRuntime {
  caf::actor_system& system;
  NodeContext& context;
  std::shared_ptr<JobBoard> board;
};

// An actor's state. It is created, used and destroyed on the actor's thread, so it needs no lock. Steps are cancelled before it
// is destroyed; asynchronous ones may still end later, so their callbacks must not refer to it.
class JobOwner {
 public:
  virtual ~JobOwner() = default;
  // NodeContext::state() or leads_metadata() has changed, once or several times.
  virtual void state_changed() {}
};

// Any thread. Messages are dropped before start() and after stop().
class JobActor {
 public:
  JobActor();
  virtual ~JobActor();
  JobActor(const JobActor&) = delete;
  JobActor& operator=(const JobActor&) = delete;

  // Spawns the actor. `make` runs on its thread: it creates the state and adds the jobs. The actor gets at most one Tick in each
  // `resolution`, and steps start only on a Tick.
  using MakeOwner = std::function<std::unique_ptr<JobOwner>(Scheduler&)>;
  void spawn(const JobRuntime& runtime, std::string name, MakeOwner make, JobDuration resolution = {});
  // Sends Tick if a job is due and no Tick is pending.
  void tick(JobTime now);
  // Sends StateChanged unless one is pending.
  void state_changed();
  // Returns when the actor's state has been destroyed. Not on the actor's thread.
  virtual void stop();

 protected:
  const std::shared_ptr<JobMailbox> mailbox_;
};

}  // namespace stator::actors
