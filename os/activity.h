// Activity: one sample of what the executors and threads of a process are doing. os/executor.h records it, and os/stall_judge.h
// judges it. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "model/stage.h"

namespace stator::os {

enum class DiskUse : uint8_t {
  kNone,
  kRead,
  kWrite,  // also syncs and changes to folders
  kRoom,   // a write that waits for free space
};

enum class ThreadState : uint8_t {
  kUnknown,
  kAsleep,
  kRunnable,         // it has a CPU, or waits for one
  kUninterruptible,  // the kernel waits for a device
};

struct ExecutorActivity {
  std::string name = {};
  bool waiting = false;                                          // work waits for one of its threads
  uint64_t finished = 0;                                         // changes when a job ends
  std::optional<model::Stage> stage = model::Stage::kExecutors;  // empty if no client waits for its work
};

struct ThreadActivity {
  bool runs_jobs = false;  // it belongs to an executor
  uint64_t executor = 0;   // of its current job; 0 between jobs
  uint64_t job = 0;        // changes with each job
  DiskUse disk = DiskUse::kNone;
  uint64_t disk_call = 0;  // changes with each call

  // From the kernel.
  ThreadState state = ThreadState::kUnknown;
  uint64_t cpu_ms = 0;
  bool is_bystander = false;  // it may work for hours, but no job waits for its results
};

struct Activity {
  std::map<uint64_t, ExecutorActivity> executors = {};
  std::map<int, ThreadActivity> threads = {};  // by the kernel's id
};

}  // namespace stator::os
