// GetShardIterator: a place in a shard, to read from within 15 minutes. Made by the leader of the shard's partition, since only
// it knows what is the latest. Source: API_streams_GetShardIterator. Pure.
#pragma once

#include "api/operation.h"
#include "api/operations/shared/stream_request.h"

namespace stator::api {

// In a request of the type AT_TIMESTAMP, asks whether all records from that time on are still there. The answer has it if so.
inline constexpr std::string_view kCompleteMember = "Stator-Complete";

struct GetShardIteratorRequest : StreamRequest {
  enum class From : uint8_t { kTrimHorizon, kLatest, kAt, kAfter, kTime };
  model::ShardName shard;
  From from = From::kTrimHorizon;
  StreamPlace place;   // kAt, kAfter
  model::Stamp stamp;  // kTime
  bool asks_if_complete = false;
};

class GetShardIterator final : public StreamOperation {
 public:
  std::string_view name() const override { return "GetShardIterator"; }
  const Shape& input() const override;
  bool consistent() const override { return true; }
  model::PartitionId partition(const Request& request) const override {
    return static_cast<const GetShardIteratorRequest&>(request).shard.partition;
  }
  Result<Answer> evaluate(const model::Table& table, const ChangeView& changes, const Request& request,
                          model::Stamp now) const override;
  void write_answer(const Request& request, const Answer& answer, json::Writer& out) const override;

 protected:
  Result<std::shared_ptr<Request>> read(const json::Value& body) const override;
};

extern const GetShardIterator kGetShardIterator;

}  // namespace stator::api
