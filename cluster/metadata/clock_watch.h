// ClockWatch: whether this node's clock agrees with its peers' (docs/internals/protocols.md, protocol 10). A node that is
// more than a second from their median neither leads nor deletes what has expired, and takes their time for its own. What is
// compared are distances: of each clock from this process' steady one, at the moment when the peer said what its clock
// shows. It says so again and again, so that clocks which are all set at once agree again soon; what it says may be late on
// its way, which makes its clock look slow: so the fastest of the last seconds counts. Pure; one thread at a time.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <vector>

namespace stator::cluster {

inline constexpr int64_t kClockDistanceMaxMicros = 1'000'000;
// What a peer said longer ago than one to two of these counts only while it says nothing newer.
inline constexpr int64_t kClockHeardMicros = 2'000'000;

// What one peer has said about its clock.
class PeerClock {
 public:
  // The peer says that its wall clock shows `peer_wall`; this process' steady clock shows `steady`, which never goes back.
  // Microseconds.
  void heard(int64_t peer_wall, int64_t steady);
  // Nothing until the peer has been heard.
  std::optional<int64_t> distance() const { return since_ ? std::optional(std::max(newest_, previous_)) : std::nullopt; }
  bool operator==(const PeerClock&) const = default;

 private:
  std::optional<int64_t> since_;  // steady: `newest_` was begun
  int64_t newest_ = 0;            // the largest distance since then
  int64_t previous_ = 0;          // and in the time before
};

class ClockWatch {
 public:
  // The distances of all peers. One that is only away keeps its place.
  explicit ClockWatch(std::vector<int64_t> distances);

  // Whether the own clock is too far away now. Without peers there is nothing to compare; of an even number the two in the
  // middle span what is right.
  bool is_too_far(int64_t own_wall, int64_t steady) const;
  // What time it is: what the own clock shows, or, where that is too far away, the nearest that the median allows. One peer alone
  // is no better than the own clock.
  int64_t right_time(int64_t own_wall, int64_t steady) const;
  // That nearest time, even if the own clock is near enough. The nodes therefore agree on it more closely.
  int64_t median_time(int64_t own_wall, int64_t steady) const;

 private:
  struct Span {
    int64_t low, high;
  };
  // The distances in the middle. Requires peers.
  Span middle() const;

  std::vector<int64_t> distances_;  // sorted
};

}  // namespace stator::cluster
