// The partitions are polled here, since UpdateTable's own wait can take a hundred times as long as the rest of a reset.
#include "server/init/stream_renewal.h"

#include <algorithm>
#include <set>

#include "api/internal/renew_stream.h"
#include "api/json_fields.h"
#include "api/operations/shared/stream_request.h"
#include "api/operations/streams/describe_stream.h"
#include "client/table_description.h"
#include "os/retry.h"

namespace stator::server {
namespace {

std::string latest_stream_arn(client::ClusterApi& api, const std::string& table) {
  const auto description = client::describe_table(api, table);
  return description ? description->latest_stream : std::string();
}

std::optional<api::StreamPage> first_stream_page(client::ClusterApi& api, const std::string& arn) {
  const auto response = api.call("DescribeStream", api::describe_stream_body(arn, {}));
  return response ? api::read_stream_page(*response) : std::nullopt;
}

// Unlike TRIM_HORIZON, this fails if the shard has lost records.
std::optional<api::ShardIterator> iterator_at_start(client::ClusterApi& api, const std::string& arn,
                                                    const api::StreamPage::Shard& shard) {
  std::string body;
  api::json::Writer out(body);
  out.begin_object().key("StreamArn").string(arn).key("ShardId").string(shard.id);
  out.key("ShardIteratorType").string("AT_SEQUENCE_NUMBER").key("SequenceNumber").string(shard.first).end_object();
  const auto response = api.call("GetShardIterator", body);
  if (!response) return std::nullopt;
  api::json::Parser parser;
  const auto value = parser.parse(*response);
  return value ? api::decode_iterator(api::json::text_field(*value, "ShardIterator").value_or("")) : std::nullopt;
}

model::Result<void, std::string> switch_stream(client::ClusterApi& api, const api::TypedCall& call, const std::string& status,
                                               const std::stop_token& stop) {
  using std::chrono::milliseconds;
  constexpr std::chrono::seconds kSwitchTimeout{10};
  if (const auto changed = api.call_internal(call); !changed) return model::Failure(changed.error().message);
  os::Retry retry({milliseconds(1), milliseconds(50)}, stop, kSwitchTimeout);
  do {
    const auto page = first_stream_page(api, latest_stream_arn(api, call.request->table_name));
    if (page && page->status == status) return {};
  } while (retry.wait());
  return model::Failure("it has not become " + status);
}

}  // namespace

std::optional<StreamOutline> outline_stream(client::ClusterApi& api, const std::string& table) {
  const std::string arn = latest_stream_arn(api, table);
  const auto page = first_stream_page(api, arn);
  if (!page || !page->last.empty()) return std::nullopt;
  std::set<model::PartitionId> partitions;
  model::Stamp read_at;
  for (const api::StreamPage::Shard& shard : page->shards) {
    const auto iterator = iterator_at_start(api, arn, shard);
    if (!iterator) return std::nullopt;
    partitions.insert(iterator->shard.partition);
    read_at = std::max(read_at, iterator->made);
  }
  return StreamOutline{partitions.size(), read_at};
}

model::Result<void, std::string> end_stream(client::ClusterApi& api, const std::string& table, const std::stop_token& stop) {
  return switch_stream(api, api::end_stream_call(table), "DISABLED", stop);
}

model::Result<void, std::string> renew_stream(client::ClusterApi& api, const std::string& table, model::Stamp seed_end,
                                              const std::stop_token& stop) {
  return switch_stream(api, api::renew_stream_call(table, seed_end), "ENABLED", stop);
}

}  // namespace stator::server
