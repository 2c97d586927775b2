// DriftWatch: notices that the requests to an item collection move along its sort keys, too slowly for the few seconds of samples
// from which cuts are found to show it. Pure; one thread at a time.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/load/load_cuts.h"

namespace stator::cluster {

class DriftWatch {
 public:
  // Takes the samples of one window of about a second.
  void add(std::span<const LoadSample> samples);
  // It has seen enough windows to tell slow drift from steady work.
  bool is_ready() const;
  // Whether the work is leaving one side of a cut within a collection.
  bool drifts_across(std::string_view at) const;

 private:
  std::vector<std::vector<std::string>> windows_;  // some keys of each, the oldest first
};

}  // namespace stator::cluster
