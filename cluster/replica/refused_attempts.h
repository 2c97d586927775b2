// RefusedAttempts: the repeated writes that a leader has just refused for the moment, for example by throttling. Their clients
// are told that nothing was written, so an earlier attempt that is still on its way has to be refused too. Unlike a final
// refusal, this one is not logged, because the client's next attempt has the same id and may succeed. Pure; belongs to one term.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <unordered_map>
#include <utility>

#include "api/error.h"
#include "cluster/log/command.h"
#include "cluster/log/request_ids.h"

namespace stator::cluster {

// A node starts no write after five seconds, and carries none to a leader after five more.
inline constexpr uint64_t kRefusedAttemptMicros = 10'000'000;
inline constexpr size_t kRefusedAttemptsMax = 16'384;

class RefusedAttempts {
 public:
  void add(const Command& command, const api::Error& error, uint64_t now_micros) {
    const bool has_earlier_copies = command.attempt > 1 || (command.attempt == 1 && command.repeated);
    if (!command.id || !has_earlier_copies) return;
    while (!order_.empty() && (order_.size() >= kRefusedAttemptsMax || is_old(refused_.at(order_.front()), now_micros))) {
      refused_.erase(order_.front());
      order_.pop_front();
    }
    const bool is_new = refused_.insert_or_assign(*command.id, Refused{command.attempt, now_micros, error}).second;
    if (is_new) order_.push_back(*command.id);
  }

  // The error of the same or a later attempt of this write, or null. It is valid until the next add().
  const api::Error* find(const Command& command, uint64_t now_micros) const {
    if (refused_.empty() || !command.id || command.attempt == 0) return nullptr;
    const auto found = refused_.find(*command.id);
    if (found == refused_.end() || is_old(found->second, now_micros)) return nullptr;
    return command.attempt <= found->second.attempt ? &found->second.error : nullptr;
  }

 private:
  struct Refused {
    uint8_t attempt = 0;
    uint64_t at_micros = 0;
    api::Error error;
  };
  static bool is_old(const Refused& refused, uint64_t now_micros) {
    return refused.at_micros + kRefusedAttemptMicros < now_micros;
  }

  std::unordered_map<RequestId, Refused, RequestIdHash> refused_;
  std::deque<RequestId> order_;
};

}  // namespace stator::cluster
