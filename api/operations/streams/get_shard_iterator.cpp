// GetShardIterator. The messages and their order are those that ExtendDB measured on the service. Pure.
#include "api/operations/streams/get_shard_iterator.h"

#include <algorithm>

#include "api/operations/shared/common.h"
#include "api/operations/shared/static_answer.h"
#include "api/operations/streams/seeded_stream.h"
#include "api/shapes/stream_shapes.h"

namespace stator::api {
namespace {

using namespace shapes;
using From = GetShardIteratorRequest::From;

constexpr Member kGetShardIteratorMembers[] = {
    {"StreamArn", &kStreamArn, kRequired},
    {"ShardId", &kShardId, kRequired},
    {"ShardIteratorType", &kShardIteratorType, kRequired},
    {"SequenceNumber", &kSequenceNumber},
    {"Timestamp", &kTimestamp},
};
constexpr Shape kGetShardIteratorInput = structure_of("GetShardIteratorInput", kGetShardIteratorMembers);

From from_of(std::string_view type) {
  if (type == "TRIM_HORIZON") return From::kTrimHorizon;
  if (type == "LATEST") return From::kLatest;
  if (type == "AT_SEQUENCE_NUMBER") return From::kAt;
  if (type == "AFTER_SEQUENCE_NUMBER") return From::kAfter;
  return From::kTime;
}

// How far ahead of the server's clock a Timestamp may be.
constexpr uint64_t kTimestampLeadMicros = 1'000'000;

// Seconds, perhaps with a fraction.
std::optional<model::Stamp> read_timestamp(const json::Value& body) {
  constexpr double kFarFuture = 1e12;
  const auto value = json::member(body, "Timestamp");
  double seconds = 0;
  if (!value || value->get_double().get(seconds) != simdjson::SUCCESS || !(seconds >= 0)) return std::nullopt;
  return model::Stamp{static_cast<uint64_t>(std::min(seconds, kFarFuture) * 1e6)};
}

Failure foreign_sequence_number() {
  return validation_error(ErrorCause::kStreamPosition, "Invalid SequenceNumber for the shard");
}

// Whether the number is that of a record of another history: one that was lost when the data folder was put back from a copy.
// Clients may add one to a number, or subtract one.
bool is_of_other_history(const ChangeView& changes, StreamPlace place) {
  if (place.ordinal < kFirstTaggedOrdinal || place.ordinal == kOrdinalLast) return false;
  if (place.index < changes.begin()) return place > changes.complete_from();  // no deleted record had such a number
  bool found = false;
  const auto read = changes.read(place.index, place.index, [&](const ChangeRecord& record) {
    found = record.ordinal + 1 >= place.ordinal && record.ordinal <= place.ordinal + 1;
    return !found;
  });
  return read.ok() && !found;
}

// The member that the iterator's type needs, and neither of the others.
Result<void> read_iterator_start(const json::Value& body, GetShardIteratorRequest& request) {
  const auto number = read_text(body, "SequenceNumber");
  const bool numbered = request.from == From::kAt || request.from == From::kAfter;
  if (numbered && !number) return invalid_parameters("SequenceNumber cannot be null");
  if (request.from == From::kTime) {
    const auto stamp = read_timestamp(body);
    if (!stamp) return invalid_parameters("Valid timestamp must be provided when the iterator type is AT_TIMESTAMP");
    request.stamp = *stamp;
    request.asks_if_complete = json::member(body, kCompleteMember).has_value();
  } else if (json::member(body, "Timestamp")) {
    return invalid_parameters("Timestamp should not be passed for this iterator type");
  }
  if (!number) return {};
  if (!numbered) return invalid_parameters("SequenceNumber should not be passed for this iterator type");
  const auto place = parse_sequence_number(*number);
  if (!place) return foreign_sequence_number();
  request.place = *place;
  return {};
}

}  // namespace

constinit const GetShardIterator kGetShardIterator;

const Shape& GetShardIterator::input() const { return kGetShardIteratorInput; }

Result<std::shared_ptr<Request>> GetShardIterator::read(const json::Value& body) const {
  auto request = std::make_shared<GetShardIteratorRequest>();
  if (auto done = read_stream_arn(*read_text(body, "StreamArn"), *request); !done) return Failure(done.error());
  request->from = from_of(*read_text(body, "ShardIteratorType"));
  if (auto done = read_iterator_start(body, *request); !done) return Failure(done.error());
  const auto shard = model::parse_shard_id(*read_text(body, "ShardId"));
  if (!shard) return shard_not_found();
  request->shard = *shard;
  return std::shared_ptr<Request>(std::move(request));
}

Result<Answer> GetShardIterator::evaluate(const model::Table& table, const ChangeView& stored, const Request& request,
                                          model::Stamp now) const {
  const auto& asked = static_cast<const GetShardIteratorRequest&>(request);
  const auto seeded = seeded_view(table, asked.label, stored);
  const ChangeView& changes = seeded ? *seeded : stored;
  const auto found = find_shard(table, changes, asked.label, asked.shard.number);
  if (!found) return Failure(found.error());
  const model::StreamShard& shard = **found;
  const StreamPlace start{shard.first, 0};
  const StreamPlace first_kept{changes.begin(), 0};
  const StreamPlace complete_from = changes.complete_from();
  const StreamPlace horizon = complete_from > start ? std::max(first_kept, complete_from) : start;
  const StreamPlace end{shard.open() ? changes.applied() + 1 : shard.last + 1, 0};
  StreamPlace place = horizon;
  switch (asked.from) {
    case From::kTrimHorizon:
      break;
    case From::kLatest:
      place = std::max(end, horizon);
      break;
    case From::kAt:
    case From::kAfter: {
      // The shard's own starting number is valid before it has records, and so is a lower one.
      if (asked.place > start && asked.place >= std::max(end, horizon)) return foreign_sequence_number();
      place = std::max(asked.place, start);
      if (is_of_other_history(changes, place)) return foreign_sequence_number();
      // Only a record that exists is passed over: the first one to come may get the starting number.
      if (asked.from == From::kAfter && place == asked.place && place < end) ++place.ordinal;
      if (place < complete_from) return trimmed_data_access();
      place = std::max(place, horizon);
      break;
    }
    case From::kTime: {
      if (asked.stamp.micros > now.micros + kTimestampLeadMicros && asked.stamp > changes.applied_stamp())
        return invalid_parameters("Timestamp parameter cannot be greater than the current timestamp");
      const auto index = changes.find(asked.stamp);
      if (!index) return Failure(index.error());
      // Where all that is left is at or after a time that has passed the retention, the place is the horizon itself. That
      // reads the same, and tells a consumer group that what was trimmed may have been after its time.
      if (asked.stamp < changes.horizon()) {
        const auto oldest = changes.find(model::Stamp{});
        if (!oldest) return Failure(oldest.error());
        if (*oldest == *index) break;
      }
      place = std::clamp(StreamPlace{index->value_or(end.index), 0}, horizon, std::max(end, horizon));
      break;
    }
  }
  StaticAnswer answer;
  json::Writer out(answer.json);
  out.begin_object();
  out.key("ShardIterator").string(encode_iterator({asked.stream_arn, asked.shard, place, iterator_time(changes, now)}));
  const bool complete = asked.stamp > changes.applied_stamp() || (asked.stamp >= changes.horizon() && !changes.trims_early());
  if (asked.asks_if_complete && complete) out.key(kCompleteMember).boolean(true);
  out.end_object();
  return Answer(std::move(answer));
}

void GetShardIterator::write_answer(const Request&, const Answer& answer, json::Writer& out) const {
  write_static_answer(answer, out);
}

}  // namespace stator::api
