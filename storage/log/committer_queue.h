// CommitterQueue: which submissions go into the next synced batch. The pure half of the committer: inputs are
// offers and the outcome of a write, outputs are batches and the callbacks to run. Pure.
//
//   idle --take() finds work--> writing --finish(ok)--> idle
//                                   \----finish(error)--> failed: all that waits, and every later offer, gets
//                                   it
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <vector>

#include "storage/files/error.h"
#include "storage/log/log_store.h"

namespace stator::storage {

// Called once its update is durable, or will never be. Cumulative: where one sync covers several submissions
// of a replica, only the newest one's callback runs, and stands for all of that replica before it. On the
// thread that has written it: short, and not back into the committer except try_submit.
using Committed = std::function<void(const Result<void>&)>;

struct Submission {
  LogUpdate update;
  Committed committed;
  bool awaits_company = false;  // another submission is about to follow, and nobody waits for this one alone
};

struct CommitterLimits {
  size_t queue_bytes_max =
      64 * 1024 * 1024;              // waiting; one submission of any size is accepted by an empty queue
  size_t batch_bytes = 1024 * 1024;  // a batch closes after the submission that crosses this
  // Committer::start() writes less than this on the caller's thread. Only for a log in memory, where no write waits for a disk.
  size_t now_bytes_limit = 0;
};

// What one synced batch carries. updates[i] belongs to callbacks[i], which is empty where a newer one stands
// for it.
struct CommitBatch {
  std::vector<LogUpdate> updates;
  std::vector<Committed> callbacks;
  uint64_t entries = 0;
  uint64_t bytes = 0;
};

class CommitterQueue {
 public:
  explicit CommitterQueue(CommitterLimits limits = {}) : limits_(limits) {}

  enum class Offer : uint8_t { kAccepted, kFull, kFailed };
  // Takes the submission only where the answer is kAccepted.
  Offer offer(Submission& submission);

  bool has_work() const { return !waiting_.empty() && !writing_ && !failed_; }
  // Whether the next batch had better wait for another submission. Requires has_work().
  bool awaits_company() const;
  // Whether there is a batch that takes less time to write than to hand to another thread.
  bool has_short_work() const { return has_work() && waiting_bytes_ < limits_.now_bytes_limit && !awaits_company(); }
  // The next batch. Requires has_work().
  CommitBatch take();
  // The batch that was taken is durable, or failed. On failure: the callbacks of everything that still waits,
  // newest of each replica only, to be run with the error.
  std::vector<Committed> finish(const Result<void>& outcome);

  const std::optional<Error>& failure() const { return failed_; }
  size_t waiting_bytes() const { return waiting_bytes_; }
  size_t waiting() const { return waiting_.size(); }
  // Enough room that a refused submitter may try again.
  bool has_room() const { return waiting_bytes_ * 2 <= limits_.queue_bytes_max; }

 private:
  struct Waiting {
    Submission submission;
    size_t bytes;
  };
  const CommitterLimits limits_;
  std::deque<Waiting> waiting_;
  size_t waiting_bytes_ = 0;
  bool writing_ = false;
  std::optional<Error> failed_;
};

}  // namespace stator::storage
