// An open shard is read up to a LATEST iterator, so a round ends however fast the table is written to.
#include "consumers/stream_lookahead.h"

#include <algorithm>

#include "api/json_fields.h"
#include "consumers/group_streams.h"

namespace stator::consumers {

model::Result<ShardLease, ServiceError> lease_at_end(ClusterApi& client, const ListedShard& shard) {
  std::string request;
  api::json::Writer out(request);
  out.begin_object().key("StreamArn").string(shard.stream).key("ShardId").string(shard.id);
  out.key("ShardIteratorType").string("LATEST").end_object();
  const auto response = client.call("GetShardIterator", request);
  if (!response) return model::Failure(response.error());
  api::json::Parser parser;
  const auto body = parser.parse(*response);
  ShardLease lease{shard.id, shard.stream, {}, 0, {}};
  lease.iterator = body ? api::json::text_field(*body, "ShardIterator").value_or("") : "";
  const auto iterator = api::decode_iterator(lease.iterator);
  if (!iterator) return model::Failure(ServiceError{"UnknownError", "the response has no iterator of a Stator server"});
  // The highest number that a record before the iterator can have.
  const api::StreamPlace next = iterator->place;
  if (next.ordinal != 0) lease.place = api::sequence_number({next.index, next.ordinal - 1});
  if (next.ordinal == 0 && next.index != 0) lease.place = api::sequence_number({next.index - 1, api::kOrdinalLast});
  return lease;
}

model::Result<void, ServiceError> StreamLookahead::begin_round() {
  auto shards = list_shards_of(client_, stream_);
  if (!shards) return model::Failure(shards.error());
  if (shards->empty() || std::ranges::any_of(*shards, &ListedShard::stream_disabled))
    return model::Failure(ServiceError{"NoStream", "the table's stream is off"});
  for (ListedShard& shard : *shards) {
    const auto [reader, is_new] = readers_.try_emplace(shard.id);
    const auto lease = is_new ? std::ranges::find(leases_, shard.id, &ShardLease::shard) : leases_.end();
    if (is_new && (lease == leases_.end() || !lease->over())) {
      // The group meets any gap again when it reads these records itself, and counts it then.
      ShardReader::Options options{shard, {}, {}, false, [](const std::string&) {}, [] { return GroupTable::Done(); }, true};
      if (lease != leases_.end()) options.lease.place = lease->place;
      reader->second = std::make_unique<ShardReader>(client_, std::move(options));
    }
    if (reader->second) round_.push_back(std::move(shard));
  }
  return {};
}

model::Result<bool, ServiceError> StreamLookahead::read_page(const ListedShard& shard, const RecordSource::Visit& visit) {
  constexpr size_t kPageRecords = 1'000;
  constexpr int kStallsMax = 3;
  std::unique_ptr<ShardReader>& reader = readers_.at(shard.id);
  if (!goal_ && shard.ended == 0) {
    const auto end = lease_at_end(client_, shard);
    if (!end) return model::Failure(end.error());
    goal_ = iterator_place(end->iterator);
  }
  const api::StreamPlace before = iterator_place(reader->iterator());
  if (!reader->ended()) {
    if (auto read = reader->read(kPageRecords, visit); !read) return model::Failure(read.error());
  }
  if (reader->ended()) {
    // Its children may have writes of this round, so they have to be listed first.
    if (shard.ended == 0) return model::Failure(ServiceError{"UnknownError", "a shard has ended, and has no children yet"});
    reader.reset();
    return true;
  }
  const api::StreamPlace after = iterator_place(reader->iterator());
  if (goal_ && after >= *goal_ && !reader->saw_end()) return true;
  stalls_ = after == before ? stalls_ + 1 : 0;
  if (stalls_ > kStallsMax) return model::Failure(ServiceError{"UnknownError", "a replica of the stream is behind"});
  return false;
}

model::Result<bool, ServiceError> StreamLookahead::advance(const RecordSource::Visit& visit) {
  if (round_.empty()) {
    if (auto begun = begin_round(); !begun) return model::Failure(begun.error());
    if (round_.empty()) return model::Failure(ServiceError{"UnknownError", "the stream lists no open shard"});
  }
  const auto finished = read_page(round_.front(), visit);
  if (finished && !*finished) return false;
  goal_.reset();
  stalls_ = 0;
  if (!finished) {
    round_.clear();  // the shard may have closed or expired
    return model::Failure(finished.error());
  }
  round_.pop_front();
  return round_.empty();
}

}  // namespace stator::consumers
