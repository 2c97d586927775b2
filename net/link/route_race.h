// RouteRace: compares the direct link to a peer with the route through a relay. Each round sends a ping on both, and the next
// round begins only after one of them has returned. A route loses points when the other one is a whole round ahead of it.
//
// Only the order of the pongs counts, not their timing. A busy or paused process delays both routes, so it is not mistaken for a
// bad link. Pure.
#pragma once

#include <algorithm>
#include <cstdint>

namespace stator::net {

class RouteRace {
 public:
  uint64_t round() const { return round_; }
  // Begins the next round, unless both pings of this one are still under way.
  bool advance() {
    if (std::max(direct_, relayed_) < round_) return false;
    ++round_;
    return true;
  }
  // Forgets the score and the pings that are under way.
  void restart(bool favour_relay) {
    direct_ = relayed_ = round_;
    score_ = favour_relay ? kScoreMax : 0;
  }

  // Returns whether the direct link has completed the current round with this pong.
  bool on_direct_pong(uint64_t round) {
    if (round <= direct_ || round > round_) return false;
    direct_ = round;
    return round == round_;
  }
  // Returns whether this pong has overtaken the direct one of the round before.
  bool on_relayed_pong(uint64_t round) {
    if (round <= relayed_ || round > round_) return false;
    relayed_ = round;
    const bool overtook = direct_ + 1 < round;
    if (overtook) score_ = std::min(score_ + 1, kScoreMax);
    // This counts double, so that nothing is relayed when all links are equally bad.
    if (direct_ > round) score_ = std::max(score_ - 2, -kScoreMax);
    return overtook;
  }

  bool relay_wins() const { return score_ >= kScoreToWin; }
  bool direct_wins() const { return score_ <= 0; }
  bool relay_is_silent() const { return round_ > relayed_ + kSilentRounds; }

 private:
  static constexpr int kScoreToWin = 6;  // more than one retransmitted packet costs
  static constexpr int kScoreMax = 32;
  static constexpr uint64_t kSilentRounds = 4;

  uint64_t round_ = 0;
  uint64_t direct_ = 0;  // the last round that the route has completed, as is the next
  uint64_t relayed_ = 0;
  int score_ = 0;  // in favour of the relay
};

}  // namespace stator::net
