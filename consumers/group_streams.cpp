// ListStreams and DescribeStream, page by page.
#include "consumers/group_streams.h"

#include <algorithm>
#include <functional>
#include <iterator>
#include <map>

#include "api/json.h"
#include "api/json_fields.h"
#include "api/operations/streams/list_streams.h"
#include "consumers/nested_object.h"
#include "model/stream.h"

namespace stator::consumers {
namespace {

using api::json::objects_field;
using api::json::text_field;

ServiceError unreadable_answer() { return {"UnknownError", "the server's answer cannot be read"}; }

// Newest streams first: what an older one then tells of its shards is no older than what began after them.
model::Result<StreamListing, ServiceError> describe_streams(ClusterApi& client, const std::vector<std::string>& streams,
                                                            bool may_have_expired) {
  StreamListing all;
  for (const std::string& stream : streams) {
    auto shards = list_shards_of(client, stream);
    if (!shards.ok() && may_have_expired && shards.error().type == "ResourceNotFoundException") {
      all.expired.emplace(stream_label(stream));
      continue;
    }
    if (!shards.ok()) return model::Failure(std::move(shards.error()));
    std::ranges::move(*shards, std::back_inserter(all.shards));
  }
  return all;
}

// For a user who may not list streams. `label` may be empty, or that of no stream.
StreamArns latest_and_known_streams(ClusterApi& client, const std::string& table, const std::string& label,
                                    const GroupRows& rows) {
  const auto latest = latest_stream(client, table);
  if (!latest.ok()) return model::Failure(latest.error());
  const std::string prefix = latest->substr(0, latest->size() - stream_label(*latest).size());
  std::set<std::string> streams{*latest};
  for (const ShardLease& lease : rows.leases) {
    if (lease.stream.starts_with(prefix)) streams.insert(lease.stream);
  }
  if (!label.empty() && !streams.contains(prefix + label)) {
    const auto shards = list_shards_of(client, prefix + label);
    if (shards.ok()) {
      streams.insert(prefix + label);
    } else if (shards.error().type != "ResourceNotFoundException" && shards.error().type != "AccessDeniedException") {
      return model::Failure(shards.error());
    }
  }
  return std::vector<std::string>(streams.begin(), streams.end());
}

std::string label_at(double seconds) {
  return model::Stream{model::Stamp{static_cast<uint64_t>(seconds * 1e6)}, model::StreamView::kKeysOnly, {}}.label();
}

}  // namespace

model::Result<std::string, ServiceError> latest_stream(ClusterApi& client, const std::string& table) {
  std::string body;
  api::json::Writer(body).begin_object().key("TableName").string(table).end_object();
  auto answer = client.call("DescribeTable", body);
  if (!answer.ok()) return model::Failure(std::move(answer.error()));
  api::json::Parser parser;
  const auto page = parser.parse(*answer);
  const auto description = page.ok() ? nested_object(*page, "Table") : std::nullopt;
  auto arn = description ? text_field(*description, "LatestStreamArn") : std::nullopt;
  if (!arn) return model::Failure(ServiceError{"NoStream", "Table " + table + " has no stream: turn one on with UpdateTable"});
  return std::move(*arn);
}

StreamArns table_streams(ClusterApi& client, const std::string& table, std::set<std::string>* expired) {
  api::json::Parser parser;
  std::vector<std::string> streams;
  std::string last;
  do {
    std::string body;
    api::json::Writer out(body);
    out.begin_object().key("TableName").string(table);
    if (expired) out.key(api::kExpiredStreamsMember).boolean(true);
    if (!last.empty()) out.key("ExclusiveStartStreamArn").string(last);
    out.end_object();
    auto answer = client.call("ListStreams", body);
    if (!answer.ok()) return model::Failure(std::move(answer.error()));
    const auto page = parser.parse(*answer);
    if (!page.ok()) return model::Failure(unreadable_answer());
    for (const api::json::Value& stream : objects_field(*page, "Streams"))
      streams.push_back(text_field(stream, "StreamArn").value_or(""));
    // A server of an earlier version does not have the member.
    if (const auto labels = api::json::member(*page, api::kExpiredStreamsMember); expired && labels) {
      for (const api::json::Value& label : api::json::array_of(*labels)) expired->emplace(api::json::text_of(label));
    }
    last = text_field(*page, "LastEvaluatedStreamArn").value_or("");
  } while (!last.empty());
  std::ranges::sort(streams);
  return streams;
}

model::Result<std::string, ServiceError> last_stream_up_to(ClusterApi& client, const std::string& table,
                                                           const std::string& label) {
  auto streams = table_streams(client, table);
  if (!streams.ok() && streams.error().type == "AccessDeniedException") streams = latest_and_known_streams(client, table, {}, {});
  if (!streams.ok()) return model::Failure(std::move(streams.error()));
  const auto later = std::ranges::upper_bound(*streams, label, std::less(), stream_label);
  return later == streams->begin() ? label : std::string(stream_label(*std::prev(later)));
}

model::Result<GroupStart, ServiceError> rewound_start(ClusterApi& client, const std::string& table, const GroupRecord& group,
                                                      bool* expired) {
  std::set<std::string> gone;
  auto streams = table_streams(client, table, &gone);
  if (!streams.ok() && streams.error().type == "AccessDeniedException")
    streams = latest_and_known_streams(client, table, group.unfinished, {});
  if (!streams.ok()) return model::Failure(std::move(streams.error()));
  std::set<std::string> labels = gone;
  for (const std::string& arn : *streams) labels.emplace(stream_label(arn));
  // The creation time is from a member's clock, and is set again if its row is lost, so it may be too late.
  std::string earliest = label_at(group.first_created);
  if (!group.unfinished.empty()) earliest = std::min(earliest, group.unfinished);
  const auto stream_at = [&](double seconds) {
    const std::string label = std::max(label_at(seconds), earliest);
    const auto later = labels.upper_bound(label);
    return later == labels.begin() ? label : *std::prev(later);
  };
  // A time asks for all records since then. "From the oldest record" asks for those that exist, and all since the rewind.
  const double time = group.start.time;
  const double owed_since = time > 0 ? time : group.rewound_at;
  const std::string owed = stream_at(owed_since);
  if (expired != nullptr) *expired = gone.contains(owed);
  return GroupStart{time, owed_since, gone.contains(owed) ? owed : stream_at(time), owed};
}

model::Result<std::vector<ListedShard>, ServiceError> list_shards_of(ClusterApi& client, const std::string& stream_arn) {
  api::json::Parser parser;
  std::vector<ListedShard> shards;
  std::map<std::string, double> ends;  // a shard ends when its children begin
  std::string last;
  do {
    std::string body;
    api::json::Writer out(body);
    out.begin_object().key("StreamArn").string(stream_arn);
    if (!last.empty()) out.key("ExclusiveStartShardId").string(last);
    out.end_object();
    auto answer = client.call("DescribeStream", body);
    if (!answer.ok()) return model::Failure(std::move(answer.error()));
    const auto page = parser.parse(*answer);
    const auto stream = page.ok() ? nested_object(*page, "StreamDescription") : std::nullopt;
    if (!stream) return model::Failure(unreadable_answer());
    ListedShard shard;
    shard.stream = stream_arn;
    shard.stream_disabled = text_field(*stream, "StreamStatus") == "DISABLED";
    for (const api::json::Value& key : objects_field(*stream, "KeySchema")) {
      if (text_field(key, "KeyType") == "HASH") shard.partition_key = text_field(key, "AttributeName").value_or("");
    }
    for (const api::json::Value& one : objects_field(*stream, "Shards")) {
      shard.id = text_field(one, "ShardId").value_or("");
      shard.parent = text_field(one, "ParentShardId").value_or("");
      const auto range = nested_object(one, "SequenceNumberRange");
      shard.first = range ? text_field(*range, "StartingSequenceNumber").value_or("") : std::string();
      ends[shard.parent] = shard.began();
      shards.push_back(shard);
    }
    last = text_field(*stream, "LastEvaluatedShardId").value_or("");
  } while (!last.empty());
  for (ListedShard& shard : shards) shard.ended = ends[shard.id];
  return shards;
}

model::Result<StreamListing, ServiceError> list_shards_of(ClusterApi& client, const std::vector<std::string>& streams) {
  return describe_streams(client, streams, true);
}

model::Result<StreamListing, ServiceError> list_group_shards(ClusterApi& client, const std::string& table,
                                                             const std::string& first_stream, const GroupRows& rows) {
  std::set<std::string> expired;
  auto streams = table_streams(client, table, &expired);
  const bool denied = !streams.ok() && streams.error().type == "AccessDeniedException";
  if (denied) streams = latest_and_known_streams(client, table, first_stream, rows);
  if (!streams.ok()) return model::Failure(std::move(streams.error()));
  std::erase_if(*streams, [&](const std::string& arn) { return stream_label(arn) < first_stream; });
  std::ranges::reverse(*streams);
  auto listing = describe_streams(client, *streams, denied);
  if (listing.ok()) listing->expired.insert(expired.lower_bound(first_stream), expired.end());
  return listing;
}

}  // namespace stator::consumers
