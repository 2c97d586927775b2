// Nodes never hand units to each other, so a lost message or a lost node can neither destroy nor duplicate any.
#include "cluster/capacity/shared_bucket.h"

#include <algorithm>
#include <iterator>

namespace stator::cluster {

void SharedBucket::set_rates(uint64_t rate, uint64_t share_rate, uint64_t now_micros) {
  share_rate_ = share_rate;
  if (share_) share_->set_rate(share_rate, now_micros);
  const uint64_t before = whole_.rate();
  whole_.set_rate(rate, now_micros);
  if (whole_.rate() == before) return;
  // A moment's use at a high rate would empty the bucket of a low one, so peers must not charge it at the new rate.
  half_units_ = 0;
  counted_since_ = now_micros;
  closed_until_ = 0;
  loan_ = std::min(loan_, loan_max());
}

TokenBucket& SharedBucket::share(uint64_t now_micros) { return share_ ? *share_ : share_.emplace(share_rate_, now_micros); }

bool SharedBucket::admits(uint64_t now_micros) {
  return now_micros >= closed_until_ && whole_.admits(now_micros) && (share(now_micros).admits(now_micros) || loan_ > 0);
}

void SharedBucket::take(uint64_t half_units, uint64_t now_micros) {
  whole_.take(half_units, now_micros);
  half_units_ += half_units;
  if (share(now_micros).admits(now_micros) || loan_ <= 0) return share(now_micros).take(half_units, now_micros);
  const bool exhausts = half_units > static_cast<uint64_t>(loan_) / TokenBucket::kHalfUnit;
  loan_ = exhausts ? 0 : loan_ - static_cast<int64_t>(half_units * TokenBucket::kHalfUnit);
}

LimitUse SharedBucket::use(uint64_t now_micros) const {
  return {id_, whole_.rate(), half_units_, now_micros - std::min(now_micros, counted_since_), whole_.level(now_micros)};
}

bool SharedBucket::receive(const LimitUse& use, const LimitReport& previous, uint64_t now_micros) {
  if (use.rate != whole_.rate()) return false;  // one of the two nodes has yet to learn of an UpdateTable
  // The peer may know of nodes whose reports do not arrive here. Its level is not copied, since it also includes use that
  // other reports are about to charge.
  if (use.level < 0) {
    const auto micros = static_cast<uint64_t>(-(use.level + 1)) / use.rate;
    closed_until_ = std::max(closed_until_, now_micros + std::min(micros, kBurstSeconds * 1'000'000));
  }
  const bool continues = previous.received_micros != 0 && now_micros <= previous.received_micros + kLimitReportValidMicros;
  const LimitUse* before = continues ? previous.find(id_) : nullptr;
  const bool same_count = before != nullptr && before->rate == use.rate && before->age_micros <= use.age_micros &&
                          before->half_units <= use.half_units;
  if (!same_count && use.age_micros > kLimitReportValidMicros) {
    // This node has just started, was cut off, or has just learned of the table. It cannot tell when the peer's units were used.
    whole_.lower_to(use.level, now_micros);
    return false;
  }
  const uint64_t added = use.half_units - (same_count ? before->half_units : 0);
  whole_.take(added, now_micros);
  return added != 0;
}

void SharedBucket::renew_loan(std::span<const LimitReport* const> leaders, uint64_t now_micros) {
  // The lowest level counts. Otherwise this node could keep a peer whose level is a little lower at zero for good.
  int64_t lowest = whole_.level(now_micros);
  for (const LimitReport* leader : leaders) {
    if (leader->received_micros <= renewed_at_) return;
    const LimitUse* use = leader->find(id_);
    if (use != nullptr && use->rate == whole_.rate()) lowest = std::min(lowest, use->level);
  }
  renewed_at_ = now_micros;
  // Each leader can spend two loans before the others know of the first.
  const int64_t part = lowest / (2 * (std::ssize(leaders) + 1));
  loan_ = share_ && share_->level(now_micros) < loan_max() ? std::min(part, loan_max()) : 0;
}

}  // namespace stator::cluster
