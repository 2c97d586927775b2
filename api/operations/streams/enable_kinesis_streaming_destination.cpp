// EnableKinesisStreamingDestination: begins to send a table's changes to a Kinesis data stream. Pure.
// States and texts are measured on the service (aws-controllers-k8s' probes of it, DDB-TABLE-268, 300 and 301).
#include "api/internal/adoption.h"
#include "api/operations/shared/requester.h"
#include "api/operations/shared/table_description.h"
#include "api/operations/shared/table_state.h"
#include "api/operations/streams/kinesis_operations.h"
#include "api/operations/streams/kinesis_request.h"

namespace stator::api {
namespace {

Result<std::shared_ptr<Request>> read_enable_kinesis(const json::Value& body) {
  auto request = read_kinesis_request(body, kEnableKinesisMember);
  if (!request) return Failure(std::move(request).error());
  if (!read_kinesis_arn((*request)->stream))
    return validation_error("Invalid StreamArn: " + (*request)->stream +
                            ". Give the ARN of a Kinesis data stream: arn:aws:kinesis:REGION:ACCOUNT:stream/NAME");
  (*request)->requester = read_requester(body);
  (*request)->author = json::text_field(body, kAuthorField).value_or("");
  return std::shared_ptr<Request>(std::move(*request));
}

// Disabling and enabling it again would skip the records that wait.
bool adopts_destination(const TableView& tables, const KinesisRequest& asked, const KinesisDestination& live) {
  return !asked.author.empty() && live.stream == asked.stream && live.gets_changes() &&
         adoption_with_auth(live, find_requirements(tables)) != Adoption::kNone;
}

Effects store_destination(const model::Table& table, const KinesisDestinations& all, const KinesisDestination& changed) {
  Effects effects;
  effects.answer = kinesis_answer(table, changed, kEnableKinesisMember);
  effects.documents.push_back(put_kinesis_destinations(all));
  return effects;
}

Evaluation evaluate_enable_kinesis(const TableView& tables, const Request& request, model::Stamp stamp) {
  const auto& asked = static_cast<const KinesisRequest&>(request);
  const auto usable = find_usable_table(tables, request, TableUse::kItems, table_not_found(request.table_name));
  if (!usable) return usable.error();
  const model::Table* table = *usable;
  if (auto done = check_changeable(*table); !done) return std::move(done).error();
  KinesisDestinations destinations = find_kinesis_destinations(tables, *table);
  KinesisDestination* live = destinations.live();
  if (live != nullptr && adopts_destination(tables, asked, *live)) {
    live->requester = asked.requester;
    live->author = asked.author;
    return store_destination(*table, destinations, *live);
  }
  if (live != nullptr)
    return wrong_kinesis_state(
        "EnableKinesisStreamingDestination must be DISABLED or ENABLE_FAILED to perform ENABLE operation.");
  if (count_kinesis_tables(tables) >= kKinesisTablesMax)
    return limit_exceeded("There are " + std::to_string(kKinesisTablesMax) +
                          " tables with Kinesis destinations, and there can be no more: disable one first")
        .error;
  auto& all = destinations.all;
  std::erase_if(all, [&](const KinesisDestination& one) { return one.stream == asked.stream; });
  all.insert(all.begin(), KinesisDestination{
                              asked.stream, KinesisStatus::kEnabling, asked.precision, {}, stamp, asked.requester, asked.author});
  if (all.size() > kKinesisDestinationsMax) all.resize(kKinesisDestinationsMax);
  return store_destination(*table, destinations, all.front());
}

}  // namespace

constinit const RecordOperation kEnableKinesisStreamingDestination("EnableKinesisStreamingDestination", kKinesisInput, true,
                                                                   read_enable_kinesis, evaluate_enable_kinesis);

}  // namespace stator::api
