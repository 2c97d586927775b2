// Calls that outlast faults, and the tables that a run begins with.
#include "tests/simulation/node/jobs/world.h"

#include <algorithm>

#include "api/json_fields.h"
#include "archive/catalog.h"
#include "consumers/kinesis_delivery.h"
#include "tests/simulation/seeds.h"

namespace stator::simulated::jobs {
namespace {

using api::ErrorCode;
using simulation::Violation;

constexpr Nanos kAwaitTimeout = 400 * kSecond;
constexpr Nanos kAwaitPause = 500 * kMillisecond;

// Without its braces. The condition makes an attempt that comes late change nothing.
std::string put_members(const Table& table, const std::string& key, Version version, const std::string& more) {
  const std::string number = R"({"N":")" + std::to_string(version) + R"("})";
  return table.request().substr(1) + R"(,"Item":{"k":{"S":")" + key + R"("},"v":)" + number + more +
         R"(},"ConditionExpression":"attribute_not_exists(k) OR v < :v","ExpressionAttributeValues":{":v":)" + number + "}";
}

}  // namespace

State state_of(const Items& items) {
  State state;
  for (const auto& [key, item] : items) {
    std::string json;
    api::json::Writer(json).item(item);
    api::json::Parser parser;
    state[key] = version_of(*parser.parse(json));
  }
  return state;
}

HostOptions World::host_options() {
  HostOptions options;
  options.tick = std::chrono::milliseconds(100);
  options.configure = [this](Host& host, actors::NodeOptions& node) {
    node.stream_retention_micros = kRetention;
    node.archive = backup_store.seen_by(host);
    node.archive_address = "/archive";
    node.archive_interval = kArchiveInterval;
    node.buckets = bucket.as_bucket_of(host);
    node.triggers.rules.post = webhook.seen_by(host);
    auto service = std::make_shared<consumers::KinesisService>();
    service->endpoint = {false, "127.0.0.1", 4567};
    service->credentials = [] { return api::Credentials{"key", "secret", {}}; };
    service->post = kinesis.seen_by(host);
    node.triggers.kinesis = std::move(service);
  };
  return options;
}

void World::await(const std::function<bool()>& condition, const std::function<std::string()>& missing) const {
  const Nanos until = now() - stopped + kAwaitTimeout;
  while (!condition()) {
    if (!working_ || now() - stopped > until) throw Violation(missing());
    sleep(kAwaitPause);
  }
}

void World::await(const std::function<bool()>& condition, const std::string& missing) const {
  await(condition, [&] { return missing; });
}

api::Result<api::Answer> World::call(Client& client, std::string_view operation, const std::string& json,
                                     std::initializer_list<ErrorCode> expected) const {
  Client::Outcome outcome;
  await(
      [&] {
        if (!cluster.any()) return false;  // a client would ask ten times a second, which makes a long stop expensive
        outcome = client.call(operation, json);
        return outcome.ok() || (outcome.known && std::ranges::count(expected, outcome.result.error().code) != 0);
      },
      [&] {
        return std::string(operation) + " " + json + " fails: " + (outcome.known ? outcome.result.error().message : "no answer");
      });
  return std::move(outcome.result);
}

std::string World::ask(Client& client, std::string_view operation, const std::string& json, std::string_view path) const {
  const auto answer = call(client, operation, json);
  api::json::Parser parser;
  std::string_view text;
  const api::json::Value body = *parser.parse(std::get<api::StaticAnswer>(*answer).json);
  return body.at_pointer(path).get(text) == simdjson::SUCCESS ? std::string(text) : std::string();
}

Items World::items(Client& client, const std::string& table, const std::string& more) const {
  return scan([&](std::string_view operation, const std::string& json) { return call(client, operation, json); }, table, more,
              200);
}

void World::prepare(Client& client) {
  create_table(client, "Ledger");
  perform(client, "UpdateTimeToLive",
          R"({"TableName":"Ledger","TimeToLiveSpecification":{"Enabled":true,"AttributeName":"ttl"}})");
  create_table(client, "Orders");
  const std::string trigger = R"({"TriggerName":"hook","Webhook":"http://127.0.0.1:9000/","StartMilliseconds":0,"Timeout":)" +
                              std::to_string(trigger_timeout_s) + R"(,"ReportBatchItemFailures":true,"TableName":")" +
                              trigger_table + R"(","BatchSize":)" + (chance(500) ? "100" : "5") + R"(,"ParallelizationFactor":)" +
                              (chance(700) ? "1" : "3") + "}";
  perform(client, "CreateTrigger", trigger);
  // An archive that is absent before its first use cannot be told from a new one.
  await([this] { return timeline(ledger()).has_value(); }, "recovery does not begin");
}

Table& World::create_table(Client& client, const std::string& name) {
  Table& table = tables.emplace_back(Table{name, name + std::to_string(tables.size()) + "-"});
  perform(client, "CreateTable", table.request() + R"(,"ProvisionedThroughput":{"ReadCapacityUnits":1,"WriteCapacityUnits":1},
      "KeySchema":[{"AttributeName":"k","KeyType":"HASH"}],"AttributeDefinitions":[{"AttributeName":"k","AttributeType":"S"}],
      "StreamSpecification":{"StreamEnabled":true,"StreamViewType":"NEW_IMAGE"}})",
          {ErrorCode::kResourceInUse});
  table.uuid = std::get<api::TableAnswer>(*call(client, "DescribeTable", table.request() + "}")).table.uuid;
  for (size_t i = 0; i < kAccountsOfTable; ++i) write(client, {{table.account(i)}});
  // No index takes these, and they have to be restored all the same.
  write(client, {{table.prefix + "null"}}, R"({"NULL":true})");
  write(client, {{table.prefix + "number"}}, R"({"N":"1"})");
  table.open = true;
  perform(client, "UpdateContinuousBackups",
          table.request() + R"(,"PointInTimeRecoverySpecification":{"PointInTimeRecoveryEnabled":true}})");
  if (name == kinesis_table) enable_kinesis(client, table);
  return table;
}

void World::enable_kinesis(Client& client, Table& table) const {
  perform(client, "EnableKinesisStreamingDestination",
          table.request() + R"(,"StreamArn":"arn:aws:kinesis:us-east-1:000000000000:stream/changes"})", {ErrorCode::kValidation});
  await(
      [&] {
        return ask(client, "DescribeKinesisStreamingDestination", table.request() + "}",
                   "/KinesisDataStreamDestinations/0/DestinationStatus") == "ACTIVE";
      },
      "a Kinesis destination does not become active");
  table.in_kinesis_from = wall_time();
}

Table& World::table_of(const std::string& key) {
  return *std::ranges::find_if(tables, [&](const Table& table) { return key.starts_with(table.prefix); });
}

void World::write(Client& client, History::Write write, const std::string& group) {
  const Version version = history.begin(write);
  std::string more = R"(,"g":)" + (group.empty() ? R"({"S":"g)" + std::to_string(version % 3) + R"("})" : group);
  if (write.expires != 0) more += R"(,"ttl":{"N":")" + std::to_string(write.expires / kWallSecond) + R"("})";
  for (const std::string& key : write.keys) ++table_of(key).writing;
  const std::string& first = write.keys.front();
  if (write.deletes) {
    perform(client, "DeleteItem", table_of(first).request() + R"(,"Key":{"k":{"S":")" + first + R"("}}})");
  } else if (write.keys.size() == 1) {
    perform(client, "PutItem", "{" + put_members(table_of(first), first, version, more) + "}",
            {ErrorCode::kConditionalCheckFailed});
  } else {
    std::string parts;
    for (const std::string& key : write.keys) parts += R"(,{"Put":{)" + put_members(table_of(key), key, version, more) + "}}";
    await(
        [&] {
          const auto done = call(client, "TransactWriteItems", R"({"TransactItems":[)" + parts.substr(1) + "]}",
                                 {ErrorCode::kTransactionCanceled});
          return done.ok() || done.error().message.find("ConditionalCheckFailed") != std::string::npos;
        },
        "a transaction is cancelled again and again");
  }
  history.acknowledge(version);
  for (const std::string& key : write.keys) --table_of(key).writing;
}

std::optional<World::Timeline> World::timeline(const Table& table) const {
  const auto folders = archive::list_recoveries(backup_store);
  for (const std::string& folder : *folders) {
    if (folder.find(table.uuid) == std::string::npos) continue;
    auto found = archive::read_progress(backup_store, folder);
    if (!found) throw Violation("the archive is damaged: " + found.error().text());
    std::optional<archive::Progress>& progress = *found;
    if (progress && progress->earliest != model::Stamp{} && progress->earliest <= progress->time)
      return Timeline{folder, std::move(*progress)};
  }
  return std::nullopt;
}

}  // namespace stator::simulated::jobs
