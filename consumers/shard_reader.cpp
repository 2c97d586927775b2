// Iterators and pages of a shard.
#include "consumers/shard_reader.h"

#include <algorithm>

#include "api/json_fields.h"
#include "api/operations/streams/get_records.h"
#include "api/operations/streams/get_shard_iterator.h"
#include "consumers/nested_object.h"
#include "model/clock_runs.h"

namespace stator::consumers {
namespace {

constexpr double kClockJumpSeconds = model::kClockJumpMicros / 1e6;

bool is_trimmed(const ServiceError& error) { return error.type == "TrimmedDataAccessException"; }

// Clients can write the group's rows, and an iterator of theirs must not lead to another table's stream.
std::string stored_iterator(const ShardLease& lease, const ListedShard& shard) {
  auto decoded = api::decode_iterator(lease.iterator);
  // Another member may have named another region.
  const auto resource = [](std::string_view arn) { return arn.substr(std::min(arn.find('/'), arn.size())); };
  if (!decoded || resource(decoded->arn) != resource(shard.stream) || decoded->shard != model::parse_shard_id(shard.id))
    return {};
  decoded->arn = shard.stream;
  return api::encode_iterator(*decoded);
}

// The server gives no iterator with a shard's last page, which `iterator` has read.
std::string iterator_at_end(const std::string& iterator, const std::string& last, const api::json::Value& page) {
  auto end = api::decode_iterator(iterator);
  const auto record = api::parse_sequence_number(last);
  const auto read_at = api::json::number_field(page, api::kReadAtMember);
  if (!end || !record || !read_at || api::json::objects_field(page, "Records").empty()) return iterator;
  end->place = {record->index, record->ordinal + 1};
  end->made = model::Stamp{*read_at};
  return api::encode_iterator(*end);
}

}  // namespace

// Other refusals have the same type, such as that of a table whose key is disabled. They say nothing about the position.
bool is_invalid_position(const ServiceError& error) {
  return error.cause == api::ErrorCause::kStreamPosition || error.cause == api::ErrorCause::kConstraint;
}

api::StreamPlace iterator_place(const std::string& iterator) {
  const auto decoded = api::decode_iterator(iterator);
  return decoded ? decoded->place : api::StreamPlace();
}

ShardReader::ShardReader(ClusterApi& client, Options options)
    : client_(client),
      options_(std::move(options)),
      last_(options_.lease.place),
      iterator_(options_.polls && !api::decode_iterator(options_.lease.iterator)
                    ? options_.lease.iterator
                    : stored_iterator(options_.lease, options_.shard)) {}

ShardReader::Iterator ShardReader::get_iterator(std::string_view type, bool* complete, double earlier) {
  std::string body;
  api::json::Writer out(body);
  out.begin_object().key("StreamArn").string(options_.shard.stream).key("ShardId").string(options_.shard.id);
  out.key("ShardIteratorType").string(type);
  if (type == "AFTER_SEQUENCE_NUMBER") out.key("SequenceNumber").string(last_);
  if (type == "AT_TIMESTAMP") out.key("Timestamp").raw(std::to_string(owed_since() - earlier));
  if (complete != nullptr) out.key(api::kCompleteMember).boolean(true);
  out.end_object();
  auto answer = client_.call("GetShardIterator", body);
  if (!answer.ok()) return answer;
  api::json::Parser parser;
  const auto page = parser.parse(*answer);
  auto iterator = page.ok() ? api::json::text_field(*page, "ShardIterator") : std::nullopt;
  if (!iterator) return model::Failure(ServiceError{"UnknownError", "the server's answer has no iterator"});
  if (complete != nullptr) *complete = api::json::truth_field(*page, api::kCompleteMember).value_or(false);
  return std::move(*iterator);
}

void ShardReader::note_gap() {
  if (!in_gap_) options_.on_gap(last_.empty() ? "its first records" : "the records after " + last_);
  in_gap_ = true;
}

// TRIM_HORIZON and AT_TIMESTAMP skip what is trimmed without an error, so the places have to be compared.
ShardReader::Iterator ShardReader::first_iterator() {
  const ListedShard& shard = options_.shard;
  const GroupStart& start = options_.start;
  // In this order, what is trimmed between the two calls is noticed too.
  bool complete = false;
  Iterator timed = start.time > 0 ? get_iterator("AT_TIMESTAMP", &complete) : Iterator(std::string());
  const auto is_refused = [](const Iterator& one) { return !one.ok() && one.error().type == "ValidationException"; };
  // The server takes a start that was not in the future for one that is, so a clock was set back. Records that the group is owed
  // may then have any earlier time. The first question rules out a mere difference between the nodes' clocks.
  if (is_refused(timed) && start.time <= start.created + kClockJumpSeconds) {
    timed = get_iterator("AT_TIMESTAMP", nullptr, kClockJumpSeconds);
    if (is_refused(timed)) timed = get_iterator("TRIM_HORIZON");
  }
  if (!timed.ok() || complete) return timed;
  Iterator oldest = get_iterator("TRIM_HORIZON");
  if (!oldest.ok()) return oldest;
  const auto first = api::parse_sequence_number(shard.first);
  const bool trimmed = first && iterator_place(*oldest) > *first;
  if (start.time <= 0) {
    // A new group is not owed what was trimmed before it existed.
    const bool missed = trimmed && (shard.began() >= start.created || options_.lease.epoch > 1 || !last_.empty());
    if (missed) note_gap();
    if (missed || !trimmed || options_.lease.generation.empty()) return oldest;
    // A rewind may be long before the first member starts. If the server takes its time for the future, it was just now.
    timed = get_iterator("AT_TIMESTAMP", &complete);
    if (complete || is_refused(timed)) return oldest;
    if (!timed.ok()) return timed;
  }
  const bool owed = shard.ended == 0 || shard.ended > owed_since();
  if (trimmed && owed && (shard.began() >= owed_since() || iterator_place(*timed) <= iterator_place(*oldest))) note_gap();
  return start.time > 0 ? timed : oldest;
}

ShardReader::Iterator ShardReader::resume() {
  if (!in_gap_) {
    Iterator iterator = last_.empty() ? first_iterator() : get_iterator("AFTER_SEQUENCE_NUMBER");
    if (!iterator.ok() && is_invalid_position(iterator.error()) && !last_.empty()) {
      // The record was lost when the data folder was put back, and the number does not tell where the two histories part.
      iterator = first_iterator();
      if (iterator.ok()) last_.clear();
    }
    if (iterator.ok() || !is_trimmed(iterator.error())) return iterator;
    note_gap();
  }
  return get_iterator("TRIM_HORIZON");
}

model::Result<std::string, ServiceError> ShardReader::get_records(size_t limit, bool tails) {
  std::string body;
  api::json::Writer out(body);
  out.begin_object().key("ShardIterator").string(iterator_).key("Limit").integer(limit);
  if (tails) out.key(api::kTailsMember).boolean(true);
  out.end_object();
  auto response = client_.call((options_.whole ? api::kGetWholeRecords : api::kGetRecords).name(), body);
  // Stator accepts an iterator of any age from a reader that tails.
  const bool expired = !response.ok() && response.error().type == "ExpiredIteratorException";
  if (expired && !tails && api::decode_iterator(iterator_)) return get_records(limit, true);
  return response;
}

model::Result<void, ServiceError> ShardReader::read(size_t limit, const std::function<void(const api::json::Value&)>& visit) {
  if (iterator_.empty()) {
    Iterator iterator = resume();
    if (!iterator.ok()) return model::Failure(std::move(iterator.error()));
    iterator_ = std::move(*iterator);
    return {};
  }
  auto answer = get_records(limit, !options_.polls);
  if (!answer.ok()) {
    const ServiceError& error = answer.error();
    // An iterator says more than a sequence number, so it is kept while the server is away.
    if (is_trimmed(error) || is_invalid_position(error) || error.type == "ExpiredIteratorException") iterator_.clear();
    if (!is_trimmed(error)) return model::Failure(error);
    note_gap();
    return {};
  }
  if (options_.admits && !options_.admits(answer->size())) return {};
  api::json::Parser parser;
  const auto page = parser.parse(*answer);
  // Without this check, any other JSON object, say of a proxy, would read as the shard's end.
  if (!page.ok() || !api::json::member(*page, "Records"))
    return model::Failure(ServiceError{"UnknownError", "the server's answer has no records"});
  std::string next = api::json::text_field(*page, "NextShardIterator").value_or("");
  if (next.empty() && !end_seen_) {
    auto noted = options_.on_end();
    end_seen_ = noted.ok();
    return noted;
  }
  for (const api::json::Value& record : api::json::objects_field(*page, "Records")) {
    const auto change = nested_object(record, "dynamodb");
    if (!change) continue;
    last_ = api::json::text_field(*change, "SequenceNumber").value_or("");
    in_gap_ = false;
    visit(record);
  }
  end_seen_ = false;
  ended_ = next.empty();
  iterator_ = ended_ ? iterator_at_end(iterator_, last_, *page) : std::move(next);
  return {};
}

}  // namespace stator::consumers
