// ListStreams and DescribeStream, page by page.
#include "consumers/group_streams.h"

#include <algorithm>
#include <functional>
#include <iterator>
#include <map>

#include "api/internal/no_stream_message.h"
#include "api/json.h"
#include "api/json_fields.h"
#include "api/operations/streams/describe_stream.h"
#include "api/operations/streams/list_streams.h"
#include "client/pager.h"
#include "model/stream.h"

namespace stator::consumers {
namespace {

using api::json::objects_field;
using api::json::text_field;

ServiceError unreadable_answer() { return {"UnknownError", "the server's answer cannot be read"}; }

// Whether a stream whose label was only a guess does not exist, as far as this user can tell.
bool is_wrong_guess(const ServiceError& error) {
  return error.type == "ResourceNotFoundException" || error.type == "AccessDeniedException";
}

// Newest streams first: what an older one then tells of its shards is no older than what began after them. One of them may be
// `guessed`: it is left out if it does not exist.
model::Result<StreamListing, ServiceError> describe_streams(ClusterApi& client, const std::vector<std::string>& streams,
                                                            bool may_have_expired, std::string_view guessed = {}) {
  StreamListing all;
  for (const std::string& stream : streams) {
    auto shards = list_shards_of(client, stream);
    if (!shards.ok() && stream == guessed && is_wrong_guess(shards.error())) continue;
    if (!shards.ok() && may_have_expired && shards.error().type == "ResourceNotFoundException") {
      all.expired.emplace(stream_label(stream));
      continue;
    }
    if (!shards.ok()) return model::Failure(std::move(shards.error()));
    std::ranges::move(*shards, std::back_inserter(all.shards));
  }
  return all;
}

// For a user who may not list streams. `label` may be empty, or that of no stream. If nothing else shows that its stream has
// existed, its ARN is returned all the same, and is also stored in `guessed`.
StreamArns latest_and_known_streams(ClusterApi& client, const std::string& table, const std::string& label, const GroupRows& rows,
                                    std::string* guessed = nullptr) {
  const auto latest = latest_stream(client, table);
  if (!latest.ok()) return model::Failure(latest.error());
  const std::string prefix = latest->substr(0, latest->size() - stream_label(*latest).size());
  std::set<std::string> streams{*latest};
  for (const ShardLease& lease : rows.leases) {
    if (lease.stream.starts_with(prefix)) streams.insert(lease.stream);
  }
  if (!label.empty() && streams.insert(prefix + label).second && guessed != nullptr) *guessed = prefix + label;
  return std::vector<std::string>(streams.begin(), streams.end());
}

std::string label_at(double seconds) {
  return model::Stream{model::Stamp{static_cast<uint64_t>(seconds * 1e6)}, model::StreamView::kKeysOnly, {}}.label();
}

}  // namespace

model::Result<std::string, ServiceError> latest_stream(ClusterApi& client, const std::string& table) {
  return latest_stream(client::describe_table(client, table), table);
}

model::Result<std::string, ServiceError> latest_stream(const client::DescribedTable& description, const std::string& table) {
  if (!description.ok()) return model::Failure(description.error());
  if (description->latest_stream.empty()) return model::Failure(ServiceError{"NoStream", api::no_stream_message(table)});
  return description->latest_stream;
}

StreamArns table_streams(ClusterApi& client, const std::string& table, std::set<std::string>* expired) {
  std::vector<std::string> streams;
  std::string fields;
  api::json::Writer out(fields);
  out.key("TableName").string(table);
  if (expired) out.key(api::kExpiredStreamsMember).boolean(true);
  for (client::Pager pager(client, "ListStreams"); !pager.done();) {
    const auto page = pager.next(fields);
    if (!page) return model::Failure(page.error());
    for (const api::json::Value& stream : objects_field(*page, "Streams"))
      streams.push_back(text_field(stream, "StreamArn").value_or(""));
    if (const auto labels = api::json::member(*page, api::kExpiredStreamsMember); expired && labels) {
      for (const api::json::Value& label : api::json::array_of(*labels)) expired->emplace(api::json::text_of(label));
    }
  }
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
  std::string guessed;
  auto streams = table_streams(client, table, &gone);
  if (!streams.ok() && streams.error().type == "AccessDeniedException")
    streams = latest_and_known_streams(client, table, group.unfinished, {}, &guessed);
  if (!streams.ok()) return model::Failure(std::move(streams.error()));
  if (!guessed.empty()) {
    const auto shards = list_shards_of(client, guessed);
    if (!shards.ok() && !is_wrong_guess(shards.error())) return model::Failure(shards.error());
    if (!shards.ok()) std::erase(*streams, guessed);
  }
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
  return GroupStart{time, owed_since, gone.contains(owed) ? owed : stream_at(time), owed, group.start.from_snapshot};
}

model::Result<std::vector<ListedShard>, ServiceError> list_shards_of(ClusterApi& client, const std::string& stream_arn) {
  std::vector<ListedShard> shards;
  std::map<std::string, double> ends;  // a shard ends when its children begin
  std::string last;
  do {
    auto answer = client.call("DescribeStream", api::describe_stream_body(stream_arn, last));
    if (!answer.ok()) return model::Failure(std::move(answer.error()));
    const auto page = api::read_stream_page(*answer);
    if (!page) return model::Failure(unreadable_answer());
    for (const api::StreamPage::Shard& shard : page->shards) {
      shards.push_back({shard.id, shard.parent, stream_arn, shard.first, page->partition_key, 0, page->status == "DISABLED"});
      ends[shard.parent] = shards.back().began();
    }
    last = page->last;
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
  std::string guessed;
  if (denied) streams = latest_and_known_streams(client, table, first_stream, rows, &guessed);
  if (!streams.ok()) return model::Failure(std::move(streams.error()));
  std::erase_if(*streams, [&](const std::string& arn) { return stream_label(arn) < first_stream; });
  std::ranges::reverse(*streams);
  auto listing = describe_streams(client, *streams, denied, guessed);
  if (listing.ok()) listing->expired.insert(expired.lower_bound(first_stream), expired.end());
  return listing;
}

}  // namespace stator::consumers
