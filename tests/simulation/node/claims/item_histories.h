// ItemHistories: what responses have claimed about items, and what strong reads have returned. It finds a refused write that
// took effect, a token that was applied for two requests, and an item whose history is not linearizable.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "tests/simulation/node/claims/item_calls.h"
#include "tests/simulation/replica/linearizability.h"

namespace stator::simulated::claims {

class ItemHistories {
 public:
  // The simulated time, but later than each earlier result: a call that follows a response must not overlap with it.
  uint64_t moment();

  // Both take the moment before the request was sent, and are called when its response has come. Each write has its own number.
  void add_write(const WriteCall& call, const WriteResponse& response, uint64_t called);
  void add_read(const ItemName& item, const ItemRead& read, uint64_t called);

  std::vector<ItemName> items() const;
  size_t operations_on(const ItemName& item) const;

  // Returns the number of violations and an example, for each kind of them. Empty: there is none.
  // REQUIRES: no call is under way.
  std::string violations();
  // The histories that violations() has given up, because too many of their writes overlap.
  size_t undecided() const { return undecided_; }

 private:
  struct Event {
    replica_simulation::Operation operation;
    Claim claim = Claim::kMade;
    std::string text;  // the kind of request, and the response to a write
  };
  using Findings = std::map<std::string, std::vector<std::string>>;  // by kind

  bool took_effect(const Event& event) const;
  void check_item(const ItemName& item, const std::vector<Event>& events, Findings& findings);
  void check_tokens(Findings& findings) const;

  uint64_t last_moment_ = 0;
  size_t undecided_ = 0;
  std::map<ItemName, std::vector<Event>> events_;
  std::set<int> returned_;                                         // the numbers of the writes that a read has shown
  std::map<std::string, std::vector<std::vector<Event>>> tokens_;  // the writes of each request that had the token
};

}  // namespace stator::simulated::claims
