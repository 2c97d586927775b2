// DescribeStream. Pure.
#include "api/operations/streams/describe_stream.h"

#include <algorithm>
#include <map>
#include <set>

#include "api/json_fields.h"
#include "api/operations/shared/common.h"
#include "api/operations/shared/record_fields.h"
#include "api/operations/shared/schema_json.h"
#include "api/operations/shared/static_answer.h"
#include "api/operations/shared/stream_request.h"
#include "api/operations/streams/seeded_stream.h"
#include "api/shapes/stream_shapes.h"

namespace stator::api {
namespace {

using namespace shapes;

constexpr Member kDescribeStreamMembers[] = {
    {"StreamArn", &kStreamArn, kRequired},
    {"Limit", &kPositiveIntegerObject},
    {"ExclusiveStartShardId", &kShardId},
    {"ShardFilter", &kShardFilter},
};
constexpr Shape kDescribeStreamInput = structure_of("DescribeStreamInput", kDescribeStreamMembers);

constexpr uint32_t kShardsMax = 100;

// Ids sort as their shards came, parents before children.
using Shards = std::map<std::string, model::StreamShard>;

// A split's other child is known by its parent, also while the partition that has it cannot be asked yet.
void add_split_off(const model::StreamShard& parent, model::PartitionId partition, const Shards& own, Shards& shards) {
  if (!parent.split_off) return;
  for (const auto& [id, child] : own) {
    if (child.parent != parent.number || child.parent_partition != partition) continue;
    model::StreamShard other;
    other.number = child.number;
    other.stream = child.stream;
    other.first = child.first;
    other.parent = parent.number;
    other.parent_partition = partition;
    shards.emplace(model::shard_id(child.number, parent.split_off), other);
    return;
  }
}

Shards gather(const std::vector<ShardsAnswer>& parts, model::Stamp stream) {
  Shards shards;
  for (const ShardsAnswer& part : parts) {
    for (const model::StreamShard& shard : part.shards) {
      if (shard.stream == stream) shards.insert_or_assign(model::shard_id(shard.number, part.partition), shard);
    }
  }
  Shards split_off;
  for (const ShardsAnswer& part : parts) {
    Shards own;
    for (const model::StreamShard& shard : part.shards) own.emplace(model::shard_id(shard.number, part.partition), shard);
    for (const model::StreamShard& shard : part.shards) {
      if (shard.stream == stream) add_split_off(shard, part.partition, own, split_off);
    }
  }
  shards.merge(split_off);  // what its own partition says of one counts
  // The partitions answered one after the other: a child comes with its parent's end, or later.
  std::set<std::string> early;
  for (const auto& [id, shard] : shards) {
    const std::string parent = model::shard_id(shard.parent, shard.parent_partition);
    const auto found = shards.find(parent);
    if ((found != shards.end() && found->second.open()) || early.contains(parent)) early.insert(id);
  }
  for (const std::string& id : early) shards.erase(id);
  return shards;
}

// The number of a closed shard's last record, or its starting number if it never had one. Empty if its records are gone. The
// changes can only be read forwards, so this reads ever longer stretches, going back from the end.
std::string last_sequence_number(const ChangeView& changes, const model::StreamShard& shard) {
  const uint64_t first = std::max(shard.first, changes.begin());
  for (uint64_t end = shard.last + 1, length = 16; end > first; length *= 4) {
    const uint64_t from = end - std::min(length, end - first);
    std::optional<StreamPlace> last;
    const auto read = changes.read(from, end - 1, [&](const ChangeRecord& record) {
      if (record.schema_version >= shard.schema_version) last = StreamPlace{record.index, record.ordinal};
      return true;
    });
    if (!read) return {};
    if (last) return sequence_number(*last);
    end = from;
  }
  return first == shard.first ? sequence_number({shard.first, 0}) : "";
}

// A shard with children ends with a bound above all its records: readers poll such streams, and the last record takes a search.
std::string ending_sequence_number(const std::string& id, const model::StreamShard& shard,
                                   const std::vector<ShardsAnswer>& parts) {
  for (const ShardsAnswer& part : parts) {
    if (!part.final_sequence_number.empty() && id == model::shard_id(part.final_shard, part.partition))
      return part.final_sequence_number;
  }
  return sequence_number({shard.last, kOrdinalLast});
}

void write_shard(const std::string& id, const model::StreamShard& shard, const std::vector<ShardsAnswer>& parts,
                 json::Writer& out) {
  out.begin_object().key("ShardId").string(id).key("SequenceNumberRange").begin_object();
  out.key("StartingSequenceNumber").string(sequence_number({shard.first, 0}));
  if (!shard.open()) out.key("EndingSequenceNumber").string(ending_sequence_number(id, shard, parts));
  out.end_object();
  if (shard.parent != 0) out.key("ParentShardId").string(model::shard_id(shard.parent, shard.parent_partition));
  out.end_object();
}

// What each partition has done already of what the table says.
std::string_view status_of(const model::Stream& stream, const std::vector<ShardsAnswer>& parts) {
  const auto is_open = [&](const ShardsAnswer& part) {
    return std::ranges::any_of(part.shards, [&](const auto& shard) { return shard.stream == stream.created && shard.open(); });
  };
  if (stream.on()) return std::ranges::all_of(parts, is_open) ? "ENABLED" : "ENABLING";
  return std::ranges::any_of(parts, is_open) ? "DISABLING" : "DISABLED";
}

}  // namespace

constinit const DescribeStream kDescribeStream;

const Shape& DescribeStream::input() const { return kDescribeStreamInput; }

Result<std::shared_ptr<Request>> DescribeStream::read(const json::Value& body) const {
  auto request = std::make_shared<DescribeStreamRequest>();
  if (auto done = read_stream_arn(*read_text(body, "StreamArn"), *request); !done) return Failure(done.error());
  auto limit = read_limit(body, kShardsMax);
  if (!limit) return Failure(std::move(limit).error());
  request->limit = *limit;
  request->after = read_text(body, "ExclusiveStartShardId").value_or("");
  if (const auto filter = json::member(body, "ShardFilter")) {
    const auto type = read_text(*filter, "Type");
    const auto shard = read_text(*filter, "ShardId");
    if (!type || !shard) return validation_error("ShardFilter must have both a Type and a ShardId");
    request->parent = model::parse_shard_id(*shard);
    if (!request->parent) return shard_not_found();
  }
  return std::shared_ptr<Request>(std::move(request));
}

Result<Answer> DescribeStream::evaluate(const model::Table& table, const ChangeView& stored, const Request& request,
                                        model::Stamp) const {
  const auto& asked = static_cast<const DescribeStreamRequest&>(request);
  const auto seeded = seeded_view(table, asked.label, stored);
  const ChangeView& changes = seeded ? *seeded : stored;
  ShardsAnswer answer{changes.partition(), {}};
  for (const model::StreamShard& shard : changes.shards()) {
    if (!has_expired(table, changes, shard)) answer.shards.push_back(shard);
  }
  if (const model::Stream* stream = find_stream(table, asked.label)) {
    const auto newest =
        std::ranges::find(answer.shards.rbegin(), answer.shards.rend(), stream->created, &model::StreamShard::stream);
    if (newest != answer.shards.rend() && !newest->open()) {
      answer.final_shard = newest->number;
      answer.final_sequence_number = last_sequence_number(changes, *newest);
    }
  }
  return Answer(std::move(answer));
}

Result<Answer> DescribeStream::merge(const model::Table& table, const Request& request, std::vector<ShardsAnswer> parts) const {
  const auto& asked = static_cast<const DescribeStreamRequest&>(request);
  const model::Stream* stream = find_stream(table, asked.label);
  if (!stream) return stream_not_found(asked.stream_arn);
  Shards shards = gather(parts, stream->created);
  std::erase_if(shards, [&](const auto& entry) {
    const bool child = !asked.parent ||
                       (entry.second.parent == asked.parent->number && entry.second.parent_partition == asked.parent->partition);
    return !child || (!asked.after.empty() && entry.first <= asked.after);
  });
  StaticAnswer answer;
  json::Writer out(answer.json);
  out.begin_object().key("StreamDescription").begin_object();
  out.key("StreamArn").string(asked.stream_arn).key("StreamLabel").string(asked.label);
  out.key("StreamStatus").string(status_of(*stream, parts));
  out.key("StreamViewType").string(model::stream_view_name(stream->view));
  out.key("CreationRequestDateTime").number(seconds_of(stream->created));
  out.key("TableName").string(asked.table_name);
  write_key_schema(table.key, out);
  out.key("Shards").begin_array();
  const std::string* last = nullptr;
  uint32_t written = 0;
  for (auto shard = shards.begin(); shard != shards.end() && written < asked.limit; ++shard, ++written) {
    write_shard(shard->first, shard->second, parts, out);
    last = &shard->first;
  }
  out.end_array();
  if (written < shards.size()) out.key("LastEvaluatedShardId").string(*last);
  out.end_object().end_object();
  return Answer(std::move(answer));
}

void DescribeStream::write_answer(const Request&, const Answer& answer, json::Writer& out) const {
  write_static_answer(answer, out);
}

std::string describe_stream_body(std::string_view arn, std::string_view after) {
  std::string body;
  json::Writer out(body);
  out.begin_object().key("StreamArn").string(arn);
  if (!after.empty()) out.key("ExclusiveStartShardId").string(after);
  out.end_object();
  return body;
}

Result<TypedCall> describe_stream_call(std::string_view arn) {
  DescribeStreamRequest request;
  if (auto done = read_stream_arn(arn, request); !done) return Failure(done.error());
  request.limit = kShardsMax;
  return typed_call(kDescribeStream, std::move(request),
                    [](const DescribeStreamRequest& sent) { return describe_stream_body(sent.stream_arn, sent.after); });
}

std::optional<StreamPage> read_stream_page(std::string_view answer) {
  const auto text = [](const json::Value& object, std::string_view name) { return json::text_field(object, name).value_or(""); };
  json::Parser parser;
  const auto body = parser.parse(answer);
  const auto stream = body ? json::member(*body, "StreamDescription") : std::nullopt;
  if (!stream || !stream->is_object()) return std::nullopt;
  StreamPage page;
  page.status = text(*stream, "StreamStatus");
  page.last = text(*stream, "LastEvaluatedShardId");
  for (const json::Value& key : json::objects_field(*stream, "KeySchema")) {
    if (text(key, "KeyType") == "HASH") page.partition_key = text(key, "AttributeName");
  }
  for (const json::Value& shard : json::objects_field(*stream, "Shards")) {
    const auto range = json::member(shard, "SequenceNumberRange");
    page.shards.push_back(
        {text(shard, "ShardId"), text(shard, "ParentShardId"), range ? text(*range, "StartingSequenceNumber") : ""});
  }
  return page;
}

}  // namespace stator::api
