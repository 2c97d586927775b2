// PendingCalls: the calls that wait for an answer, with their deadlines. The link between nodes and the link between regions
// both keep theirs in one. A call is taken out to be ended, so it ends exactly once. Not thread-safe.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "net/link/link.h"
#include "net/link/link_reader.h"

namespace stator::net {

struct PendingCall {
  CallDone done;
  LinkTime deadline;
};

// `Call` is PendingCall, or is derived from it.
template <class Call>
class PendingCalls {
 public:
  void add(uint64_t correlation, Call call) { calls_.emplace(correlation, std::move(call)); }

  // Null if the call has ended.
  Call* find(uint64_t correlation) {
    const auto found = calls_.find(correlation);
    return found == calls_.end() ? nullptr : &found->second;
  }
  // Nothing if the call has ended.
  std::optional<Call> take(uint64_t correlation) {
    auto call = calls_.extract(correlation);
    return call.empty() ? std::nullopt : std::optional(std::move(call.mapped()));
  }
  template <class Predicate>
  std::vector<Call> take_if(Predicate selects) {
    std::vector<Call> taken;
    for (auto at = calls_.begin(); at != calls_.end();) {
      const auto call = at++;
      if (selects(call->second)) taken.push_back(std::move(calls_.extract(call).mapped()));
    }
    return taken;
  }
  std::vector<Call> take_late(LinkTime now) {
    return take_if([now](const Call& call) { return now >= call.deadline; });
  }
  std::vector<Call> take_all() {
    return take_if([](const Call&) { return true; });
  }

  bool empty() const { return calls_.empty(); }
  auto begin() { return calls_.begin(); }
  auto end() { return calls_.end(); }

 private:
  std::unordered_map<uint64_t, Call> calls_;  // by correlation
};

// What the response with this kind and body means to the caller.
inline model::Result<LinkBody, CallError> result_of_response(uint16_t kind, std::string body) {
  if (kind == kReplyRefused) return model::Failure(CallError{CallError::Kind::kRefused, std::move(body)});
  if (kind == kReplyLost) return model::Failure(CallError{CallError::Kind::kLost, std::move(body)});
  return std::make_shared<const std::string>(std::move(body));
}

}  // namespace stator::net
