// Evaluates a get, or one partition's part of a page or a batch, within the limits on throughput and memory.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "actors/partition/partition_call.h"
#include "actors/partition/throttle.h"
#include "actors/replica/node_memory.h"
#include "actors/replica/store_view.h"
#include "cluster/transactions/locked_read.h"

namespace stator::actors {

// The keys of the items that a client reads consistently and one by one, as far as Locks::filter() says that they may be locked.
std::vector<std::string> keys_that_may_be_locked(const PartitionCall& call, uint64_t filter);
// Finds the locks on these items, or those that an `earlier` look has found and that are still there.
api::Result<cluster::LockedRead> find_locks(const model::Table& table, const std::vector<std::string>& keys,
                                            const cluster::LockedRead* earlier, const StoreView& view);

// A get that fails has consumed nothing, so it can be repeated.
api::Result<api::Answer> read_partition(const PartitionCall& call, const StoreView& view, Throttle& throttle,
                                        const std::optional<Throttle::Read>& charged, LoadMeter& load, const NodeMemory& memory);

// What the call holds while it reads. The items of gets and batches are counted as they come.
StoreView::Keeps kept_by_read(const PartitionCall& call);

}  // namespace stator::actors
