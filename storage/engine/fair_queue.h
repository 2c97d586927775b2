// FairQueue decides which job of a thread pool runs next, and which jobs are refused. It reads no clock and takes no lock.
//
// It applies start-time fair queueing twice: classes of work share the threads' time by weight, and the tables within a class
// share it equally. Each has a virtual time that advances with the time that its jobs take, and the lowest goes next. So a light
// user hardly waits, and nobody starves. A table's jobs run in the order of their deadlines, which lets the later parts of a
// request pass the requests that have not begun.
#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <functional>
#include <queue>
#include <unordered_map>
#include <utility>
#include <vector>

#include "os/request_trace.h"

namespace stator::storage {

class FairQueue {
 public:
  using Time = os::WorkClock::time_point;
  using Duration = os::WorkClock::duration;

  struct Job {
    std::function<void()> run;
    os::WorkTicket ticket;
    Time due;
    Duration estimate{};
    bool obsolete = false;  // nobody waits for it, so it will only report that
  };

  // In each class, up to `jobs_max` jobs of one table wait, and twice as many in all.
  FairQueue(size_t threads, size_t jobs_max) : threads_(threads), jobs_max_(jobs_max) {}

  // Takes `run`, unless the queue is full or the job would probably miss its deadline.
  [[nodiscard]] bool push(std::function<void()>& run, os::WorkTicket ticket, Time now);
  // REQUIRES: size() != 0.
  model::WorkClass next_class() const;
  // REQUIRES: size(work) != 0. The caller reports each job to finished().
  Job pop(model::WorkClass work, Time now);
  void finished(const Job& job, Duration taken);

  // Estimates how long the waiting jobs of the ticket's class and table will take.
  Duration backlog(const os::WorkTicket& ticket) const;
  size_t size() const { return size_; }
  size_t size(model::WorkClass work) const { return classes_[static_cast<size_t>(work)].size; }

 private:
  struct TableQueue {
    std::deque<Job> jobs;
    size_t running = 0;
    Duration virtual_time{};
    Duration average{};  // of its recent jobs
    Time newest_first_until;
  };
  using Turn = std::pair<Duration, uint64_t>;  // a virtual time and a table
  struct ClassQueue {
    std::unordered_map<uint64_t, TableQueue> tables;
    std::priority_queue<Turn, std::vector<Turn>, std::greater<>> turns;  // one for each table that has jobs
    size_t size = 0;
    Duration backlog{};  // the sum of its jobs' estimates
    Duration virtual_time{};
    Duration current_turn{};  // where a table that was idle resumes, so that it saves up no credit
  };

  Duration expected_wait(const ClassQueue& queue, const TableQueue& table, int64_t jobs_ahead) const;
  void charge(model::WorkClass work, TableQueue& table, Duration time);

  const size_t threads_;
  const size_t jobs_max_;
  std::array<ClassQueue, model::kWorkClasses> classes_;
  Duration current_turn_{};  // where a class that was idle resumes
  size_t size_ = 0;
};

}  // namespace stator::storage
