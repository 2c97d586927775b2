// The order of a FairQueue, and its estimate of the wait.
#include "storage/engine/fair_queue.h"

#include <algorithm>

#include "model/assert.h"

namespace stator::storage {
namespace {

constexpr std::array<int64_t, model::kWorkClasses> kWorkClassWeights{8, 2, 2, 1};
// A job with a distant deadline, or none, is not overtaken for longer than this.
constexpr std::chrono::seconds kOvertakenMax{5};
// Estimates can be far off, so a job is refused only if the first in its queue is really this much older.
constexpr std::chrono::milliseconds kStandingQueueTime{500};
// A job that takes longer than four times its estimate plus this has probably met a stall, which says nothing about the next.
constexpr std::chrono::milliseconds kStalledJobMargin{25};
// How long the order stays reversed after a job was dropped. Other nodes report the clients that have left in batches.
constexpr std::chrono::milliseconds kNewestFirstTime{250};
constexpr size_t kIdleTableQueuesMax = 256;

// The upper limit keeps a stall of the disk or the process from costing one table its turns for long.
FairQueue::Duration chargeable_time(FairQueue::Duration taken) {
  return std::clamp<FairQueue::Duration>(taken, std::chrono::microseconds(1), std::chrono::milliseconds(250));
}

}  // namespace

bool FairQueue::push(std::function<void()>& run, os::WorkTicket ticket, Time now) {
  ClassQueue& queue = classes_[static_cast<size_t>(ticket.work)];
  if (queue.tables.size() > kIdleTableQueuesMax + (2 * (queue.turns.size() + threads_)))
    std::erase_if(queue.tables, [](const auto& one) { return one.second.jobs.empty() && one.second.running == 0; });
  TableQueue& table = queue.tables[ticket.table];
  if (table.jobs.size() >= jobs_max_ || queue.size >= 2 * jobs_max_) return false;

  const Time due = std::min(ticket.deadline, now + kOvertakenMax);
  const auto place = std::ranges::upper_bound(table.jobs, due, {}, &Job::due);
  if (table.jobs.empty()) {
    table.newest_first_until = {};
    table.virtual_time = std::max(table.virtual_time, queue.current_turn);
    queue.turns.emplace(table.virtual_time, ticket.table);
  } else if (ticket.deadline != os::WorkTicket::kNoDeadline && due - table.jobs.front().due >= kStandingQueueTime) {
    // The last quarter is left for the job itself, and for errors of the estimate.
    if (expected_wait(queue, table, place - table.jobs.begin()) > (ticket.deadline - now) / 4 * 3) return false;
  }
  if (queue.size == 0) queue.virtual_time = std::max(queue.virtual_time, current_turn_);
  Job job{std::move(run), std::move(ticket), due, table.average};
  if (place == table.jobs.end()) {
    table.jobs.push_back(std::move(job));  // insert() would allocate at the front of an empty deque
  } else {
    table.jobs.insert(place, std::move(job));
  }
  queue.backlog += table.average;
  ++queue.size;
  ++size_;
  return true;
}

// Each other table gets as much time meanwhile, as far as it has work.
FairQueue::Duration FairQueue::expected_wait(const ClassQueue& queue, const TableQueue& table, int64_t jobs_ahead) const {
  const Duration own = table.average * jobs_ahead;
  const Duration all = std::min(own * std::ssize(queue.turns), std::max(own, queue.backlog));
  return all / static_cast<int64_t>(threads_);
}

FairQueue::Duration FairQueue::backlog(const os::WorkTicket& ticket) const {
  const ClassQueue& queue = classes_[static_cast<size_t>(ticket.work)];
  const auto table = queue.tables.find(ticket.table);
  return table == queue.tables.end() ? Duration::zero() : expected_wait(queue, table->second, std::ssize(table->second.jobs));
}

model::WorkClass FairQueue::next_class() const {
  STATOR_ASSERT(size_ != 0, "a job is waiting");
  const auto turn = [](const ClassQueue& queue) { return queue.size == 0 ? Duration::max() : queue.virtual_time; };
  return static_cast<model::WorkClass>(std::ranges::min_element(classes_, {}, turn) - classes_.begin());
}

FairQueue::Job FairQueue::pop(model::WorkClass work, Time now) {
  ClassQueue& queue = classes_[static_cast<size_t>(work)];
  STATOR_ASSERT(queue.size != 0, "a job of this class is waiting");
  const auto [turn, id] = queue.turns.top();
  queue.turns.pop();
  queue.current_turn = std::max(queue.current_turn, turn);
  current_turn_ = std::max(current_turn_, queue.virtual_time);

  TableQueue& table = queue.tables.at(id);
  const auto is_obsolete = [now](const Job& job) { return job.ticket.reason_to_drop(now) != model::ShedReason::kNone; };
  // While clients give up, the oldest one that remains is about to do so too. Serving in order would then finish every job just
  // after its client has left, so the newest job goes first.
  const bool newest = now < table.newest_first_until && !is_obsolete(table.jobs.front());
  Job job = std::move(newest ? table.jobs.back() : table.jobs.front());
  newest ? table.jobs.pop_back() : table.jobs.pop_front();
  job.obsolete = is_obsolete(job);
  if (job.obsolete) table.newest_first_until = now + kNewestFirstTime;
  queue.backlog -= job.estimate;
  --queue.size;
  --size_;

  // The estimate is charged now, or one table would get all threads before its first job ends.
  job.estimate = job.obsolete ? Duration::zero() : table.average;
  charge(work, table, chargeable_time(job.estimate));
  ++table.running;
  if (!table.jobs.empty()) queue.turns.emplace(table.virtual_time, id);
  return job;
}

void FairQueue::finished(const Job& job, Duration taken) {
  TableQueue& table = classes_[static_cast<size_t>(job.ticket.work)].tables.at(job.ticket.table);
  --table.running;
  if (job.obsolete) return;
  charge(job.ticket.work, table, chargeable_time(taken) - chargeable_time(job.estimate));
  table.average += (std::min(taken, (4 * job.estimate) + kStalledJobMargin) - table.average) / 8;
}

void FairQueue::charge(model::WorkClass work, TableQueue& table, Duration time) {
  table.virtual_time += time;
  classes_[static_cast<size_t>(work)].virtual_time += time / kWorkClassWeights[static_cast<size_t>(work)];
}

}  // namespace stator::storage
