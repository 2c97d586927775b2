// RecentTokens: the ClientRequestTokens of transactions that this node saw committed without a claim, each with what its request
// was. Version 0.2.0 knows no claims, so this is all that detects a reused token with another first item until an upgrade from it
// is finalized. Thread-safe.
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

  void committed(const Id& transaction, const Id& digest, model::TableId home, uint64_t now_micros) {
    const os::MutexLock lock(mutex_);
    if (known_.insert_or_assign(transaction, Request{digest, home, now_micros}).second) order_.push_back(transaction);
    while (order_.size() > kRecentTokensMax || (!order_.empty() && is_old(known_.at(order_.front()), now_micros))) {
      known_.erase(order_.front());
      order_.pop_front();
    }
  }
  // Whether it was used for another request. `oldest_table` is as in net::CallContext.
  bool contradicts(const Id& transaction, const Id& digest, uint64_t now_micros, model::TableId oldest_table) const {
    const os::MutexLock lock(mutex_);
    const auto known = known_.find(transaction);
    if (known == known_.end() || known->second.home < oldest_table) return false;
    return !is_old(known->second, now_micros) && known->second.digest != digest;
  }

 private:
  struct Request {
    Id digest{};
    model::TableId home;
    uint64_t at_micros = 0;
  };
  static bool is_old(const Request& request, uint64_t now_micros) { return request.at_micros + 600'000'000 < now_micros; }

  mutable os::Mutex mutex_;
  std::unordered_map<Id, Request, cluster::RequestIdHash> known_ GUARDED_BY(mutex_);
  std::deque<Id> order_ GUARDED_BY(mutex_);
};

}  // namespace stator::actors
