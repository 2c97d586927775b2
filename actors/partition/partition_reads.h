// Evaluates a get, or one partition's part of a page or a batch, within the limits on throughput and memory.
#pragma once

#include <optional>

#include "actors/partition/partition_call.h"
#include "actors/partition/throttle.h"
#include "actors/replica/node_memory.h"
#include "actors/replica/store_view.h"

namespace stator::actors {

// A get that fails has consumed nothing, so it can be repeated.
api::Result<api::Answer> read_partition(const PartitionCall& call, const StoreView& view, Throttle& throttle,
                                        const std::optional<Throttle::Read>& charged, LoadMeter& load, const NodeMemory& memory);

// What the call holds while it reads. The items of gets and batches are counted as they come.
StoreView::Keeps kept_by_read(const PartitionCall& call);

}  // namespace stator::actors
