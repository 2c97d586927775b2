// Wan: the simulated network between regions. Each process runs the shipped net::RegionRouter over it, in place of sockets.
//
// A connection behaves as TCP does: frames arrive in order, a cut holds them up, and all connections from one region to another
// share its bandwidth. Beyond that, requests and answers get lost inside the receiving region, and some requests arrive again a
// minute later, since a request may wait for long there.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <thread>
#include <vector>

#include "net/regions/region_transport.h"
#include "tests/simulation/node/host.h"

namespace stator::simulated {

class Wan {
 public:
  // Sees each request when a node makes it, and each answer when it is given.
  struct Taps {
    std::function<void(const std::string& from, const std::string& to, net::RegionMessage, const std::string& body)> request;
    std::function<void(const std::string& by, net::RegionMessage, const std::string& body)> answer;
  };
  explicit Wan(Taps taps);
  // Requires that all nodes have stopped.
  ~Wan();

  // For the process that `host` is about to start. Its transport is valid as long as this.
  actors::RegionOptions attach(const std::string& region, Host& host);
  std::string address_of(const Host& host);
  // Takes effect at the host's next start.
  void change_address(const Host& host) { ++moves_[&host]; }
  // As the host's process sees its way to that region. REQUIRES: it has been started.
  net::RegionReach reach(const Host& host, const std::string& region) const;

  // No packet passes in one direction. Cuts may overlap, and each is healed by itself.
  void cut(const std::string& from, const std::string& to) { cuts_.emplace(from, to); }
  void heal(const std::string& from, const std::string& to) { cuts_.erase(cuts_.find({from, to})); }
  // As a firewall does it: nothing passes on the connections that `from` dials, while those of `to` work.
  void block(const std::string& from, const std::string& to) { blocks_.emplace(from, to); }
  void heal_all() { cuts_.clear(), blocks_.clear(); }
  // Whether requests of `from` can be answered by `to`.
  bool has_path(const std::string& from, const std::string& to) const {
    return !cuts_.contains({from, to}) && !cuts_.contains({to, from}) && !blocks_.contains({from, to});
  }
  // Delivers up to so many batches of the past once more.
  void replay_batches(size_t count);

  Nanos delay_max = 2 * kMillisecond;  // one way
  uint64_t bytes_per_second = 0;       // from one region to another; 0: no limit
  uint64_t mishaps = 0;                // of 1,000 requests: so many are lost, and as many come again much later
  Nanos longest_queue = 0;             // that a frame has waited for bandwidth

 private:
  class End;
  struct Connection;
  using ConnectionPtr = std::shared_ptr<Connection>;
  using Event = net::UniqueFunction<void()>;
  using Direction = std::pair<std::string, std::string>;
  struct Message {
    std::string from;
    std::string to;
    net::RegionMessage kind;
    net::LinkBody body;
  };

  // `side` is that of the receiver. `arrives` runs there, unless that side has closed the connection by then.
  void carry(const ConnectionPtr& connection, size_t side, size_t bytes, Event arrives);
  void take_packet(const ConnectionPtr& connection, size_t side);
  // Delivers a copy that nobody waits for.
  void deliver_again(const Message& message);
  Nanos delay() const { return draw_between(delay_max / 4, delay_max); }
  void after(Nanos delay, Event event);
  void run_events();

  const Taps taps_;
  std::vector<std::unique_ptr<End>> ends_;  // of all processes that have ever run, the latest last
  std::map<const Host*, int> moves_;
  std::multiset<Direction> cuts_;
  std::set<Direction> blocks_;
  std::map<Direction, Nanos> busy_until_;
  std::vector<std::weak_ptr<Connection>> connections_;  // all that were dialled
  std::vector<Message> batches_;                        // all that were sent
  std::multimap<Nanos, Event> events_;
  Thread* idle_ = nullptr;  // the thread of the events, while it waits for the next
  bool ending_ = false;
  std::thread thread_;
};

}  // namespace stator::simulated
