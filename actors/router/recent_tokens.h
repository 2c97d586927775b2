// RecentTokens: the ClientRequestTokens of transactions that this node saw committed of late, each with what its request was. A
// token that comes again with another request and another first item is looked for where nobody knows it: this node may.
// Thread-safe.
#pragma once

#include <cstdint>
#include <deque>
#include <unordered_map>
#include <utility>

#include "api/internal/transaction_step.h"
#include "cluster/log/request_ids.h"
#include "os/mutex.h"

namespace stator::actors {

inline constexpr size_t kRecentTokensMax = 100'000;

class RecentTokens {
 public:
  using Id = api::TransactionId;

  void committed(const Id& transaction, const Id& digest, uint64_t now_micros) {
    const os::MutexLock lock(mutex_);
    if (known_.insert_or_assign(transaction, Request{digest, now_micros}).second) order_.push_back(transaction);
    while (order_.size() > kRecentTokensMax || (!order_.empty() && is_old(known_.at(order_.front()), now_micros))) {
      known_.erase(order_.front());
      order_.pop_front();
    }
  }
  // Whether it was used for another request. A mistake that is not known here goes untold, and does no harm.
  bool contradicts(const Id& transaction, const Id& digest, uint64_t now_micros, uint64_t since_micros = 0) const {
    const os::MutexLock lock(mutex_);
    const auto known = known_.find(transaction);
    if (known == known_.end() || known->second.at_micros < since_micros) return false;
    return !is_old(known->second, now_micros) && known->second.digest != digest;
  }

 private:
  struct Request {
    Id digest{};
    uint64_t at_micros = 0;
  };
  static bool is_old(const Request& request, uint64_t now_micros) { return request.at_micros + 600'000'000 < now_micros; }

  mutable os::Mutex mutex_;
  std::unordered_map<Id, Request, cluster::RequestIdHash> known_ GUARDED_BY(mutex_);
  std::deque<Id> order_ GUARDED_BY(mutex_);
};

}  // namespace stator::actors
