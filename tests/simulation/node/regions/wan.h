// Wan: the simulated network between regions, and each process' net::RegionTransport over it. Unlike a TCP connection it loses,
// repeats and reorders requests, and delivers some a minute late, since a request may wait for long inside either region.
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
  // Sees each request when it is sent, and each answer when it is given.
  struct Taps {
    std::function<void(const std::string& from, const std::string& to, net::RegionMessage, const std::string& body)> request;
    std::function<void(const std::string& by, net::RegionMessage, const std::string& body)> answer;
  };
  explicit Wan(Taps taps);
  // Requires that all nodes have stopped.
  ~Wan();

  // For the process that `host` is about to start. Valid as long as this.
  net::RegionTransport& new_transport(const std::string& region, Host& host);

  // One direction; cuts may overlap, and each is healed by itself.
  void cut(const std::string& from, const std::string& to) { cuts_.emplace(from, to); }
  void heal(const std::string& from, const std::string& to) { cuts_.erase(cuts_.find({from, to})); }
  // Delivers up to so many batches of the past once more.
  void replay_batches(size_t count);

  Nanos delay_max = 2 * kMillisecond;  // one way
  uint64_t mishaps = 0;                // of 1,000 messages: so many are lost, and as many requests come again much later

 private:
  class End;
  struct Call;
  struct Message {
    std::string from;
    std::string to;
    net::RegionMessage kind;
    net::LinkBody body;
  };

  void send(const Message& message, const std::shared_ptr<Call>& call, std::chrono::milliseconds timeout);
  // `call` is null for a copy that nobody waits for.
  void deliver(const Message& message, const std::shared_ptr<Call>& call);
  void answer(const Message& message, const std::shared_ptr<Call>& call, model::Result<std::string, std::string> result);
  bool is_cut(const std::string& from, const std::string& to) const { return cuts_.contains({from, to}); }
  Nanos delay() const { return draw_between(delay_max / 4, delay_max); }
  void after(Nanos delay, std::function<void()> event);
  void run_events();

  const Taps taps_;
  std::vector<std::unique_ptr<End>> ends_;
  std::multiset<std::pair<std::string, std::string>> cuts_;
  std::vector<Message> batches_;  // all that were sent
  std::multimap<Nanos, std::function<void()>> events_;
  Thread* idle_ = nullptr;  // the thread of the events, while it waits for the next
  bool ending_ = false;
  std::thread thread_;
};

}  // namespace stator::simulated
