// The messages that other threads send to a partition's leader.
#include "actors/upkeep/upkeep_port.h"

#include <algorithm>

namespace stator::actors {

void UpkeepPort::tick(UpkeepTime now) {
  if (now < next_tick_.load()) return;
  next_tick_ = kNeverDue;  // until the leader has handled this one
  mailbox_->push(UpkeepTick{});
}

void UpkeepPort::set_desired_split(raft::Term term, std::optional<cluster::Split> split, uint32_t range_epoch) {
  known_range_epoch_ = range_epoch;
  if (term == 0) return;
  mailbox_->push(DesiredSplit{term, split ? std::make_shared<const cluster::Split>(std::move(*split)) : nullptr});
}

net::Done UpkeepPort::after_indexes(net::Done done) {
  if (!holds_answers_) return done;
  return [self = shared_from_this(), done = std::move(done)](api::Result<api::Answer> result) mutable {
    const raft::Index index = self->unindexed_;
    if (!result.ok() || index == 0) return done(std::move(result));
    auto answer = [done = std::move(done), result = std::move(result)]() mutable { done(std::move(result)); };
    self->mailbox_->push(AwaitIndexes{index, std::move(answer)});
  };
}

std::string UpkeepPort::lane_report() const {
  const auto report = report_.get();
  return *report ? cluster::encode_partition_report(**report) : std::string();
}

std::chrono::duration<double> UpkeepPort::lag() const {
  const UpkeepTime now = UpkeepClock::now();
  return now - std::min(now, oldest_mark_.load());
}

}  // namespace stator::actors
