// Writes the report of a dropped batch.
#include "consumers/dropped_batch.h"

#include <fmt/format.h>

#include <algorithm>

#include "api/arn.h"
#include "api/json.h"
#include "model/assert.h"
#include "model/checksum.h"
#include "model/outside_text.h"
#include "model/stream.h"

namespace stator::consumers {
namespace {

// ISO 8601 in UTC, which is also the form of a stream's label.
std::string report_time(double seconds, bool with_milliseconds) {
  const model::Stamp time{static_cast<uint64_t>(std::clamp(seconds, 0.0, 1e11) * 1e6)};
  const std::string text = model::Stream{time, model::StreamView::kKeysOnly, {}}.label();
  return (with_milliseconds ? text : text.substr(0, text.find('.'))) + "Z";
}

// The id depends only on the batch, so a destination can recognize a report that is sent again.
std::string report_id(const DroppedBatch& batch) {
  const uint64_t high = model::checksum_of({batch.consumer, batch.stream_arn, batch.records.front().sequence_number});
  const uint64_t low = model::checksum_of({batch.shard, batch.records.back().sequence_number});
  std::string id = fmt::format("{:016x}{:016x}", high, low);
  for (const size_t position : {8, 13, 18, 23}) id.insert(position, 1, '-');
  return id;
}

}  // namespace

std::string dropped_batch_json(const DroppedBatch& batch, double now_seconds) {
  STATOR_ASSERT(!batch.records.empty(), "a dropped batch has a record");
  const DropCause& cause = batch.cause;
  const api::Arn stream = api::parse_arn(batch.stream_arn).value_or(api::Arn{});
  std::string line;
  api::json::Writer out(line);
  out.begin_object().key("condition").string(model::unmarked(cause.problem));  // its reader gets the records too
  out.key("requestContext").begin_object().key("requestId").string(report_id(batch));
  out.key("functionArn").string(fmt::format("arn:aws:lambda:{}:{}:function:{}", stream.region, stream.account, batch.consumer));
  out.key("condition").string(cause.too_old ? "RecordAgeExceeded" : "RetryAttemptsExhausted");
  out.key("approximateInvokeCount").integer(cause.calls).end_object();
  if (cause.calls != 0) {
    // Lambda reports a function that fails or times out with status 200.
    out.key("responseContext").begin_object().key("statusCode").integer(cause.status != 0 ? cause.status : 200);
    out.key("executedVersion").string("$LATEST").key("functionError").string("Unhandled").end_object();
  }
  out.key("version").string("1.0").key("timestamp").string(report_time(now_seconds, true));
  out.key("DDBStreamBatchInfo").begin_object().key("shardId").string(batch.shard);
  out.key("startSequenceNumber").string(batch.records.front().sequence_number);
  out.key("endSequenceNumber").string(batch.records.back().sequence_number);
  out.key("approximateArrivalOfFirstRecord").string(report_time(batch.records.front().seconds, false));
  out.key("approximateArrivalOfLastRecord").string(report_time(batch.records.back().seconds, false));
  out.key("batchSize").integer(batch.records.size()).key("streamArn").string(batch.stream_arn).end_object();
  out.key("Records").begin_array();
  for (const DroppedBatch::Record& record : batch.records) out.raw(record.json);
  out.end_array().end_object();
  return line;
}

}  // namespace stator::consumers
