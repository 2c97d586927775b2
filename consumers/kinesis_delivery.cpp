// Calls of PutRecords, one after the other, until all of the event is there.
#include "consumers/kinesis_delivery.h"

#include <algorithm>
#include <chrono>
#include <optional>

#include "api/json_fields.h"
#include "api/service_error.h"
#include "model/outside_text.h"
#include "net/client/kept_connections.h"
#include "net/client/request_signer.h"
#include "os/retry.h"

namespace stator::consumers {
namespace {

using api::json::objects_field;
using api::json::text_field;
using Clock = std::chrono::steady_clock;
using std::chrono::milliseconds;

constexpr milliseconds kEventTime{3'000};   // then whoever sends looks whether the shard is still its own
constexpr milliseconds kSilenceMax{3'000};  // of a call: one of 5 MB takes its time
static_assert(kEventTime + kSilenceMax <= kKinesisEventTimeout);
constexpr milliseconds kKinesisDeliveryFirstPause{50}, kPauseMax{800};  // between calls that took less than all
constexpr size_t kAnswerBytesMax = 1024 * 1024;
constexpr int kSuccess = 200;

std::string body_of(const KinesisTarget& target, const std::vector<KinesisRecord>& records, const std::vector<size_t>& call) {
  std::string body;
  api::json::Writer out(body);
  out.begin_object().key("StreamName").string(target.name).key("StreamARN").string(target.arn).key("Records").begin_array();
  for (const size_t i : call)
    out.begin_object()
        .key("Data")
        .string(api::json::base64(records[i].data))
        .key("PartitionKey")
        .string(records[i].key)
        .end_object();
  out.end_array().end_object();
  return body;
}

std::string told(const std::string& type, const std::string& message) {
  return "Kinesis refuses records: " + model::outside_error(type, message, "an unknown error");
}

// Marks what the answer says was taken. Returns why something was not; empty: all was.
std::string take_answer(const std::string& answer, const std::vector<size_t>& call, std::vector<bool>& sent) {
  api::json::Parser parser;
  const auto body = parser.parse(answer);
  const auto results = body.ok() ? objects_field(*body, "Records") : std::vector<api::json::Value>();
  if (results.size() != call.size()) return "Kinesis gives an answer that does not say which records it took";
  std::string problem;
  for (size_t i = 0; i < call.size(); ++i) {
    const auto error = text_field(results[i], "ErrorCode");
    sent[call[i]] = !error && text_field(results[i], "SequenceNumber");
    if (!sent[call[i]]) problem = "Kinesis gives an answer without a record's SequenceNumber";
    if (error) problem = told(*error, text_field(results[i], "ErrorMessage").value_or(""));
  }
  return problem;
}

}  // namespace

Delivery put_records(const KinesisTarget& target, const std::string& event, const std::stop_token& abort) {
  Delivery delivery;
  api::json::Parser parser;
  const auto body = parser.parse(event);
  auto credentials = target.service->credentials();
  if (!body.ok() || !credentials.ok()) {
    delivery.problem = body.ok() ? credentials.error() : body.error().message;
    return delivery;
  }
  std::vector<KinesisRecord> records;
  for (const api::json::Value& record : objects_field(*body, "Records")) records.push_back(kinesis_record(record, target.form));
  std::vector<bool> sent(records.size());
  const net::RequestSigner signer(std::move(*credentials), target.form.region, "kinesis");
  const KinesisService& service = *target.service;
  const net::PostDestination destination{service.endpoint, service.ca_file, kAnswerBytesMax};
  const net::PostTimeout timeout{.duration = kSilenceMax, .restarts_with_progress = true};
  const auto until = Clock::now() + kEventTime;
  os::Retry retry({kKinesisDeliveryFirstPause, kPauseMax}, abort);
  auto call = next_call(records, sent);
  for (; !call.empty() && Clock::now() < until && !abort.stop_requested(); call = next_call(records, sent)) {
    const std::string request = body_of(target, records, call);
    const auto headers = signer.sign(
        service.endpoint,
        {.path = service.endpoint.path,
         .headers = {{"content-type", "application/x-amz-json-1.1"}, {"x-amz-target", "Kinesis_20131202.PutRecords"}}},
        request);
    const auto reply = service.post ? service.post(service.endpoint, request, kSilenceMax, abort)
                                    : net::post_on_kept_connection(destination, headers, request, timeout, abort);
    if (!reply || reply->status != kSuccess) {
      const auto error = reply ? api::read_service_error(reply->body) : std::nullopt;
      delivery.problem =
          !reply  ? "Kinesis cannot be reached: " + reply.error() + "; check --kinesis-endpoint and the network between"
          : error ? told(error->type, error->message)
                  : "Kinesis answers with status " + std::to_string(reply->status) + "; check --kinesis-endpoint";
      break;
    }
    delivery.problem = take_answer(reply->body, call, sent);
    if (delivery.problem.empty()) {
      retry.reset();
      continue;
    }
    retry.wait();
    if (std::ranges::any_of(call, [&](size_t place) { return sent[place]; })) retry.reset();
  }
  delivery.taken = call.empty();
  for (size_t i = 0; i < sent.size() && !delivery.taken; ++i) {
    if (sent[i]) delivery.sent.push_back(i);
  }
  return delivery;
}

}  // namespace stator::consumers
