// ReadQueue: the leader's ReadIndex (dissertation §6.4), batched.
//
// A round is: note the commit index, send a heartbeat that carries the round's number, wait until a majority
// of the voters has answered that number or a later one. Then no other leader can have committed anything
// before the round began that this one's commit index lacks, and every read that ARRIVED BEFORE the round
// began may be served at that index. A read never joins a round under way: its heartbeats may have been
// answered before the read came. Rounds may overlap. Pure; part of Leader.
#pragma once

#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

#include "raft/ready.h"

namespace stator::raft {

class ReadQueue {
 public:
  void add(uint64_t context) { waiting_.push_back(context); }
  size_t size() const { return waiting_.size() + confirming_.size(); }

  // The number of the latest round begun; 0: none yet.
  uint64_t round() const { return round_; }
  uint64_t confirmed_round() const { return confirmed_round_; }
  bool confirming() const { return !confirming_.empty(); }

  // Begins a round for all that wait, unless none does or `rounds_max` are under way. True: heartbeats with round() are
  // to go out.
  bool begin(Index commit, uint32_t rounds_max) {
    if (waiting_.empty() || round_ - confirmed_round_ >= rounds_max) return false;
    ++round_;
    for (uint64_t context : std::exchange(waiting_, {})) confirming_.push_back({round_, {context, commit}});
    return true;
  }

  // A majority has confirmed `round`, and with it all earlier ones. Their reads are added to out.
  void confirm(uint64_t round, std::vector<ReadState>& out) {
    if (round <= confirmed_round_) return;
    confirmed_round_ = round;
    auto read = confirming_.begin();
    for (; read != confirming_.end() && read->round <= round; ++read) out.push_back(read->state);
    confirming_.erase(confirming_.begin(), read);
    if (confirming_.empty()) confirming_.shrink_to_fit();
  }

  // Leadership is over.
  void drop(std::vector<uint64_t>& out) {
    for (const Read& read : confirming_) out.push_back(read.state.context);
    out.insert(out.end(), waiting_.begin(), waiting_.end());
    confirming_.clear();
    waiting_.clear();
  }

 private:
  struct Read {
    uint64_t round = 0;
    ReadState state;  // has the commit index of when that round began
  };

  std::vector<uint64_t> waiting_;  // for the next round; with confirming_ at most pending_reads_max
  std::vector<Read> confirming_;   // in the order of their rounds
  uint64_t round_ = 0;
  uint64_t confirmed_round_ = 0;
};

}  // namespace stator::raft
