// The table of remembered requests: a hash map for the retry, a queue for the age.
#include "cluster/log/request_ids.h"

#include <algorithm>
#include <utility>

#include "model/assert.h"

namespace stator::cluster {
namespace {

static_assert(sizeof(std::pair<const RequestId, RequestIds::Remembered>) <= 48);

size_t cost(const RequestIds::Remembered& remembered) { return kRequestIdEntryBytes + remembered.outcome.bytes(); }

}  // namespace

const RequestIds::Remembered* RequestIds::find(const RequestId& id) const {
  auto it = by_id_.find(id);
  return it == by_id_.end() ? nullptr : &it->second;
}

const RequestIds::Remembered& RequestIds::remember(const RequestId& id, model::Stamp stamp, raft::Index index,
                                                   api::Result<api::Answer> outcome) {
  STATOR_ASSERT(order_.empty() || order_.back()->second.stamp <= stamp,
                "entries are applied in order of their stamps");
  forget_before(stamp);
  auto [it, inserted] = by_id_.try_emplace(id, Remembered{stamp, index, KeptOutcome(std::move(outcome))});
  if (!inserted) return it->second;  // a second entry under one id
  order_.push_back(&*it);
  bytes_ += cost(it->second);
  while (bytes_ > bytes_max_ && order_.size() > 1 && may_go()) drop_oldest();
  return it->second;
}

void RequestIds::forget_before(model::Stamp now) {
  if (order_.empty()) return;
  while (!order_.empty()) {
    const uint64_t kept = may_go() ? kRequestIdMemoryMicros : kRequestIdRetentionMicros;
    if (order_.front()->second.stamp.micros + kept >= now.micros) break;
    drop_oldest();
  }
  if (order_.empty()) clear();
}

std::optional<raft::Index> RequestIds::oldest_index_after(raft::Index index) const {
  const auto oldest = first_above(index);
  if (oldest == order_.end()) return std::nullopt;
  return (*oldest)->second.index;
}

RequestIds::Order::const_iterator RequestIds::first_above(raft::Index index) const {
  return std::partition_point(order_.begin(), order_.end(),
                              [index](const ById::value_type* entry) { return entry->second.index <= index; });
}

void RequestIds::evict(size_t bytes_max) {
  if (bytes_ <= bytes_max) return;
  while (bytes_ > bytes_max && may_go()) drop_oldest();
  // The table of a replica that once had more room would otherwise keep its size.
  if (by_id_.bucket_count() > 8 * by_id_.size() + 1024) by_id_.rehash(0);
}

void RequestIds::clear() {
  by_id_ = ById();  // which gives its table back too
  order_.clear();
  bytes_ = 0;
}

void RequestIds::drop_oldest() {
  const ById::value_type& oldest = *order_.front();
  bytes_ -= cost(oldest.second);
  const RequestId id = oldest.first;  // of its own: the entry's goes with it
  order_.pop_front();
  by_id_.erase(id);
}

}  // namespace stator::cluster
