// StreamLookahead: reads one stream from a group's positions up to the present, again and again, without moving those positions.
// A shard comes before its children, so the records of an item are in order. Blocking; one thread.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "consumers/shard_reader.h"

namespace stator::consumers {

// Returns a lease without an owner. Its position is behind all writes that the shard has applied.
model::Result<ShardLease, ServiceError> lease_at_end(ClusterApi& client, const ListedShard& shard);

class StreamLookahead {
 public:
  // `client` outlives it. A shard without a lease is read from its beginning.
  StreamLookahead(ClusterApi& client, std::string stream_arn, std::vector<ShardLease> leases)
      : client_(client), stream_(std::move(stream_arn)), leases_(std::move(leases)) {}

  // Visits at most one page. Returns true at the end of a round: it has then visited all writes from before the round's first
  // call. After an error it may be called again. It fails if the stream is off.
  model::Result<bool, ServiceError> advance(const RecordSource::Visit& visit);

 private:
  model::Result<void, ServiceError> begin_round();
  // Returns whether the shard is done with for this round.
  model::Result<bool, ServiceError> read_page(const ListedShard& shard, const RecordSource::Visit& visit);

  ClusterApi& client_;
  const std::string stream_;
  const std::vector<ShardLease> leases_;
  std::map<std::string, std::unique_ptr<ShardReader>> readers_;  // by shard; null: it is finished
  std::deque<ListedShard> round_;                                // the shards that are left
  std::optional<api::StreamPlace> goal_;                         // in the first of them, if that is open
  int stalls_ = 0;                                               // reads in a row that did not move
};

}  // namespace stator::consumers
