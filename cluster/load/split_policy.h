// SplitPolicy: the settings that decide when partitions split by themselves. Plain values; pure.
#pragma once

#include <cstddef>
#include <cstdint>

#include "model/throttling_mode.h"

namespace stator::cluster {

struct SplitPolicy {
  uint64_t bytes = 0;                // --split-size; 0: never
  uint64_t items_per_second = 0;     // an explicit --split-load; 0: none
  bool automatic = false;            // --split-load auto: partitions split when idle nodes or cores can take part of their work
  size_t partitions_max = SIZE_MAX;  // load does not split a table that has so many
  // For tables whose tags do not decide it.
  model::ThrottlingMode throttling = model::ThrottlingMode::kOff;

  bool splits_by_load() const { return partitions_max > 1 && (automatic || items_per_second != 0); }
};

}  // namespace stator::cluster
