// IdClaims: the processes that are waiting to take over the id of a node at another address. Only the leader of group 0 knows
// them. They keep asking, so a new leader soon does too. The metadata actor writes, and any thread may read.
#pragma once

#include <cstdint>
#include <vector>

#include "actors/runtime/clock.h"
#include "cluster/wire/init_messages.h"
#include "os/published.h"

namespace stator::actors {

class IdClaims {
 public:
  void record(const cluster::JoinRequest& request) {
    claims_.update([&](std::vector<Claim>& claims) {
      std::erase_if(claims, [&](const Claim& claim) { return claim.request.self.link_address == request.self.link_address; });
      if (claims.size() == cluster::kMembersMax) claims.erase(claims.begin());
      claims.push_back({request, steady_millis()});
    });
  }

  // Those that have asked for the id recently. One of them may have been admitted since.
  std::vector<cluster::JoinRequest> on(model::NodeId node) const {
    std::vector<cluster::JoinRequest> requests;
    for (const auto claims = claims_.get(); const Claim& claim : *claims) {
      if (claim.request.self.id == node && steady_millis() - claim.asked_millis < kValidMillis) requests.push_back(claim.request);
    }
    return requests;
  }

 private:
  // A claimant asks the nodes of its --join in turn, and each one that is down costs it a timeout.
  static constexpr int64_t kValidMillis = 10'000;

  struct Claim {
    cluster::JoinRequest request;
    int64_t asked_millis = 0;
  };
  os::Published<std::vector<Claim>> claims_;
};

}  // namespace stator::actors
