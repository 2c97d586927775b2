// Hands reads to a pool of threads, and sheds the work that cannot be done in time or that nobody waits for. Any thread.
#pragma once

#include <span>
#include <vector>

#include "actors/replica/replica_input.h"
#include "storage/engine/reader_pool.h"

namespace stator::actors {

// Counts work that is not done, and returns the error for its client (net/gateway/shed_error.h).
api::Error shed_work(storage::ReaderPool& pool, const os::WorkTicket& ticket, model::ShedReason reason);

// Runs the reads on this thread, apart from those that have become obsolete.
void run_reads(storage::ReaderPool& pool, std::span<ReadCall> reads);

// Each read's job is called once: on a thread of the pool, or at once with an error.
void submit_read(storage::ReaderPool& pool, ReadCall read);
// The same for reads that share one turn. REQUIRES: there is at least one, and all have the same class and table.
void submit_reads(storage::ReaderPool& pool, std::vector<ReadCall> reads);

}  // namespace stator::actors
