// How a batch of reads is divided between this thread and the readers.
#include "actors/replica/read_batch.h"

#include <algorithm>
#include <iterator>

#include "actors/replica/admission.h"

namespace stator::actors {
namespace {

constexpr size_t kReadsPerJobMin = 8;

}  // namespace

void ReadBatch::flush() {
  if (in_place_ && !small_reads_.empty()) read_here();
  if (!small_reads_.empty()) submit_small_reads();
  // Pages and batches may take long, so each has a turn of its own.
  for (ReadCall& call : std::exchange(reads_, {})) submit_read(readers_, std::move(call));
}

void ReadBatch::read_here() {
  // Where there are more, a second core is worth the hand-over.
  if (small_reads_.size() >= kReadsPerJobMin) return;
  std::vector<ReadCall> jobs = std::exchange(small_reads_, {});
  const auto all = [this, &jobs] { run_reads(readers_, jobs); };
  if (!readers_.try_here(all, jobs.size())) std::ranges::move(jobs, std::back_inserter(small_reads_));
}

void ReadBatch::submit_small_reads() {
  std::vector<ReadCall> reads = std::exchange(small_reads_, {});
  const auto table_of = [](const ReadCall& call) { return call.ticket.table; };
  if (!std::ranges::is_sorted(reads, {}, table_of)) std::ranges::sort(reads, {}, table_of);
  // A job for each reader and table; small ones are not worth a second thread.
  const auto each = static_cast<ptrdiff_t>(std::max(kReadsPerJobMin, (reads.size() + threads_ - 1) / threads_));
  for (auto from = reads.begin(); from != reads.end();) {
    const auto to = std::ranges::upper_bound(from, from + std::min(each, reads.end() - from), table_of(*from), {}, table_of);
    submit_reads(readers_, std::vector<ReadCall>(std::make_move_iterator(from), std::make_move_iterator(to)));
    from = to;
  }
  reads.clear();
  if (small_reads_.empty()) small_reads_.swap(reads);  // keeps the memory
}

}  // namespace stator::actors
