// Destinations as JSON.
#include "api/operations/shared/kinesis_destination.h"

#include <algorithm>

#include "api/arn.h"
#include "api/operations/shared/requester.h"
#include "api/record_codec.h"

namespace stator::api {
namespace {

constexpr std::string_view kKinesisStatusNames[] = {"ENABLING", "ACTIVE", "UPDATING", "DISABLING", "DISABLED", "ENABLE_FAILED"};
constexpr std::string_view kRegionLetters = "abcdefghijklmnopqrstuvwxyz0123456789-";
constexpr std::string_view kNameLetters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_.-";

model::DocumentId kinesis_document(std::string uuid) { return {model::DocumentKind::kKinesis, std::move(uuid)}; }

void kinesis_destination_fields(json::Fields& field, KinesisDestination& destination) {
  field("StreamArn", destination.stream);
  field.named("Status", destination.status, kKinesisStatusNames, KinesisStatus::kEnabling);
  field("Precision", destination.precision, json::kOmitEmpty);
  field("Problem", destination.problem, json::kOmitEmpty);
  field("Enabled", destination.enabled, json::kOmitEmpty);
  field(kRequesterMember, destination.requester, json::kOmitEmpty);
  field(kAuthorField, destination.author, json::kOmitEmpty);
}

void kinesis_fields(json::Fields& field, KinesisDestinations& destinations) {
  field("Table", destinations.table);
  field("Id", destinations.id);
  field("Uuid", destinations.uuid);
  field("Deleted", destinations.deleted);
  field.objects("Destinations", destinations.all, kinesis_destination_fields);
  field.require(!destinations.table.empty() && !destinations.uuid.empty(), "Table");
}

}  // namespace

std::string_view kinesis_status_name(KinesisStatus status) { return kKinesisStatusNames[static_cast<size_t>(status)]; }

KinesisDestination* KinesisDestinations::live() {
  const auto found = std::ranges::find_if(all, &KinesisDestination::live);
  return found == all.end() ? nullptr : &*found;
}

KinesisDestination* KinesisDestinations::find(std::string_view stream_arn) {
  const auto found = std::ranges::find(all, stream_arn, &KinesisDestination::stream);
  return found == all.end() ? nullptr : &*found;
}

std::string encode_kinesis_destinations(const KinesisDestinations& destinations) {
  return json::encode(destinations, kinesis_fields);
}

std::optional<KinesisDestinations> decode_kinesis_destinations(std::string_view document) {
  return json::decode(document, kinesis_fields);
}

size_t count_kinesis_tables(const TableView& tables) {
  size_t count = 0;
  tables.list_documents(model::DocumentKind::kKinesis, {}, [&](const std::string&, const std::string& document) {
    auto destinations = decode_kinesis_destinations(document);
    if (destinations && destinations->live()) ++count;
    return count < kKinesisTablesMax;
  });
  return count;
}

KinesisDestinations find_kinesis_destinations(const TableView& tables, const model::Table& table) {
  const std::string* document = tables.document(kinesis_document(table.uuid));
  auto found = document ? decode_kinesis_destinations(*document) : std::nullopt;
  return found ? std::move(*found) : KinesisDestinations{table.name, table.id, table.uuid, false, {}};
}

model::DocumentChange put_kinesis_destinations(const KinesisDestinations& destinations) {
  return {kinesis_document(destinations.uuid), encode_kinesis_destinations(destinations)};
}

std::optional<model::DocumentChange> end_kinesis_destinations(const TableView& tables, const model::Table& table) {
  KinesisDestinations destinations = find_kinesis_destinations(tables, table);
  if (destinations.all.empty()) return std::nullopt;
  std::erase_if(destinations.all, [](const KinesisDestination& one) { return !one.gets_changes(); });
  if (destinations.all.empty()) return model::DocumentChange{kinesis_document(table.uuid), std::nullopt};
  destinations.deleted = true;
  return put_kinesis_destinations(destinations);
}

std::optional<KinesisStreamName> read_kinesis_arn(std::string_view text) {
  constexpr std::string_view kPrefix = "stream/";
  const auto arn = parse_arn(text);
  if (!arn || arn->service != "kinesis" || !arn->resource.starts_with(kPrefix)) return std::nullopt;
  // The region goes into a header.
  if (arn->region.empty() || arn->region.find_first_not_of(kRegionLetters) != std::string_view::npos) return std::nullopt;
  const std::string_view name = arn->resource.substr(kPrefix.size());
  if (name.empty() || name.find_first_not_of(kNameLetters) != std::string_view::npos) return std::nullopt;
  return KinesisStreamName{arn->region, name};
}

}  // namespace stator::api
