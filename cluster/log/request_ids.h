// RequestIds: what a partition remembers of answered writes, so that a retry applies once
// (docs/internals/protocols.md, protocol 9).
//
// The SDKs send amz-sdk-invocation-id, the same over all attempts of one call. Hashed with caller and body it
// is the request id that the log entry carries; every replica that applies the entry remembers the outcome. Here are those of
// the last minute, bounded in memory; request_history.h has the others. A first attempt that was refused is not remembered: it
// changed nothing, and nobody tries it again. A later attempt that was refused is, since an earlier one may still come. Built
// from applied entries, and aged by their stamps, so that all replicas know the same ones. Pure; belongs to one replica.
#pragma once

#include <array>
#include <cstdint>
#include <cstring>
#include <deque>
#include <limits>
#include <optional>
#include <unordered_map>

#include "api/answer.h"
#include "cluster/log/kept_outcome.h"
#include "model/ids.h"
#include "raft/entry.h"

namespace stator::cluster {

using RequestId = std::array<uint8_t, 16>;

struct RequestIdHash {
  // A client's id is a hash itself. Those that a node makes differ in the second half alone: in a number that it counts.
  // Quick and noexcept: so the table does not keep hashes beside the ids.
  size_t operator()(const RequestId& id) const noexcept {
    uint64_t halves[2];
    std::memcpy(halves, id.data(), sizeof halves);
    return static_cast<size_t>(halves[0] ^ (halves[1] * 0x9E3779B97F4A7C15ULL >> 20));
  }
};

inline constexpr uint64_t kRequestIdRetentionMicros = 300'000'000;  // what protocol 9 promises
inline constexpr uint64_t kRequestIdMemoryMicros = 60'000'000;      // in memory, where the disk has them too
// Of memory, a partition: 43,000 writes that return nothing, which is a minute of 700 a second.
inline constexpr size_t kRequestIdBytesMax = 4 * 1024 * 1024;
// Of one request, beside what its outcome allocates: its node in the map, as malloc rounds it (64), its place in the map's table
// (8 to 16) and in the queue (8).
inline constexpr size_t kRequestIdEntryBytes = 96;

class RequestIds {
 public:
  explicit RequestIds(size_t bytes_max = kRequestIdBytesMax) : bytes_max_(bytes_max) {}

  struct Remembered {
    model::Stamp stamp;  // of the entry at `index`
    raft::Index index = 0;
    KeptOutcome outcome;
  };

  // Only requests up to this index may go before their retention is over: the disk has them. All, where it was never said.
  void on_disk(raft::Index index) { on_disk_ = index; }

  // Null where the id is unknown or forgotten. Valid until the next remember() or forget_before().
  const Remembered* find(const RequestId& id) const;
  // Forgets what the stamp makes too old. Requires a stamp not below those remembered
  // before. Returns what counts: the first outcome of the id.
  const Remembered& remember(const RequestId& id, model::Stamp stamp, raft::Index index,
                api::Result<api::Answer> outcome);
  // Forgets what is too old, seen from `now`, as an entry stamped then would: for a log to which nothing is added. What is left
  // when nothing is remembered takes next to no memory.
  void forget_before(model::Stamp now);
  // The log must be kept from this index on, so that a restart can rebuild the ids. nullopt: nothing is
  // remembered.
  std::optional<raft::Index> oldest_index() const { return oldest_index_after(0); }
  // The same, without regard to what was answered up to `index`.
  std::optional<raft::Index> oldest_index_after(raft::Index index) const;
  // Calls visit(id, remembered) for all that was answered above `above` and up to `up_to`, oldest first.
  template <class Visit>
  void visit(raft::Index above, raft::Index up_to, Visit visit) const {
    for (auto at = first_above(above); at != order_.end() && (*at)->second.index <= up_to; ++at)
      visit((*at)->first, (*at)->second);
  }

  void clear();
  // Drops requests that the disk has until `bytes_max` are left.
  void evict(size_t bytes_max);

  size_t bytes() const { return bytes_; }  // of memory, nearly
  size_t size() const { return by_id_.size(); }

 private:
  using ById = std::unordered_map<RequestId, Remembered, RequestIdHash>;
  using Order = std::deque<const ById::value_type*>;
  Order::const_iterator first_above(raft::Index index) const;
  bool may_go() const { return order_.front()->second.index <= on_disk_; }
  void drop_oldest();

  const size_t bytes_max_;
  raft::Index on_disk_ = std::numeric_limits<raft::Index>::max();
  size_t bytes_ = 0;
  ById by_id_;
  Order order_;  // oldest first; they stay in their place until they are erased
};

}  // namespace stator::cluster
