// The simulated network: what lies between the links (net/link/link.h) of simulated machines. link.cpp defines net::Link over it,
// so that a node that links this folder talks through it and knows nothing of that.
//
// It behaves as TCP does: what is sent comes in order, once, or not at all, and then the connection breaks. A packet that is lost
// comes again later and holds up what is behind it; what a cut holds up comes when it heals, unless the peers have given
// each other up by then.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "net/link/link.h"
#include "tests/simulation/node/scheduler.h"

namespace stator::simulated {

class LinkEnd;  // one process' link (link.cpp)

class Network {
 public:
  static Network& get();

  struct Weather {
    Nanos delay_min = 50 * kMicrosecond;
    Nanos delay_max = 250 * kMicrosecond;
    uint64_t lost = 0;     // of 1,000 messages: held up by so long
    Nanos resent_after = 200 * kMillisecond;
  };
  void set_weather(const Weather& weather) { weather_ = weather; }
  const Weather& weather() const { return weather_; }

  // Nothing goes from one machine to the other, until heal().
  void cut(const Machine& from, const Machine& to) { cut_.emplace(&from, &to); }
  // So many of 1,000 packets from one machine to the other are lost, retransmissions included, until heal().
  void lose_packets(const Machine& from, const Machine& to, uint64_t of_1000) { loss_[{&from, &to}] = of_1000; }
  // Draws how long that loss delays a packet.
  Nanos retransmission_delay(const Machine& from, const Machine& to) const;
  // No tunnel opens until heal(), as among nodes of an earlier release. So Raft itself has to cope with a partial partition.
  void forbid_tunnels() { forbids_tunnels_ = true; }
  bool forbids_tunnels() const { return forbids_tunnels_; }
  void heal();
  bool is_cut(const Machine& from, const Machine& to) const { return cut_.contains({&from, &to}); }
  // The machine's process has ended: nothing that it still does is seen by others. `told`: its system closes the connections;
  // else the others find out by its silence.
  void end_process(const Machine& machine, bool told);
  // Nobody has a link any more: a run begins.
  void reset();

  uint64_t messages() const { return messages_; }
  uint64_t bytes() const { return bytes_; }

  // --- for link.cpp

  void add(const std::shared_ptr<LinkEnd>& end) { ends_.push_back(end); }
  void remove(const LinkEnd* end);
  // Who listens there; null: nobody.
  std::shared_ptr<LinkEnd> find(const net::LinkAddress& address) const;
  void count(size_t bytes) { ++messages_, bytes_ += bytes; }

 private:
  Weather weather_;
  std::set<std::pair<const Machine*, const Machine*>> cut_;
  std::map<std::pair<const Machine*, const Machine*>, uint64_t> loss_;
  bool forbids_tunnels_ = false;
  std::vector<std::shared_ptr<LinkEnd>> ends_;
  uint64_t messages_ = 0;
  uint64_t bytes_ = 0;
};

}  // namespace stator::simulated
