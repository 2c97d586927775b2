// Finds where a split would divide a partition's work. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/wire/load_report.h"
#include "model/key.h"

namespace stator::cluster {

// A request that stands for a fixed amount of a replica's work.
struct LoadSample {
  // A key at which the request suggests a cut, or an empty string. It is never an item's key followed by more bytes, because a
  // cut there would part the item from its other rows.
  std::string key;
  // The keys that the request covers, unless it only concerns the item at `key`.
  std::optional<model::KeyRange> range = {};
  bool is_transaction = false;
};

// The sample of a page that was to read `range`. `last_key` is the item at which it stopped, or empty if it reached the end.
LoadSample page_sample(model::KeyRange range, bool forward, std::string_view last_key);

// The samples of requests for several items. `choice` varies from sample to sample. REQUIRES: !keys.empty().
// A split divides a batch's items, but both halves have the cost of the call, which counts as one more item.
LoadSample batch_sample(std::span<const std::string> keys, uint64_t choice);
LoadSample transaction_sample(std::span<const std::string> keys, uint64_t choice);

// `samples` are in the order of their arrival. The cuts are near a half and a third of the work, and between item collections if
// that is nearly as good. There are none for a hot key, for requests that would cross them, or for keys that arrive in order.
std::vector<LoadCut> find_load_cuts(std::span<const LoadSample> samples, bool within_collections);

// The cut whose left share is closest to `share`. REQUIRES: !cuts.empty().
const LoadCut& closest_cut(const std::vector<LoadCut>& cuts, double share);

}  // namespace stator::cluster
