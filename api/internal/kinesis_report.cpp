// What becomes of a destination, and where its changes are.
#include "api/internal/kinesis_report.h"

#include <algorithm>
#include <functional>

#include "api/internal/shapes.h"
#include "api/operations/shared/past_streams.h"
#include "api/operations/shared/record_fields.h"
#include "api/operations/shared/specifications.h"
#include "api/operations/shared/static_answer.h"
#include "api/operations/shared/stream_request.h"

namespace stator::api {
namespace {

constexpr Member kReportMembers[] = {
    {"Uuid", &kText, kRequired},
    {"StreamArn", &kText, kRequired},
    {"Enabled", &kNumber, kRequired},
    {"Step", &kNumber, kRequired},
    {"Problem", &kText},
};
constexpr Shape kReportInput = structure_of("KinesisReportInput", kReportMembers);
constexpr Member kStreamsMembers[] = {
    {"Table", &kText, kRequired}, {"Id", &kNumber, kRequired}, {"Enabled", &kNumber, kRequired}};
constexpr Shape kStreamsInput = structure_of("KinesisStreamsInput", kStreamsMembers);

struct KinesisReportRequest : Request {
  std::string uuid, stream, problem;
  model::Stamp enabled;
  KinesisStep step = KinesisStep::kPrepare;
};

struct KinesisStreamsRequest : Request {
  model::TableId id;
  model::Stamp enabled;
};

Result<std::shared_ptr<Request>> read_kinesis_report(const json::Value& body) {
  auto request = std::make_shared<KinesisReportRequest>();
  request->uuid = text_of(body, "Uuid");
  request->stream = text_of(body, "StreamArn");
  request->problem = text_of(body, "Problem");
  request->enabled = read_stamp(body, "Enabled");
  request->step = static_cast<KinesisStep>(count_of(body, "Step"));
  return std::shared_ptr<Request>(std::move(request));
}

Result<std::shared_ptr<Request>> read_kinesis_streams(const json::Value& body) {
  auto request = std::make_shared<KinesisStreamsRequest>();
  request->table_name = request->table_given = text_of(body, "Table");
  request->id = model::TableId(count_of(body, "Id"));
  request->enabled = read_stamp(body, "Enabled");
  return std::shared_ptr<Request>(std::move(request));
}

// What the destination is after the step; nothing: it is not where the step begins.
std::optional<KinesisStatus> next_status(KinesisStatus status, KinesisStep step) {
  const bool enabling = status == KinesisStatus::kEnabling;
  switch (step) {
    case KinesisStep::kPrepare:
      return enabling ? std::optional(status) : std::nullopt;
    case KinesisStep::kActive:
      return enabling || status == KinesisStatus::kUpdating ? std::optional(KinesisStatus::kActive) : std::nullopt;
    case KinesisStep::kFailed:
      return enabling ? std::optional(KinesisStatus::kEnableFailed) : std::nullopt;
    case KinesisStep::kDisabled:
      return status == KinesisStatus::kDisabling ? std::optional(KinesisStatus::kDisabled) : std::nullopt;
    case KinesisStep::kArrived:
      break;
  }
  return std::nullopt;
}

Evaluation evaluate_kinesis_report(const TableView& tables, const Request& request, model::Stamp stamp) {
  const auto& news = static_cast<const KinesisReportRequest&>(request);
  const Answer nothing_new(StaticAnswer{"{}"});
  const std::string* document = tables.document({model::DocumentKind::kKinesis, news.uuid});
  auto destinations = document ? decode_kinesis_destinations(*document) : std::nullopt;
  if (!destinations) return nothing_new;
  const auto one = std::ranges::find_if(destinations->all, [&](const KinesisDestination& destination) {
    return destination.stream == news.stream && destination.enabled == news.enabled;
  });
  if (one == destinations->all.end()) return nothing_new;
  Effects effects;
  effects.answer = StaticAnswer{"{}"};
  if (destinations->deleted) {
    if (news.step != KinesisStep::kArrived) return nothing_new;
    effects.documents.push_back({{model::DocumentKind::kKinesis, news.uuid}, std::nullopt});
    return effects;
  }
  const auto status = next_status(one->status, news.step);
  const model::Table* table = tables.find(destinations->table);
  if (!status || !table || table->uuid != news.uuid) return nothing_new;
  const bool delivered = news.step == KinesisStep::kPrepare || (table->delivered && news.step != KinesisStep::kFailed);
  if (delivered != table->delivered) {
    effects.tables.push_back({TableChange::Kind::kUpdate, *table});
    deliver_changes(effects.tables.back().table, delivered, stamp, tables.stream_retention_micros());
  }
  one->status = *status;
  one->problem = news.problem;
  effects.documents.push_back(put_kinesis_destinations(*destinations));
  return effects;
}

Evaluation evaluate_kinesis_streams(const TableView& tables, const Request& request, model::Stamp) {
  const auto& asked = static_cast<const KinesisStreamsRequest&>(request);
  const model::Table* table = tables.find(asked.table_name);
  if (!table || table->id != asked.id) table = tables.find(model::deleted_table_name(asked.table_name, asked.id));
  StaticAnswer answer;
  json::Writer out(answer.json);
  out.begin_object().key("StreamArns").begin_array();
  std::vector<model::Stream> streams = table ? table->streams : std::vector<model::Stream>();
  for (const PastStream& past : past_streams(tables, asked.table_name)) {
    if (past.table == asked.id) streams.push_back(past.stream);
  }
  std::ranges::sort(streams, std::greater(), &model::Stream::created);
  for (const model::Stream& stream : streams) {
    if (stream.on() || stream.ended >= asked.enabled) out.string(stream_arn(request.region, asked.table_name, stream));
  }
  out.end_array().key("Delivered").boolean(table && table->delivered).end_object();
  return Answer(std::move(answer));
}

}  // namespace

constinit const RecordOperation kKinesisReport("KinesisReport", kReportInput, true, read_kinesis_report, evaluate_kinesis_report);
constinit const RecordOperation kKinesisStreams("KinesisStreams", kStreamsInput, false, read_kinesis_streams,
                                                evaluate_kinesis_streams);

std::string kinesis_report_body(const KinesisDestinations& of, const KinesisDestination& destination, KinesisStep step,
                                std::string_view problem) {
  std::string text;
  json::Writer out(text);
  out.begin_object().key("Uuid").string(of.uuid).key("StreamArn").string(destination.stream);
  out.key("Enabled").integer(destination.enabled.micros);
  out.key("Step").integer(static_cast<int64_t>(step)).key("Problem").string(problem).end_object();
  return text;
}

std::string kinesis_streams_body(const KinesisDestinations& of, const KinesisDestination& destination) {
  std::string text;
  json::Writer out(text);
  out.begin_object().key("Table").string(of.table).key("Id").integer(of.id.value);
  out.key("Enabled").integer(destination.enabled.micros).end_object();
  return text;
}

}  // namespace stator::api
