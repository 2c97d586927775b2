// RequestBatch: what an HTTP thread hands over between two sleeps, or the link's thread after one read. Writes wake each
// partition once; reads share the readers' jobs. Without it every request of a burst would wake a thread of its own, and
// wake-ups are most of what a small request costs. Belongs to the thread that fills it.
#pragma once

#include <algorithm>
#include <iterator>
#include <memory>
#include <utility>
#include <vector>

#include "actors/replica/admission.h"
#include "actors/replica/replica_driver.h"
#include "actors/replica/turns.h"
#include "net/gateway/dispatcher.h"
#include "net/link/link_burst.h"
#include "storage/engine/reader_pool.h"

namespace stator::actors {

class RequestBatch final : public net::DispatchBatch {
 public:
  // `readers` outlives the batch. `in_place`: this thread does what follows from its requests, too (turns.h).
  RequestBatch(storage::ReaderPool& readers, size_t reader_threads, bool in_place)
      : readers_(readers), threads_(reader_threads), in_place_(in_place) {}

  // The mailbox got its first input since it was emptied: wakes its actor at the flush.
  void wake(std::shared_ptr<ReplicaMailbox> mailbox) { sleeping_.push_back(std::move(mailbox)); }
  void read(ReadCall call) { (call.ticket.work == model::WorkClass::kItem ? small_reads_ : reads_).push_back(std::move(call)); }
  // For what goes to other nodes.
  net::LinkBurst& burst() { return burst_; }

  void flush() override {
    burst_.flush();
    // An answer may come within this, and with it another flush.
    if (!sleeping_.empty()) wake_all(std::exchange(sleeping_, {}), in_place_);
    if (in_place_ && !small_reads_.empty()) read_here();
    if (!small_reads_.empty()) submit_small_reads();
    // Pages and batches may take long, so each has a turn of its own.
    for (ReadCall& call : std::exchange(reads_, {})) submit_read(readers_, std::move(call));
  }

 private:
  static constexpr size_t kReadsMin = 8;
  void read_here() {
    // Where there are more, a second core is worth the hand-over.
    if (small_reads_.size() >= kReadsMin) return;
    std::vector<ReadCall> jobs = std::exchange(small_reads_, {});
    const auto all = [this, &jobs] { run_reads(readers_.shed(), jobs); };
    if (!readers_.try_here(all, jobs.size())) std::ranges::move(jobs, std::back_inserter(small_reads_));
  }
  void submit_small_reads() {
    std::vector<ReadCall> reads = std::exchange(small_reads_, {});
    const auto table_of = [](const ReadCall& call) { return call.ticket.table; };
    if (!std::ranges::is_sorted(reads, {}, table_of)) std::ranges::sort(reads, {}, table_of);
    // A job for each reader and table; small ones are not worth a second thread.
    const auto each = static_cast<ptrdiff_t>(std::max(kReadsMin, (reads.size() + threads_ - 1) / threads_));
    for (auto from = reads.begin(); from != reads.end();) {
      const auto to = std::ranges::upper_bound(from, from + std::min(each, reads.end() - from), table_of(*from), {}, table_of);
      submit_reads(readers_, std::vector<ReadCall>(std::make_move_iterator(from), std::make_move_iterator(to)));
      from = to;
    }
    reads.clear();
    if (small_reads_.empty()) small_reads_.swap(reads);  // keeps the memory
  }

  storage::ReaderPool& readers_;
  const size_t threads_;
  net::LinkBurst burst_;
  std::vector<std::shared_ptr<ReplicaMailbox>> sleeping_;
  std::vector<ReadCall> reads_;
  std::vector<ReadCall> small_reads_;
  const bool in_place_;
};

}  // namespace stator::actors
