// Lines are numbered through all objects, and a line's number says what it does.
#include "tests/simulation/node/jobs/bulk_puts.h"

#include <sstream>

#include "api/json_fields.h"
#include "archive/unpacked_input.h"
#include "tests/simulation/seeds.h"

namespace stator::simulated::jobs {
namespace {

using api::ErrorCode;
using simulation::Violation;

enum BulkLineKind : uint8_t {
  kPlainLine,      // done twice, it would undo a client's later write
  kOnceLine,       // done twice, its condition would fail
  kChainedLine,    // all have one key, and each needs the one before
  kContestedLine,  // a transaction may create its item first
  kBrokenLine,
  kLineKinds,
};
constexpr uint64_t kLinesOfObject = 800, kBulkLines = 3 * kLinesOfObject;

std::string key_of_line(uint64_t line) { return line % kLineKinds == kChainedLine ? "chain" : "k" + std::to_string(line); }
std::string item_of_line(uint64_t line, const std::string& by) {
  return R"("Item":{"k":{"S":")" + key_of_line(line) + R"("},"by":{"S":")" + by + R"("}})";
}
constexpr char kUnlessItExists[] = R"~(,"ConditionExpression":"attribute_not_exists(k)")~";

std::string text_of_line(uint64_t line) {
  const std::string put = "{" + item_of_line(line, std::to_string(line));
  const uint64_t kind = line % kLineKinds;
  if (kind == kBrokenLine) return put + R"(,"ConditionExpression":"="})" + "\n";
  if (kind == kPlainLine) return put + "}\n";
  if (kind != kChainedLine || line < kLineKinds) return put + kUnlessItExists + "}\n";
  return put +
         R"(,"ConditionExpression":"#b = :b","ExpressionAttributeNames":{"#b":"by"},"ExpressionAttributeValues":{":b":{"S":")" +
         std::to_string(line - kLineKinds) + "\"}}}\n";
}

uint64_t first_line_of(const api::json::Value& place) {
  return static_cast<uint64_t>(api::json::text_field(place, "inputSourceArn")->back() - '0') * kLinesOfObject;
}

}  // namespace

// What the output bucket says.
struct BulkPuts::Account {
  std::set<uint64_t> processed, errors, conditions;
};

// Returns the body of requests that name the operation.
std::string BulkPuts::start(Client& client) {
  overwritten_.clear();
  world_.perform(client, "CreateTable", request() + R"(,"BillingMode":"PAY_PER_REQUEST",
      "KeySchema":[{"AttributeName":"k","KeyType":"HASH"}],"AttributeDefinitions":[{"AttributeName":"k","AttributeType":"S"}]})",
                 {ErrorCode::kResourceInUse});
  for (uint64_t line = 0; line < kBulkLines; ++line)
    world_.bucket.objects[table() + "/in/" + std::to_string(line / kLinesOfObject)] += text_of_line(line);
  const std::string place = R"({"S3Bucket":"files","S3KeyPrefix":")" + table();
  const std::string arn =
      world_.ask(client, "StartBulkPutItems",
                 request() + R"(,"MaxWriteRequestUnits":1024,"ClientToken":")" + table() + R"(","InputS3Configuration":)" +
                     place + R"(/in/","InputFormat":"DYNAMODB_JSON"},"OutputS3Configuration":)" + place +
                     R"(/out","OutputType":["ERROR","CONDITION_CHECK_FAILURE"]}})",
                 "/BulkOperationDescription/BulkOperationArn");
  return R"({"BulkOperationArn":")" + arn + "\"}";
}

void BulkPuts::disturb(Client& client, const std::string& operation) {
  if (ending() == Ending::kCancelled) world_.perform(client, "CancelBulkOperation", operation, {ErrorCode::kValidation});
  if (ending() == Ending::kTableDeleted) world_.perform(client, "DeleteTable", request() + "}", {ErrorCode::kResourceNotFound});
  if (ending() != Ending::kInputChanged) return;
  // Every line gets another number.
  for (const char* object : {"/in/0", "/in/1", "/in/2"})
    world_.bucket.objects[table() + object].insert(0, text_of_line(kOnceLine));
}

// Aims at the lines that are under way.
void BulkPuts::write_beside(Client& client, uint64_t processed) {
  const auto near = [&](BulkLineKind kind) { return (processed + draw(500)) / kLineKinds * kLineKinds + kind; };
  const uint64_t plain = near(kPlainLine);
  const std::string overwrite = item_of_line(plain, "client") + R"~(,"ConditionExpression":"attribute_exists(k)"})~";
  if (client.call("PutItem", request() + "," + overwrite).ok()) overwritten_.insert(plain);
  // It locks the chain, unless one partition has both items.
  (void)client.call("TransactWriteItems",
                    R"({"TransactItems":[{"Put":)" + request() + "," + item_of_line(near(kContestedLine), "client") +
                        kUnlessItExists + R"(}},{"ConditionCheck":)" + request() +
                        R"~(,"Key":{"k":{"S":"chain"}},"ConditionExpression":"attribute_not_exists(z)"}}]})~");
}

BulkPuts::Account BulkPuts::read_output() const {
  Account account;
  api::json::Parser parser;
  const auto names = world_.bucket.list(table() + "/out/");
  for (const std::string& name : *names) {
    imports::TextWindow unpacked(archive::unpacked(imports::input_of(world_.bucket.objects.at(name))(), {}));
    unpacked.fill(std::string::npos);
    std::istringstream lines{std::string(unpacked.text())};
    for (std::string text; std::getline(lines, text);) {
      const api::json::Value entry = *parser.parse(text);
      if (const auto place = api::json::member(entry, "itemLocation")) {
        auto& reported = name.find("/errors/") != std::string::npos ? account.errors : account.conditions;
        if (!reported.insert(first_line_of(*place) + *api::json::number_field(*place, "itemIndex")).second)
          throw Violation("a line is reported twice: " + text);
        continue;
      }
      for (const api::json::Value range : api::json::array_of(*api::json::member(entry, "processedRanges"))) {
        for (uint64_t i = range.at(0).get_uint64().value_unsafe(); i <= range.at(1).get_uint64().value_unsafe(); ++i)
          account.processed.insert(first_line_of(entry) + i);
      }
    }
  }
  return account;
}

void BulkPuts::check_counts(const Account& account, const api::json::Value& description) const {
  constexpr const char* kFailureCodes[] = {"", "RequestCancelled", "ObjectModifiedInS3DuringImport",
                                           "DynamoDBResourceNotFoundException"};
  const auto wrong = [&](const std::string& what) { return Violation(what + ": " + simdjson::minify(description)); };
  const std::string code = api::json::text_field(description, "FailureCode").value_or("");
  if (code.empty() ? account.processed.size() != kBulkLines : code != kFailureCodes[static_cast<size_t>(ending())])
    throw wrong("a bulk put ends early");
  ++world_.probes["bulk put: " + (code.empty() ? "complete" : code)];
  std::set<uint64_t> broken = account.processed;
  std::erase_if(broken, [](uint64_t line) { return line % kLineKinds != kBrokenLine; });
  if (account.errors != broken) throw wrong("the reported errors are not those of the processed lines");
  const api::json::Value usage = api::json::objects_field(description, "BulkOperationUsage").front();
  if (api::json::number_field(description, "ProcessedItemCount") != account.processed.size() ||
      api::json::number_field(description, "FailedItemCount") != broken.size() ||
      api::json::number_field(usage, "BulkPutBytes") != (account.processed.size() - broken.size()) * 1024)
    throw wrong("the counts differ from the manifest");
  for (const uint64_t line : account.conditions) {
    if (line % kLineKinds != kContestedLine || !account.processed.contains(line))
      throw wrong("the condition of line " + std::to_string(line) + " fails, so it came twice or out of order");
  }
}

void BulkPuts::check_items(const Account& account, const Items& items) const {
  const auto writer_of = [&](uint64_t line) {
    const auto item = items.find(key_of_line(line));
    return item == items.end() ? "nobody" : *item->second.find("by")->as_s();
  };
  std::string chain = "nobody";
  for (uint64_t line = 0; line < kBulkLines; ++line) {
    const uint64_t kind = line % kLineKinds;
    const bool processed = account.processed.contains(line);
    if (kind == kChainedLine && processed) chain = std::to_string(line);
    if (kind == kChainedLine) continue;
    std::string expected = processed && kind != kBrokenLine ? std::to_string(line) : "nobody";
    if (account.conditions.contains(line) || (processed && overwritten_.contains(line))) expected = "client";
    const bool client_may_have_written = kind == (processed ? kPlainLine : kContestedLine);
    if (const std::string by = writer_of(line); by != expected && !(by == "client" && client_may_have_written))
      throw Violation(table() + ": the item of line " + std::to_string(line) + " is by " + by + ", and not by " + expected);
  }
  if (writer_of(kChainedLine) != chain) throw Violation(table() + ": the chain does not end at line " + chain);
  world_.probes["bulk put: item overwritten"] += overwritten_.size();
  world_.probes["bulk put: condition failed"] += account.conditions.size();
}

void BulkPuts::step(Client& client) {
  const std::string operation = start(client);
  uint64_t disturbed_at = 1 + draw(kBulkLines / 2);
  api::json::Parser parser;
  api::json::Value description;
  world_.await(
      [&] {
        const auto answer = world_.call(client, "DescribeBulkOperation", operation);
        description = *api::json::member(*parser.parse(std::get<api::StaticAnswer>(*answer).json), "BulkOperationDescription");
        if (api::json::member(description, "EndTime")) return true;
        const uint64_t processed = *api::json::number_field(description, "ProcessedItemCount");
        write_beside(client, processed);
        if (processed >= disturbed_at) {
          disturb(client, operation);
          disturbed_at = UINT64_MAX;
        }
        return false;
      },
      [&] { return "a bulk put never ends: " + simdjson::minify(description); });
  client.pause(5 * kSecond);  // a deposed runner may still be sending
  const Account account = read_output();
  check_counts(account, description);
  if (ending() != Ending::kTableDeleted) check_items(account, world_.items(client, table()));
  world_.perform(client, "DeleteTable", request() + "}", {ErrorCode::kResourceNotFound});
  ++round_;
}

}  // namespace stator::simulated::jobs
