// SharedBucket is one node's view of a throughput limit that all leaders of a table draw on. docs/internals/load.md explains the
// design and its bounds. A request is admitted if the whole table has units left, and this node has some in its share or its
// loan.
//
//   the whole   fills at the table's rate, and is charged for what this node admits and what its peers report
//   the share   fills at this node's part of the rate, and needs no messages
//   the loan    is a small part of the whole, which is renewed whenever all other leaders have reported again
//
// Pure; one thread at a time.
#pragma once

#include <cstdint>
#include <optional>
#include <span>

#include "cluster/capacity/token_bucket.h"
#include "cluster/wire/limit_use.h"

namespace stator::cluster {

inline constexpr uint64_t kLimitReportMicros = 200'000;
// Use that is older than this is not charged, because the bucket may have been refilled for it in the meantime.
inline constexpr uint64_t kLimitReportValidMicros = 10'000'000;
// A loan holds at most so many seconds of the table's rate.
inline constexpr uint64_t kLoanSeconds = 2;

class SharedBucket {
 public:
  // The bucket starts full. Rates are in the units of TokenBucket.
  SharedBucket(LimitId id, uint64_t rate, uint64_t share_rate, uint64_t now_micros)
      : id_(id), whole_(rate, now_micros), share_rate_(share_rate), counted_since_(now_micros) {}
  void set_rates(uint64_t rate, uint64_t share_rate, uint64_t now_micros);

  bool admits(uint64_t now_micros);
  void take(uint64_t half_units, uint64_t now_micros);
  bool full(uint64_t now_micros) const { return whole_.full(now_micros) && (!share_ || share_->full(now_micros)); }

  LimitUse use(uint64_t now_micros) const;
  // Charges what a peer has admitted since `previous`, its last report that arrived. Returns whether that was anything.
  bool receive(const LimitUse& use, const LimitReport& previous, uint64_t now_micros);
  // `leaders` has the latest report of each other node that leads a part of the table.
  void renew_loan(std::span<const LimitReport* const> leaders, uint64_t now_micros);

 private:
  TokenBucket& share(uint64_t now_micros);
  int64_t loan_max() const { return static_cast<int64_t>(whole_.rate() * kLoanSeconds * 1'000'000); }

  LimitId id_;
  TokenBucket whole_;
  uint64_t share_rate_;
  std::optional<TokenBucket> share_;  // is created by this node's first request, when its part is known
  int64_t loan_ = 0;                  // a level, as in TokenBucket
  uint64_t renewed_at_ = 0;
  uint64_t closed_until_ = 0;  // when the debts that peers have reported will be paid
  uint64_t half_units_ = 0;    // admitted here since counted_since_
  uint64_t counted_since_;
};

}  // namespace stator::cluster
