// ReadBatch: reads that are ready at the same time. Those of single items share the readers' jobs, because waking a thread costs
// more than such a read. Belongs to the thread that fills it.
#pragma once

#include <cstddef>
#include <utility>
#include <vector>

#include "actors/replica/replica_input.h"
#include "storage/engine/reader_pool.h"

namespace stator::actors {

class ReadBatch {
 public:
  // `readers` outlives the batch. The reads are spread over up to `threads` of them. `in_place`: a few run on this thread.
  ReadBatch(storage::ReaderPool& readers, size_t threads, bool in_place)
      : readers_(readers), threads_(threads), in_place_(in_place) {}

  void add(ReadCall call) { (call.ticket.work == model::WorkClass::kItem ? small_reads_ : reads_).push_back(std::move(call)); }
  // Starts the reads. Their callbacks may add and flush again.
  void flush();

 private:
  void read_here();
  void submit_small_reads();

  storage::ReaderPool& readers_;
  const size_t threads_;
  const bool in_place_;
  std::vector<ReadCall> reads_;
  std::vector<ReadCall> small_reads_;
};

}  // namespace stator::actors
