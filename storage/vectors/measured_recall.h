// An estimate of the recall that clients have received lately, from the searches that were checked (recall_checks.h). Pure.
#pragma once

#include <cstdint>
#include <optional>

namespace stator::storage {

struct RecallSample {
  double missed = 0;       // the share of the true results that the search would have missed without the check
  uint64_t unchecked = 0;  // the searches that it stands for
};

class MeasuredRecall {
 public:
  // Checks are more frequent after a miss, so they need weights. The checked search itself has returned the exact results.
  void add(const RecallSample& sample) {
    constexpr double kDecay = 0.99;
    missed_ = (kDecay * missed_) + (sample.missed * static_cast<double>(sample.unchecked));
    searches_ = (kDecay * searches_) + static_cast<double>(sample.unchecked + 1);
  }

  std::optional<double> value() const { return searches_ > 0 ? std::optional(1 - (missed_ / searches_)) : std::nullopt; }

 private:
  double missed_ = 0;
  double searches_ = 0;
};

}  // namespace stator::storage
