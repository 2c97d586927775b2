// GetRecords. Pure.
#include "api/operations/streams/get_records.h"

#include <algorithm>
#include <cstdio>

#include "api/operations/shared/common.h"
#include "api/operations/shared/static_answer.h"
#include "api/operations/streams/seeded_stream.h"
#include "api/shapes/stream_shapes.h"
#include "api/validation.h"
#include "model/checksum.h"
#include "model/size.h"

namespace stator::api {
namespace {

using namespace shapes;

constexpr Member kGetRecordsMembers[] = {
    {"ShardIterator", &kShardIterator, kRequired},
    {"Limit", &kPositiveIntegerObject},
};
constexpr Shape kGetRecordsInput = structure_of("GetRecordsInput", kGetRecordsMembers);
// Apart from kInput, which is compared with the API's model.
constexpr Shape kOwnFlag = boolean_of("BooleanObject");
constexpr Member kOwnMembers[] = {{kTailsMember, &kOwnFlag}, {kCountsMember, &kOwnFlag}};
constexpr Shape kOwnInput = structure_of("GetRecordsInput", kOwnMembers);

constexpr size_t kPageBytes = 1024 * 1024;
constexpr uint32_t kCountedMax = 2'000;              // a reader's thread has other work, too
constexpr uint64_t kOpenedMarginMicros = 3'000'000;  // the clock of the node that made an iterator may be ahead

// The same for a record however often it is read, and no other's.
std::string event_id(std::string_view arn, const ChangeRecord& record, model::PartitionId partition) {
  std::string place = std::to_string(partition.value) + "/" + sequence_number({record.index, record.ordinal});
  if (record.ordinal >= kFirstTaggedOrdinal) place += "/" + std::to_string(record.stamp.micros);
  char text[33];
  std::snprintf(text, sizeof text, "%016llx%016llx", static_cast<unsigned long long>(model::checksum_of({arn, place})),
                static_cast<unsigned long long>(model::checksum_of({place, arn})));
  return text;
}

void write_record(const model::Table& table, model::StreamView view, bool timed, const GetRecordsRequest& request,
                  const ChangeRecord& record, json::Writer& out) {
  const model::Item keys = key_attributes(table.key, record.after ? *record.after : *record.before);
  const model::Item* after = model::shows_new_image(view) ? record.after : nullptr;
  const model::Item* before = model::shows_old_image(view) ? record.before : nullptr;
  const uint64_t bytes =
      model::size_bytes(keys) + (after ? model::size_bytes(*after) : 0) + (before ? model::size_bytes(*before) : 0);
  out.begin_object();
  out.key("eventID").string(event_id(request.stream_arn, record, request.iterator.shard.partition));
  out.key("eventName").string(record.event).key("eventVersion").string("1.1").key("eventSource").string("aws:dynamodb");
  out.key("awsRegion").string(request.region).key("dynamodb").begin_object();
  out.key("ApproximateCreationDateTime").integer(record.stamp.seconds());
  out.key("Keys").item(keys);
  if (after) out.key("NewImage").item(*after);
  if (before) out.key("OldImage").item(*before);
  out.key("SequenceNumber").string(sequence_number({record.index, record.ordinal}));
  out.key("SizeBytes").integer(bytes);
  out.key("StreamViewType").string(model::stream_view_name(view)).end_object();
  if (timed) out.key(kMicrosecondsMember).integer(record.stamp.micros);
  if (request.tails) out.key("eventSourceARN").string(request.stream_arn);
  if (record.expired) {
    out.key("userIdentity").begin_object();
    out.key(request.tails ? "principalId" : "PrincipalId").string("dynamodb.amazonaws.com");
    out.key(request.tails ? "type" : "Type").string("Service").end_object();
  }
  out.end_object();
}

// Where the iterator continues in the history that this replica has. After its data folder was put back from a copy, new entries
// have indexes that the iterator has passed, so it moves back to the first of them.
Result<StreamPlace> place_in_history(const ChangeView& changes, const ShardIterator& iterator, const model::StreamShard& shard) {
  // The search is slow, so it is only done across a start of the node.
  if (iterator.made.micros >= changes.opened().micros + kOpenedMarginMicros || changes.applied_stamp() <= iterator.made)
    return iterator.place;
  const auto later = changes.find(model::Stamp{iterator.made.micros + 1});
  if (!later) return iterator.place;  // damage that the reader has passed must not stop it
  const StreamPlace unread{std::max(shard.first, std::min(later->value_or(UINT64_MAX), changes.applied() + 1)), 0};
  if (unread >= iterator.place) return iterator.place;
  if (iterator.made < changes.horizon() && changes.begin() > shard.first) return trimmed_data_access();
  return unread;
}

// What a reader at `place` has before it, up to kCountedMax of them; the iterator goes on behind those.
Result<Answer> count_records(const ChangeView& changes, const GetRecordsRequest& asked, const model::StreamShard& shard,
                             StreamPlace place, uint64_t end, model::Stamp made) {
  uint32_t count = 0;
  model::Stamp oldest;
  bool full = false;
  if (place.index <= end) {
    const auto listed = changes.read(place.index, end, [&](const ChangeRecord& record) {
      const StreamPlace at{record.index, record.ordinal};
      if (at < place || record.schema_version < shard.schema_version) return true;
      full = count == kCountedMax;
      if (full) {
        place = at;
        return false;
      }
      if (count++ == 0) oldest = record.stamp;
      return true;
    });
    if (!listed) return Failure(listed.error());
  }
  StaticAnswer answer;
  json::Writer out(answer.json);
  out.begin_object().key("Count").integer(count).key("OldestMicroseconds").integer(oldest.micros);
  if (full) out.key("NextShardIterator").string(encode_iterator({asked.stream_arn, asked.iterator.shard, place, made}));
  out.end_object();
  return Answer(std::move(answer));
}

}  // namespace

constinit const GetRecords kGetRecords(false);
constinit const GetRecords kGetWholeRecords(true);

const Shape& GetRecords::input() const { return kGetRecordsInput; }

Result<std::shared_ptr<Request>> GetRecords::read(const json::Value& body) const {
  auto request = std::make_shared<GetRecordsRequest>();
  auto limit = read_limit(body, kStreamRecordsMax);
  if (!limit) return Failure(std::move(limit).error());
  request->limit = *limit;
  if (auto valid = validate(kOwnInput, body); !valid) return Failure(std::move(valid).error());
  request->tails = read_boolean(body, kTailsMember, false);
  request->counts = read_boolean(body, kCountsMember, false);
  auto iterator = decode_iterator(*read_text(body, "ShardIterator"));
  if (!iterator || !read_stream_arn(iterator->arn, *request).ok())
    return validation_error(ErrorCause::kStreamPosition, "Invalid ShardIterator");
  request->iterator = std::move(*iterator);
  return std::shared_ptr<Request>(std::move(request));
}

Result<Answer> GetRecords::evaluate(const model::Table& table, const ChangeView& stored, const Request& request,
                                    model::Stamp now) const {
  const auto& asked = static_cast<const GetRecordsRequest&>(request);
  const auto seeded = seeded_view(table, asked.label, stored);
  const ChangeView& changes = seeded ? *seeded : stored;
  if (!asked.tails && asked.iterator.made.micros + kIteratorMicrosMax < now.micros) return expired_iterator();
  const auto found = find_shard(table, changes, asked.label, asked.iterator.shard.number);
  if (!found) {
    // A leader that was deposed a moment ago may not have applied the shard's beginning.
    if (asked.iterator.place.index <= changes.applied()) return Failure(found.error());
    // If that lasts, the shard may never have existed. The reader then asks for a new iterator, which skips nothing.
    return changes.may_wait() ? not_leading("This replica is behind the shard") : expired_iterator();
  }
  const model::StreamShard& shard = **found;
  const model::StreamView view = whole_ ? model::StreamView::kNewAndOldImages : find_stream(table, asked.label)->view;
  const auto start = place_in_history(changes, asked.iterator, shard);
  if (!start) return Failure(start.error());
  StreamPlace place = *start;
  // Anybody can compute an iterator's checksum: what lies before the shard may belong to an earlier stream.
  if (place.index < shard.first || place < changes.complete_from()) return trimmed_data_access();
  const uint64_t end = shard.open() ? changes.applied() : std::min(changes.applied(), shard.last);
  // A replica that has not reached the place cannot confirm that it is of this history.
  const model::Stamp made = place > StreamPlace{changes.applied() + 1, 0} ? asked.iterator.made : iterator_time(changes, now);
  if (asked.counts) return count_records(changes, asked, shard, place, end, made);
  StaticAnswer answer;
  json::Writer out(answer.json);
  out.begin_object().key("Records").begin_array();
  uint32_t count = 0;
  bool full = false;
  if (place.index <= end) {
    const auto read = changes.read(place.index, end, [&](const ChangeRecord& record) {
      const StreamPlace at{record.index, record.ordinal};
      // A write that was evaluated under the previous stream may lack this one's images, and no client has been promised it.
      // A Kinesis destination has, and the table keeps both images for it.
      if (at < place || (!whole_ && record.schema_version < shard.schema_version)) return true;
      full = count == asked.limit || (count != 0 && answer.json.size() >= kPageBytes);
      if (full) {
        place = at;
        return false;
      }
      write_record(table, view, whole_, asked, record, out);
      ++count;
      return true;
    });
    if (!read) return Failure(read.error());
    if (*start < changes.complete_from()) return trimmed_data_access();  // a file was deleted during the read
    if (!full) place = {end + 1, 0};
  }
  out.end_array();
  answer.stream_records = count;
  const bool over = !shard.open() && place.index > shard.last;
  if (count == 0 && !over && asked.tails && changes.may_wait()) return nothing_yet();
  if (!over) out.key("NextShardIterator").string(encode_iterator({asked.stream_arn, asked.iterator.shard, place, made}));
  if (asked.tails) out.key(kReadAtMember).integer(made.micros);
  out.end_object();
  return Answer(std::move(answer));
}

void GetRecords::write_answer(const Request&, const Answer& answer, json::Writer& out) const { write_static_answer(answer, out); }

}  // namespace stator::api
