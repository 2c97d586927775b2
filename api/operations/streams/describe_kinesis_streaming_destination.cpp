// DescribeKinesisStreamingDestination: where a table's changes go, or went. Pure.
// States and texts are measured on the service (aws-controllers-k8s' probes of it, DDB-TABLE-268, 300 and 301).
#include "api/internal/adoption.h"
#include "api/operations/shared/static_answer.h"
#include "api/operations/shared/table_description.h"
#include "api/operations/streams/kinesis_operations.h"
#include "api/operations/streams/kinesis_request.h"

namespace stator::api {
namespace {

constexpr Member kDescribeKinesisMembers[] = {{"TableName", &shapes::kTableNameOrArn, kRequired}};
constexpr Shape kDescribeKinesisInput = structure_of("DescribeKinesisStreamingDestinationInput", kDescribeKinesisMembers);

std::string destination_description(const TableView& tables, const std::string& table, const KinesisDestination& destination) {
  const Adoption adoption = adoption_in_cluster(destination, find_requirements(tables));
  if (!destination.gets_changes() || adoption == Adoption::kNone) return destination.problem;
  return "The destination " + adoption_state(adoption) + ". " + destination_adoption_advice(table);
}

Evaluation evaluate_describe_kinesis(const TableView& tables, const Request& request, model::Stamp) {
  const model::Table* table = find_table(tables, request);
  if (!table) return table_not_found(request.table_name).error;
  StaticAnswer answer;
  json::Writer out(answer.json);
  out.begin_object().key("TableName").string(table->name).key("KinesisDataStreamDestinations").begin_array();
  for (const KinesisDestination& one : find_kinesis_destinations(tables, *table).all) {
    out.begin_object().key("StreamArn").string(one.stream);
    out.key("DestinationStatus").string(kinesis_status_name(one.status));
    if (const std::string text = destination_description(tables, table->name, one); !text.empty())
      out.key("DestinationStatusDescription").string(text);
    if (!one.precision.empty()) out.key(kPrecisionMember).string(one.precision);
    out.end_object();
  }
  out.end_array().end_object();
  return Answer(std::move(answer));
}

}  // namespace

constinit const RecordOperation kDescribeKinesisStreamingDestination("DescribeKinesisStreamingDestination", kDescribeKinesisInput,
                                                                     false, read_table_request, evaluate_describe_kinesis);

}  // namespace stator::api
