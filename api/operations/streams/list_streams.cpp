// ListStreams. Pure.
#include "api/operations/streams/list_streams.h"

#include <algorithm>
#include <functional>

#include "api/operations/shared/common.h"
#include "api/operations/shared/past_streams.h"
#include "api/operations/shared/stream_request.h"
#include "api/shapes/stream_shapes.h"
#include "api/shapes/table_shapes.h"
#include "api/validation.h"

namespace stator::api {
namespace {

using namespace shapes;

constexpr Member kListStreamsMembers[] = {
    {"TableName", &kTableName},
    {"Limit", &kPositiveIntegerObject},
    {"ExclusiveStartStreamArn", &kStreamArn},
};
constexpr Shape kListStreamsInput = structure_of("ListStreamsInput", kListStreamsMembers);
// Apart from kListStreamsInput, which is compared with the API's model.
constexpr Shape kListStreamsFlag = boolean_of("BooleanObject");
constexpr Member kListStreamsOwnMembers[] = {{kExpiredStreamsMember, &kListStreamsFlag}};
constexpr Shape kListStreamsOwnInput = structure_of("ListStreamsInput", kListStreamsOwnMembers);

constexpr uint32_t kStreamsMax = 100;

struct Listed {
  std::string table;
  std::string label;
  uint64_t ended_micros = 0;
  auto operator<=>(const Listed&) const = default;
};

Result<std::shared_ptr<Request>> read_list_streams(const json::Value& body) {
  auto request = std::make_shared<ListStreamsRequest>();
  request->table_name = read_text(body, "TableName").value_or("");
  if (auto valid = validate(kListStreamsOwnInput, body); !valid) return Failure(std::move(valid).error());
  request->lists_expired = !request->table_name.empty() && read_boolean(body, kExpiredStreamsMember, false);
  if (const auto arn = read_text(body, "ExclusiveStartStreamArn")) {
    StreamRequest start;
    if (auto done = read_stream_arn(*arn, start); !done) return Failure(done.error());
    if (!request->table_name.empty() && start.table_name != request->table_name)
      return invalid_parameters("ExclusiveStartStreamArn provided is invalid: " + std::string(*arn));
    request->after_table = std::move(start.table_name);
    request->after_label = std::move(start.label);
  }
  auto limit = read_limit(body, kStreamsMax);
  if (!limit) return Failure(std::move(limit).error());
  request->limit = *limit;
  return std::shared_ptr<Request>(std::move(request));
}

Evaluation evaluate_list_streams(const TableView& tables, const Request& request, model::Stamp now) {
  const auto& list = static_cast<const ListStreamsRequest&>(request);
  const Listed after{list.after_table, list.after_label};
  std::vector<Listed> found;
  std::vector<std::string> expired;
  const auto add_streams = [&](const model::Table& table) {
    const std::string name(model::client_name(table));
    if (!list.table_name.empty() && name != list.table_name) return false;
    if (table.index_of || table.restore) return true;
    for (const model::Stream& stream : table.streams) {
      if (stream.own) continue;
      if (!stream.on() && stream.ended.micros + tables.stream_retention_micros() < now.micros) {
        if (list.lists_expired) expired.push_back(stream.label());
        continue;
      }
      Listed one{name, stream.label(), stream.ended.micros};
      if (after.table.empty() || one < after) found.push_back(std::move(one));
    }
    return true;
  };
  if (const model::Table* present = tables.find(list.table_name)) add_streams(*present);
  // The names of a table's deleted predecessors begin with its own and a slash.
  tables.list(list.table_name.empty() ? "" : list.table_name + "/", add_streams);
  // As measured by ExtendDB: both names and labels descend, and a full page names its last stream even if no other follows.
  std::ranges::sort(found, std::greater());
  const bool more = found.size() >= list.limit;
  if (more) found.resize(list.limit);
  StaticAnswer answer;
  json::Writer out(answer.json);
  const auto arn_of = [&](const Listed& one) {
    return table_arn(request.region, one.table).append("/stream/").append(one.label);
  };
  out.begin_object().key("Streams").begin_array();
  for (const Listed& one : found) {
    out.begin_object().key("StreamArn").string(arn_of(one)).key("TableName").string(one.table);
    if (list.lists_expired && one.ended_micros != 0) out.key(kStreamEndedMember).integer(one.ended_micros);
    out.key("StreamLabel").string(one.label).end_object();
  }
  out.end_array();
  if (list.lists_expired) {
    for (const PastStream& past : past_streams(tables, list.table_name)) {
      if (!past.stream.own) expired.push_back(past.stream.label());
    }
    std::ranges::sort(expired);
    out.key(kExpiredStreamsMember).begin_array();
    for (const std::string& label : expired) out.string(label);
    out.end_array();
  }
  if (more) out.key("LastEvaluatedStreamArn").string(arn_of(found.back()));
  out.end_object();
  return Answer(std::move(answer));
}

}  // namespace

constinit const ListStreams kListStreams("ListStreams", kListStreamsInput, false, read_list_streams, evaluate_list_streams);

}  // namespace stator::api
