// When steps start, and what follows from their end.
#include "actors/runtime/scheduler.h"

#include <algorithm>
#include <atomic>
#include <ctime>
#include <optional>
#include <utility>

#include "actors/runtime/blocking_pool.h"
#include "actors/runtime/job_board.h"
#include "model/assert.h"
#include "model/backoff.h"
#include "os/once_value.h"

namespace stator::actors {
namespace {

constexpr int kPacedPauseFactor = 50;
// How often the scope of a running step is checked.
constexpr std::chrono::milliseconds kScopeCheckInterval{100};

// A step that runs out of memory, or trips a library, fails alone.
void run_job_step(const Job& job, const JobStep& step) {
  try {
    job.step(step);
  } catch (const std::exception& exception) {
    step.fail(std::string("Unexpected failure: ") + exception.what());
  }
}

JobDuration backoff_after(const Job& job, uint32_t failures) {
  if (job.retry.first == JobDuration::zero()) return job.interval;
  return model::Backoff(job.retry.first, std::max(job.retry.first, job.retry.max)).after(failures - 1);
}

}  // namespace

// What a step and its scheduler tell each other. It outlives both.
struct JobStepOutcome {
  std::atomic<bool> cancelled{false};
  std::atomic<bool> ended{false};
  std::atomic<bool> finishes_job{false};
  os::OnceValue<std::string> error;
};

struct JobStep::Shared {
  ~Shared() {
    outcome->ended.store(true, std::memory_order_release);
    if (on_end) on_end();
  }
  std::shared_ptr<JobStepOutcome> outcome;
  std::shared_ptr<JobBoard> board;
  std::string name;
  JobTime started;
  uint32_t failures = 0;
  std::function<void()> on_end;
};

bool JobStep::cancelled() const { return shared_->outcome->cancelled.load(std::memory_order_relaxed); }

void JobStep::fail(std::string error) const { shared_->outcome->error.set(std::move(error)); }

void JobStep::finish_job() const { shared_->outcome->finishes_job = true; }
void JobStep::set_progress(uint64_t done, uint64_t total) const { shared_->board->set_progress(shared_->name, done, total); }
void JobStep::add_progress(uint64_t done) const { shared_->board->add_progress(shared_->name, done); }
void JobStep::set_pacing(JobPacing pacing) const { shared_->board->set_pacing(shared_->name, pacing); }
JobTime JobStep::started() const { return shared_->started; }
uint32_t JobStep::consecutive_failures() const { return shared_->failures; }

JobDuration thread_cpu_time() {
  timespec time{};
  clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time);
  return std::chrono::seconds(time.tv_sec) + std::chrono::nanoseconds(time.tv_nsec);
}

struct Scheduler::Entry {
  std::string name;
  std::shared_ptr<const Job> job;  // a running step keeps the description that it started with
  JobState state = JobState::kWaiting;
  JobTime due{};
  JobTime paced_until{};
  uint32_t failures = 0;  // consecutive
  bool polled = false;    // its delay runs from the first poll
  bool removed = false;
  std::shared_ptr<JobStepOutcome> step;  // null: none is running
  JobTime deadline{};                    // of the step
  JobTime checked{};                     // its scope
};

Scheduler::Scheduler(Options options) : options_(std::move(options)) {}

Scheduler::~Scheduler() {
  continuations_->close();
  cancel_all_steps();
  for (const auto& entry : entries_) options_.board->remove(entry->name);
}

Scheduler::Entry* Scheduler::find(const std::string& name) const {
  const auto found = by_name_.find(name);
  return found == by_name_.end() ? nullptr : found->second;
}

void Scheduler::set(Job job) {
  STATOR_ASSERT(job.step != nullptr, "a job has a step");
  const std::string name = job.name();
  Entry*& entry = by_name_[name];
  if (entry == nullptr) {
    entry = entries_.emplace_back(std::make_unique<Entry>()).get();
    entry->name = name;
  }
  options_.board->describe(name, job, options_.actor);
  entry->job = std::make_shared<const Job>(std::move(job));
  entry->removed = false;
}

void Scheduler::remove(const std::string& name) {
  if (Entry* entry = find(name)) entry->removed = true;
}

void Scheduler::cancel_step(const std::string& name) {
  if (const Entry* entry = find(name); entry != nullptr && entry->step) entry->step->cancelled = true;
}

void Scheduler::cancel_all_steps() {
  for (const auto& entry : entries_) {
    if (entry->step) entry->step->cancelled = true;
  }
}

void Scheduler::run_by(const std::string& name, JobTime time) {
  Entry* entry = find(name);
  if (entry != nullptr && !entry->step && entry->failures == 0) entry->due = std::min(entry->due, time);
}

bool Scheduler::in_scope(const Job& job) const {
  if (job.scope == JobScope::kEveryNode) return true;
  return options_.leads(job.scope == JobScope::kMetadataLeader ? model::PartitionId{} : job.partition);
}

void Scheduler::show(Entry& entry, JobState state) {
  if (entry.failures != 0 && state != JobState::kStandby) state = JobState::kRetrying;
  if (std::exchange(entry.state, state) != state) options_.board->set_state(entry.name, state);
}

PostContinuation Scheduler::post() const {
  return [inbox = continuations_, wake = options_.step_ended](Continuation continuation) {
    if (inbox->push(continuation) == Inbox<Continuation>::Push::kWake) wake();
  };
}

void Scheduler::collect(JobTime now) {
  STATOR_ASSERT(!polling_, "a step does not drive its own scheduler");
  std::vector<Continuation> waiting;
  continuations_->take(waiting);
  for (Continuation& continuation : waiting) continuation();
  waiting.clear();  // they may hold the last handles of their steps
  for (const auto& entry : entries_) {
    if (entry->step) watch_step(*entry, now);
  }
  erase_removed();
}

void Scheduler::poll(JobTime now) {
  collect(now);
  polling_ = true;
  std::vector<Entry*> pooled;
  // By index: steps may add jobs.
  for (size_t i = 0; i < entries_.size(); ++i) {
    Entry& entry = *entries_[i];
    if (!std::exchange(entry.polled, true)) entry.due = now + entry.job->delay;
    if (entry.step || entry.removed || now < std::max(entry.due, entry.paced_until)) continue;
    if (!in_scope(*entry.job)) {
      entry.due = now + std::min<JobDuration>(entry.job->interval, std::chrono::seconds(1));
      show(entry, JobState::kStandby);
    } else if (entry.job->pool != nullptr) {
      pooled.push_back(&entry);
    } else {
      start_step(entry, now);
    }
  }
  // Longest wait first: if more is due than a pool can do, all of its jobs are late, and none starves.
  std::ranges::stable_sort(pooled, {}, &Entry::due);
  for (Entry* entry : pooled) {
    if (entry->removed) continue;  // by a step of this poll
    if (entry->job->pool != nullptr && !entry->job->pool->has_room()) {
      show(*entry, JobState::kQueued);
    } else {
      start_step(*entry, now);
    }
  }
  polling_ = false;
  erase_removed();
}

void Scheduler::start_step(Entry& entry, JobTime now) {
  const std::shared_ptr<const Job> job = entry.job;
  auto shared = std::make_shared<JobStep::Shared>();
  shared->outcome = entry.step = std::make_shared<JobStepOutcome>();
  shared->board = options_.board;
  shared->name = entry.name;
  shared->started = entry.checked = now;
  shared->failures = entry.failures;
  shared->on_end = options_.step_ended;
  const JobTime was_due = std::exchange(entry.due, now + job->interval);
  entry.deadline = job->timeout == JobDuration::zero() ? JobTime::max() : now + job->timeout;
  show(entry, JobState::kRunning);
  if (job->pool == nullptr) {
    const JobDuration before = job->paced ? options_.cpu_time() : JobDuration::zero();
    run_job_step(*job, JobStep(shared));
    if (job->paced) entry.paced_until = now + kPacedPauseFactor * (options_.cpu_time() - before);
  } else if (!job->pool->try_run([job, step = JobStep(shared)] { run_job_step(*job, step); })) {
    shared->on_end = nullptr;  // the pool has stopped, or another scheduler took its last thread
    entry.step.reset();
    entry.due = was_due;
    return show(entry, JobState::kQueued);
  }
  // Most steps have ended by now, and need no message.
  if (shared.use_count() == 1) shared->on_end = nullptr;
  shared.reset();
  if (entry.step->ended.load(std::memory_order_acquire)) end_step(entry, now);
}

void Scheduler::watch_step(Entry& entry, JobTime now) {
  if (entry.step->ended.load(std::memory_order_acquire)) return end_step(entry, now);
  entry.checked = now;
  if (!in_scope(*entry.job)) entry.step->cancelled = true;
  if (now < entry.deadline) return;
  const std::shared_ptr<JobStepOutcome> abandoned = entry.step;
  abandoned->error.set("The step timed out");
  end_step(entry, now);
  abandoned->cancelled = true;
}

void Scheduler::end_step(Entry& entry, JobTime now) {
  const std::shared_ptr<JobStepOutcome> outcome = std::exchange(entry.step, nullptr);
  std::optional<std::string> error;
  if (const std::string* first = outcome->error.get()) error = *first;
  if (!error || !outcome->cancelled) options_.board->record_step(entry.name, error, now);
  entry.failures = error ? entry.failures + 1 : 0;
  entry.due = error ? now + backoff_after(*entry.job, entry.failures) : std::max(entry.due, now + entry.job->min_pause);
  entry.removed = entry.removed || outcome->finishes_job;
  show(entry, JobState::kWaiting);
}

void Scheduler::erase_removed() {
  std::erase_if(entries_, [this](const std::unique_ptr<Entry>& entry) {
    if (!entry->removed || entry->step) return false;
    options_.board->remove(entry->name);
    by_name_.erase(entry->name);
    return true;
  });
}

JobTime Scheduler::next_due() const {
  JobTime next = JobTime::max();
  for (const auto& entry : entries_) {
    if (!entry->step) {
      next = std::min(next, entry->removed ? JobTime{} : std::max(entry->due, entry->paced_until));
      continue;
    }
    next = std::min(next, entry->deadline);
    if (entry->job->scope != JobScope::kEveryNode) next = std::min(next, entry->checked + kScopeCheckInterval);
  }
  return next;
}

}  // namespace stator::actors
