// Writing the journal's table, and reading it back from one node (journal.h).
#include "tests/simulation/node/disks/journal.h"

#include <algorithm>

#include "api/json.h"
#include "api/json_fields.h"

namespace stator::simulated::disks {
namespace {

using api::json::objects_field;
using api::json::text_field;
using simulation::Violation;

constexpr uint32_t kJournalKeys = 100;  // of each client
constexpr uint64_t kIndexedShare = 8;   // one write in so many is in the index, which keeps a run cheap
constexpr int kEmptyPagesMax = 3;       // in a row: then a shard has no more

// A read was answered with an error, or not at all. That is no loss yet: the node may have found its damage.
struct Unanswered {
  std::string why;
};

// Letters that do not compress, so that table files grow.
std::string filling(Client& client, size_t bytes) {
  std::string text(bytes, ' ');
  uint64_t bits = 0;
  for (size_t i = 0; i < bytes; ++i, bits >>= 4) {
    if (i % 16 == 0) bits = client.random.next();
    text[i] = static_cast<char>('a' + (bits & 15));
  }
  return text;
}

std::string json_answer(const Ask& ask, std::string_view operation, const std::string& json) {
  return std::get<api::StaticAnswer>(*ask(operation, json)).json;
}

// As the node's status has them; none if it does not know the table yet.
std::vector<api::json::Value> journal_partitions(Host& host, api::json::Parser& parser) {
  for (const auto& table : objects_field(*parser.parse(host.node().status_json()), "tables")) {
    if (text_field(table, "name") == "Journal") return objects_field(table, "partitions");
  }
  return {};
}

// Adds the versions of all records of a shard.
void read_shard(const Ask& ask, const std::string& arn, const std::string& shard, std::set<uint64_t>& versions) {
  api::json::Parser parser;
  const std::string first =
      json_answer(ask, "GetShardIterator",
                  R"({"StreamArn":")" + arn + R"(","ShardId":")" + shard + R"(","ShardIteratorType":"TRIM_HORIZON"})");
  std::optional<std::string> iterator = text_field(*parser.parse(first), "ShardIterator");
  for (int empty_pages = 0; iterator && empty_pages < kEmptyPagesMax;) {
    const std::string page = json_answer(ask, "GetRecords", R"({"ShardIterator":")" + *iterator + "\"}");
    const auto body = parser.parse(page);
    const auto records = objects_field(*body, "Records");
    for (const auto& record : records) {
      const auto image = *api::json::member(*api::json::member(record, "dynamodb"), "NewImage");
      const std::string version = *text_field(*api::json::member(image, "v"), "N");
      if (!versions.insert(std::stoull(version)).second) throw Violation("the stream has version " + version + " twice");
    }
    empty_pages = records.empty() ? empty_pages + 1 : 0;
    iterator = text_field(*body, "NextShardIterator");
  }
}

}  // namespace

void Journal::create(Client& client) {
  const auto made = client.insist("CreateTable", R"({"TableName":"Journal","BillingMode":"PAY_PER_REQUEST",
    "KeySchema":[{"AttributeName":"k","KeyType":"HASH"}],
    "AttributeDefinitions":[{"AttributeName":"k","AttributeType":"S"},{"AttributeName":"g","AttributeType":"S"}],
    "GlobalSecondaryIndexes":[{"IndexName":"groups","KeySchema":[{"AttributeName":"g","KeyType":"HASH"}],
                               "Projection":{"ProjectionType":"ALL"}}],
    "StreamSpecification":{"StreamEnabled":true,"StreamViewType":"NEW_IMAGE"}})");
  if (!made.ok()) throw Violation(made.error().message);
}

bool Journal::write(Client& client, uint32_t count, size_t bytes, Nanos timeout) {
  const uint32_t first = client.random.between(0, kJournalKeys - 1);
  std::vector<std::pair<std::string, uint64_t>> puts;
  std::string json;
  for (uint32_t i = 0; i < count; ++i) {
    const std::string name = std::to_string(client.number()) + "-" + std::to_string((first + i) % kJournalKeys);
    const std::string version = std::to_string(++version_);
    puts.emplace_back(name, version_);
    versions_.attempted(name, version);
    json += json.empty() ? "" : ",";
    json += R"({"PutRequest":{"Item":{"k":{"S":")" + name + R"("},"v":{"N":")" + version + R"("},)";
    if (version_ % kIndexedShare == 0) json += R"("g":{"S":"g)" + std::to_string(version_ % 5) + R"("},)";
    json += R"("f":{"S":")" + filling(client, bytes) + R"("}}}})";
  }
  const Client::Outcome outcome = client.call("BatchWriteItem", R"({"RequestItems":{"Journal":[)" + json + "]}}", timeout);
  if (!outcome.ok()) return false;
  const auto& parts = std::get<api::BatchAnswer>(*outcome.result).parts;
  size_t done = 0;
  for (size_t i = 0; i < parts.size(); ++i) {
    if (!std::holds_alternative<api::ItemAnswer>(parts[i])) continue;
    versions_.acknowledged(puts[i].first, std::to_string(puts[i].second));
    acknowledged_.insert(puts[i].second);
    ++done;
  }
  return done == count;
}

std::string Journal::first_partition(Host& host) {
  api::json::Parser parser;
  return *text_field(journal_partitions(host, parser).at(0), "id");
}

bool Journal::is_led_by(Host& host) {
  if (!host.runs()) return false;
  api::json::Parser parser;
  const auto partitions = journal_partitions(host, parser);
  const auto is_led_here = [&](const auto& partition) { return api::json::number_field(partition, "leader") == host.number; };
  return !partitions.empty() && std::ranges::all_of(partitions, is_led_here);
}

std::string Journal::check(Host& host) const {
  const Ask ask = [&](std::string_view operation, const std::string& json) {
    Host::Attempt attempt = host.ask({operation, json}, 7 * kSecond);
    if (!attempt.result) throw Unanswered{std::string(operation) + " gets no answer"};
    if (attempt.result->ok()) return std::move(*attempt.result);
    const std::string why = std::string(operation) + " fails: " + attempt.result->error().message;
    if (attempt.result->error().code == api::ErrorCode::kTrimmedDataAccess) throw Violation(why);
    throw Unanswered{why};
  };
  try {
    Items items = scan(ask, "Journal", R"("ConsistentRead":true,)", 1000);
    versions_.check(items);
    check_stream(ask);
    std::erase_if(items, [](const auto& item) { return !item.second.find("g"); });
    // An index may lag, so only the caller's timeout makes this a violation.
    return scan(ask, "Journal", R"("IndexName":"groups",)", 1000) == items ? "" : "the index differs from the table";
  } catch (const Unanswered& unanswered) {
    return unanswered.why;
  }
}

void Journal::check_stream(const Ask& ask) const {
  api::json::Parser parser;
  const std::string listed = json_answer(ask, "ListStreams", R"({"TableName":"Journal"})");
  const auto streams = objects_field(*parser.parse(listed), "Streams");
  if (streams.empty()) throw Violation("the table has no stream");
  const std::string arn = *text_field(streams.front(), "StreamArn");
  const std::string described = json_answer(ask, "DescribeStream", R"({"StreamArn":")" + arn + "\"}");
  std::set<uint64_t> found;
  for (const auto& shard : objects_field(*api::json::member(*parser.parse(described), "StreamDescription"), "Shards"))
    read_shard(ask, arn, *text_field(shard, "ShardId"), found);
  const auto missing = std::ranges::count_if(acknowledged_, [&](uint64_t version) { return !found.contains(version); });
  if (missing == 0) return;
  throw Violation("the stream lacks " + std::to_string(missing) + " of " + std::to_string(acknowledged_.size()) + " records");
}

}  // namespace stator::simulated::disks
