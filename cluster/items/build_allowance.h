// BuildAllowance: how much a build may read without paying the node's budget for background work.
//
// A build reads the partition as it is, so items that clients add ahead of it lengthen its way. It cannot leave them out: a
// record does not show whether its write left a mark, and an update that keeps the item's entry leaves none. Instead it may read
// as much for free as the partition has grown. What lies ahead of it then shrinks by at least all that it pays for, whatever the
// keys and the rate of the inserts, and nothing has to be handed to the next leader. Pure; one thread at a time.
#pragma once

#include <algorithm>
#include <cstdint>

namespace stator::cluster {

// All amounts are in the units that it costs to read the items (os/background_rate.h), by their size as the service counts it.
class BuildAllowance {
 public:
  // A build that had to wait saves no more, so that it does not run unpaced for long afterwards.
  static constexpr int64_t kMax = int64_t{16} << 20U;
  // Less than this waits for the next piece that is paid for, since each piece takes a log entry.
  static constexpr int64_t kPieceMin = int64_t{256} << 10U;

  // `growth` is the sum of all that writes have added to the partition, and never falls. Only growth after reset() counts.
  void reset(uint64_t growth) {
    growth_ = growth;
    balance_ = 0;
  }
  void follow(uint64_t growth) {
    balance_ = std::min(kMax, balance_ + static_cast<int64_t>(growth - growth_));
    growth_ = growth;
  }

  uint64_t left() const { return static_cast<uint64_t>(std::max<int64_t>(0, balance_)); }
  bool covers_a_piece() const { return balance_ >= kPieceMin; }
  // The last item of a piece may take more than is left. Later growth makes up for that first.
  void spend(uint64_t units) { balance_ -= static_cast<int64_t>(units); }

 private:
  uint64_t growth_ = 0;
  int64_t balance_ = 0;
};

}  // namespace stator::cluster
