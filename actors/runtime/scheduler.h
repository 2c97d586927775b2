// Scheduler: decides when the jobs of one actor run (job.h): intervals, backoff, scopes, timeouts and cancellation. A job has one
// step at a time. Time is an input, so tests need no clock. Not thread-safe: it belongs to its actor. Steps that run on the
// actor's thread may call it.
//
//   waiting ──due──▶ running ──success──▶ waiting        due, but out of scope: standby
//                     ▲   └────failure──▶ retrying       due, but its pool is full: queued
//                     └───── backoff ────────┘
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "actors/runtime/continuations.h"
#include "actors/runtime/inbox.h"
#include "actors/runtime/job.h"

namespace stator::actors {

class JobBoard;
enum class JobState : uint8_t;

// Processor time that the calling thread has used.
JobDuration thread_cpu_time();

class Scheduler {
 public:
  struct Options {
    std::string actor;  // its owner's name
    std::shared_ptr<JobBoard> board;
    // Whether this node leads the partition; no partition: group 0.
    std::function<bool(model::PartitionId)> leads;
    // A step has ended outside of poll(), so collect() has work. Called on any thread, even after the scheduler is gone.
    std::function<void()> step_ended = [] {};
    std::function<JobDuration()> cpu_time = thread_cpu_time;
  };
  explicit Scheduler(Options options);
  ~Scheduler();

  // Adds a job, which is due after its delay. If one has that name, it gets the new description and keeps its timing and its
  // failures.
  void set(Job job);
  // The job starts no further step, and goes when the current one has ended. A set() before that keeps it.
  void remove(const std::string& name);
  // Asks the current step, if any, to end. Its failure is not recorded.
  void cancel_step(const std::string& name);
  void cancel_all_steps();
  // The next step starts at `time` or earlier, unless one is running or the last one failed.
  void run_by(const std::string& name, JobTime time);
  bool contains(const std::string& name) const { return by_name_.contains(name); }
  size_t size() const { return by_name_.size(); }

  // For the Continuations of the actor's state. No more wait than the actor has calls under way.
  PostContinuation post() const;

  // Runs the continuations, and takes note of the steps that have ended.
  void collect(JobTime now);
  // Collects, then starts the steps that are due, in the order in which their jobs were added. Steps for pools come last, in
  // the order in which they fell due.
  void poll(JobTime now);
  // The earliest time at which poll() has something to do.
  JobTime next_due() const;

 private:
  struct Entry;
  Entry* find(const std::string& name) const;
  bool in_scope(const Job& job) const;
  void start_step(Entry& entry, JobTime now);
  void watch_step(Entry& entry, JobTime now);
  void end_step(Entry& entry, JobTime now);
  void show(Entry& entry, JobState state);
  void erase_removed();

  const Options options_;
  const std::shared_ptr<Inbox<Continuation>> continuations_ = std::make_shared<Inbox<Continuation>>();
  std::vector<std::unique_ptr<Entry>> entries_;
  std::map<std::string, Entry*> by_name_;
  bool polling_ = false;
};

}  // namespace stator::actors
