// Finds where a split would divide a partition's work. Pure.
#pragma once

#include <deque>
#include <string>
#include <vector>

#include "cluster/wire/load_report.h"

namespace stator::cluster {

// `samples` are requested keys, the oldest first, each of which stands for the same amount of work. An empty one is a request
// that would go to both halves. The cuts are near a half and a third of the work, and between item collections if that is nearly
// as good. There are none for a hot key, nor for keys that arrive in order, whose successors would all go to one half. REQUIRES:
// no sample is an item's key followed by more bytes, because a cut there would part the item from its other rows.
std::vector<LoadCut> find_load_cuts(const std::deque<std::string>& samples, bool within_collections);

// The cut whose left share is closest to `share`. REQUIRES: !cuts.empty().
const LoadCut& closest_cut(const std::vector<LoadCut>& cuts, double share);

}  // namespace stator::cluster
