// Executor: lets the watchdog (server/serve/watchdog.h) see whether the threads behind a queue finish their jobs, and which
// threads are in a call to the disk. Marking a job or a call takes a few relaxed stores: no lock, no clock and no system call.
#pragma once

#include <atomic>
#include <cstdint>
#include <optional>
#include <string>

#include "os/activity.h"

namespace stator::os {

struct ThreadMarks;

// Jobs and disk calls are recorded only after this call, so a process without a watchdog pays nothing.
void start_recording_activity();
// All executors, and the threads that have marked anything. The fields that come from the kernel are not set.
Activity recorded_activity();

// Thread-safe. It outlives its jobs.
class Executor {
 public:
  enum class Backlog : uint8_t {
    kReported,   // by set_waiting()
    kWhileBusy,  // timers or messages also wait behind each job, and the start of a job clears set_waiting()
  };

  static constexpr std::optional<model::Stage> kBackground = std::nullopt;

  // `stage` is kBackground if no client waits for the executor's work. A stall of such work sends no client away.
  Executor(std::string name, Backlog backlog, std::optional<model::Stage> stage = model::Stage::kExecutors);
  ~Executor();
  Executor(const Executor&) = delete;
  Executor& operator=(const Executor&) = delete;

  // Whether the queue has work that no thread has taken yet.
  void set_waiting(bool waiting) { waiting_.store(waiting, std::memory_order_relaxed); }

 private:
  friend class RunningJob;
  friend Activity recorded_activity();

  const std::string name_;
  const Backlog backlog_;
  const std::optional<model::Stage> stage_;
  uint64_t id_ = 0;  // 0 if it is not recorded
  std::atomic<bool> waiting_{false};
  std::atomic<uint64_t> finished_{0};
};

// The calling thread runs a job of the executor until the end of the scope. If scopes are nested, the outermost counts. A job
// must not wait for anything outside the process except the disk, because it would count as stuck.
class RunningJob {
 public:
  explicit RunningJob(Executor& executor);
  ~RunningJob();
  RunningJob(const RunningJob&) = delete;
  RunningJob& operator=(const RunningJob&) = delete;

  // Ends the calling thread's job, if it has one, and begins the next. An event loop stays in one scope, and calls this at least
  // once a second.
  static void next();

 private:
  ThreadMarks* marks_ = nullptr;  // null in an inner scope
};

// The calling thread waits for the disk until the end of the scope. If scopes are nested, the outermost counts, unless an inner
// one waits for room. It leaves errno alone.
class DiskCall {
 public:
  explicit DiskCall(DiskUse use);
  ~DiskCall();
  DiskCall(const DiskCall&) = delete;
  DiskCall& operator=(const DiskCall&) = delete;

 private:
  ThreadMarks* marks_ = nullptr;  // null if the scope does not count
  DiskUse outer_ = DiskUse::kNone;
};

}  // namespace stator::os
