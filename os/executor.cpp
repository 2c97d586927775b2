// Each thread writes only its own marks. The registry's lock is taken when a thread or an executor begins or ends, and for a
// sample.
#include "os/executor.h"

#include <unistd.h>

#include <cerrno>
#include <map>
#include <utility>

#include "os/indirect_progress.h"
#include "os/mutex.h"

namespace stator::os {

struct ThreadMarks {
  Executor* current = nullptr;  // only for the thread itself
  std::atomic<uint64_t> executor{0};
  std::atomic<uint64_t> job{0};
  std::atomic<DiskUse> disk{DiskUse::kNone};
  std::atomic<uint64_t> disk_call{0};
};

namespace {

constexpr auto kUnordered = std::memory_order_relaxed;

struct ActivityRegistry {
  Mutex mutex;
  uint64_t last_id GUARDED_BY(mutex) = 0;
  std::map<uint64_t, const Executor*> executors GUARDED_BY(mutex);
  std::map<const Executor*, std::function<uint64_t()>> indirect_progress GUARDED_BY(mutex);
  std::map<int, const ThreadMarks*> threads GUARDED_BY(mutex);
};

// It is never destroyed, because threads may outlive main().
std::atomic<ActivityRegistry*> activity_registry{nullptr};
constinit thread_local ThreadMarks t_marks;
constinit thread_local bool t_is_registered = false;

class ThreadRegistration {
 public:
  explicit ThreadRegistration(ActivityRegistry& registry) : registry_(registry) {
    const MutexLock lock(registry_.mutex);
    registry_.threads[id_] = &t_marks;
  }
  ~ThreadRegistration() {
    const MutexLock lock(registry_.mutex);
    registry_.threads.erase(id_);
  }

 private:
  ActivityRegistry& registry_;
  const int id_ = ::gettid();
};

// Null while nothing is recorded.
ThreadMarks* own_marks() {
  if (t_is_registered) return &t_marks;
  ActivityRegistry* registry = activity_registry.load(std::memory_order_acquire);
  if (registry == nullptr) return nullptr;
  const int error = errno;
  thread_local const ThreadRegistration registration(*registry);
  errno = error;
  t_is_registered = true;
  return &t_marks;
}

// Only a change matters, so an increment that is lost to another thread's does no harm.
void advance(std::atomic<uint64_t>& counter) { counter.store(counter.load(kUnordered) + 1, kUnordered); }

}  // namespace

void start_recording_activity() {
  static auto* const registry = new ActivityRegistry;
  activity_registry = registry;
}

Activity recorded_activity() {
  Activity activity;
  ActivityRegistry* registry = activity_registry;
  if (registry == nullptr) return activity;
  const MutexLock lock(registry->mutex);
  for (const auto& [id, executor] : registry->executors) {
    activity.executors[id] = {executor->name_, executor->waiting_.load(kUnordered), executor->finished_.load(kUnordered),
                              executor->stage_};
    const auto indirect = registry->indirect_progress.find(executor);
    if (indirect != registry->indirect_progress.end()) activity.executors[id].finished += indirect->second();
  }
  for (const auto& [id, marks] : registry->threads) {
    ThreadActivity& thread = activity.threads[id];
    thread.executor = marks->executor.load(kUnordered);
    thread.job = marks->job.load(kUnordered);
    thread.runs_jobs = thread.job != 0;
    thread.disk = marks->disk.load(kUnordered);
    thread.disk_call = marks->disk_call.load(kUnordered);
    const auto executor = registry->executors.find(thread.executor);
    if (executor != registry->executors.end() && executor->second->backlog_ == Executor::Backlog::kWhileBusy)
      activity.executors[thread.executor].waiting = true;
  }
  return activity;
}

Executor::Executor(std::string name, Backlog backlog, std::optional<model::Stage> stage)
    : name_(std::move(name)), backlog_(backlog), stage_(stage) {
  ActivityRegistry* registry = activity_registry;
  if (registry == nullptr) return;
  const MutexLock lock(registry->mutex);
  id_ = ++registry->last_id;
  registry->executors[id_] = this;
}

Executor::~Executor() {
  if (id_ == 0) return;
  ActivityRegistry* registry = activity_registry;
  const MutexLock lock(registry->mutex);
  registry->executors.erase(id_);
}

IndirectProgress::IndirectProgress(const Executor& executor, std::function<uint64_t()> counter) : executor_(executor) {
  ActivityRegistry* registry = activity_registry;
  if (registry == nullptr) return;
  const MutexLock lock(registry->mutex);
  registry->indirect_progress[&executor_] = std::move(counter);
}

IndirectProgress::~IndirectProgress() {
  ActivityRegistry* registry = activity_registry;
  if (registry == nullptr) return;
  const MutexLock lock(registry->mutex);
  registry->indirect_progress.erase(&executor_);
}

RunningJob::RunningJob(Executor& executor) {
  ThreadMarks* marks = own_marks();
  if (marks == nullptr || marks->current != nullptr) return;
  marks_ = marks;
  marks->current = &executor;
  if (executor.backlog_ == Executor::Backlog::kWhileBusy) executor.set_waiting(false);
  advance(marks->job);
  marks->executor.store(executor.id_, kUnordered);
}

RunningJob::~RunningJob() {
  if (marks_ == nullptr) return;
  marks_->executor.store(0, kUnordered);
  advance(std::exchange(marks_->current, nullptr)->finished_);
}

void RunningJob::next() {
  if (t_marks.current == nullptr) return;
  advance(t_marks.job);
  advance(t_marks.current->finished_);
}

DiskCall::DiskCall(DiskUse use) {
  ThreadMarks* marks = own_marks();
  if (marks == nullptr) return;
  outer_ = marks->disk.load(kUnordered);
  if (outer_ != DiskUse::kNone && use != DiskUse::kRoom) return;
  marks_ = marks;
  advance(marks->disk_call);
  marks->disk.store(use, kUnordered);
}

DiskCall::~DiskCall() {
  if (marks_ != nullptr) marks_->disk.store(outer_, kUnordered);
}

}  // namespace stator::os
