// RequestBatch: what an HTTP thread hands over between two sleeps, or the link's thread after one read. Writes wake each
// partition once; reads share the readers' jobs. Without it every request of a burst would wake a thread of its own, and
// wake-ups are most of what a small request costs. Belongs to the thread that fills it.
#pragma once

#include <algorithm>
#include <iterator>
#include <memory>
#include <utility>
#include <vector>

#include "actors/replica/replica_driver.h"
#include "actors/replica/turns.h"
#include "net/gateway/dispatcher.h"
#include "net/link/link_burst.h"
#include "storage/engine/reader_pool.h"

namespace stator::actors {

// Runs each job, or answers all of them where the readers' queue is full.
inline void submit_reads(storage::ReaderPool& readers, std::vector<ReadJob> jobs,
                         storage::ReaderPool::Length length = storage::ReaderPool::Length::kUnknown) {
  auto shared = std::make_shared<std::vector<ReadJob>>(std::move(jobs));
  const auto all = [shared] {
    for (ReadJob& job : *shared) job(nullptr);
  };
  if (readers.try_submit(all, length)) return;
  api::Error error = api::service_unavailable("The node's readers are busy", 50).error;
  for (ReadJob& job : *shared) job(&error);
}

class RequestBatch final : public net::DispatchBatch {
 public:
  // `readers` outlives the batch. `in_place`: this thread does what follows from its requests, too (turns.h).
  RequestBatch(storage::ReaderPool& readers, size_t reader_threads, bool in_place)
      : readers_(readers), threads_(reader_threads), in_place_(in_place) {}

  // The mailbox got its first input since it was emptied: wakes its actor at the flush.
  void wake(std::shared_ptr<ReplicaMailbox> mailbox) { sleeping_.push_back(std::move(mailbox)); }
  // `small`: it reads one item.
  void read(ReadJob job, bool small) { (small ? small_reads_ : reads_).push_back(std::move(job)); }
  // For what goes to other nodes.
  net::LinkBurst& burst() { return burst_; }

  void flush() override {
    burst_.flush();
    // An answer may come within this, and with it another flush.
    if (!sleeping_.empty()) wake_all(std::exchange(sleeping_, {}), in_place_);
    if (in_place_ && !small_reads_.empty()) read_here();
    // Small reads never share a job with pages and batches, which may take long.
    submit(small_reads_, storage::ReaderPool::Length::kShort);
    submit(reads_, storage::ReaderPool::Length::kUnknown);
  }

 private:
  static constexpr size_t kReadsMin = 8;
  void read_here() {
    // Where there are more, a second core is worth the hand-over.
    if (small_reads_.size() >= kReadsMin) return;
    std::vector<ReadJob> jobs = std::exchange(small_reads_, {});
    const auto all = [&jobs] {
      for (ReadJob& job : jobs) job(nullptr);
    };
    if (!readers_.try_here(all, jobs.size())) std::ranges::move(jobs, std::back_inserter(small_reads_));
  }
  void submit(std::vector<ReadJob>& reads, storage::ReaderPool::Length length) {
    // A job a reader; small ones are not worth a second thread.
    size_t each = std::max(kReadsMin, (reads.size() + threads_ - 1) / threads_);
    for (size_t from = 0; from < reads.size(); from += each) {
      auto begin = std::make_move_iterator(reads.begin() + static_cast<ptrdiff_t>(from));
      size_t count = std::min(each, reads.size() - from);
      submit_reads(readers_, std::vector<ReadJob>(begin, begin + static_cast<ptrdiff_t>(count)), length);
    }
    reads.clear();
  }

  storage::ReaderPool& readers_;
  const size_t threads_;
  net::LinkBurst burst_;
  std::vector<std::shared_ptr<ReplicaMailbox>> sleeping_;
  std::vector<ReadJob> reads_;
  std::vector<ReadJob> small_reads_;
  const bool in_place_;
};

}  // namespace stator::actors
