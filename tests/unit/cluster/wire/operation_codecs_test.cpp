// Goal: every codec of the registry carries all that the older form carried, keeps its bytes, refuses what the JSON parser
// refused, and survives damage. A new codec has to add its sample here.
#include <capnp/dynamic.h>

#include <fstream>
#include <random>
#include <set>

#include "api/internal/archive_read.h"
#include "api/internal/bulk_window.h"
#include "api/internal/journal_operations.h"
#include "api/internal/load_rows.h"
#include "api/internal/region_writes.h"
#include "api/internal/replica_rows.h"
#include "api/internal/response.h"
#include "api/internal/transaction_step.h"
#include "api/operations/shared/stream_request.h"
#include "api/registry/registered_operation.h"
#include "cluster/log/body_codec.h"
#include "cluster/regions/journal_messages.h"
#include "cluster/wire/forwarded_request.h"
#include "model/table_record.h"
#include "tests/seed.h"
#include "tests/unit/cluster/cluster_testing.h"
#include "tests/unit/cluster/wire/codec_check.h"

namespace stator::cluster {
namespace {

struct CodecSample {
  api::RequestPtr request;
  std::vector<api::Answer> responses = {};
  std::string json = {};

  const api::Operation& operation() const { return *request->operation; }
  const api::wire::Codec& codec() const { return *api::wire::find_codec(operation()); }
};

CodecSample parsed_sample(std::string_view operation, const std::string& json, std::vector<api::Answer> responses = {}) {
  api::json::Parser parser;
  const auto request = operation_with_schema(operation)->parse(parser.parse(json).value());
  EXPECT_TRUE(request.ok()) << operation << ": " << request.error().message;
  return {request.value(), std::move(responses), json};
}

api::Answer stored_response(std::string json) { return api::StaticAnswer{std::move(json)}; }

std::string json_string_of(std::string_view text) {
  std::string json;
  api::json::Writer(json).string(text);
  return json;
}

model::Item codec_sample_item() { return {{"k", model::AttributeValue::s("a")}}; }

std::vector<CodecSample> read_samples() {
  const std::string page =
      R"j({"TableName":"Tab","IndexName":"idx","Limit":3,"ConsistentRead":true,"ProjectionExpression":"k, l[1]",
      "FilterExpression":"n > :v OR size(m.a) = :v","ExpressionAttributeValues":{":v":{"N":"1"}})j";
  const api::ShardIterator iterator{"arn:aws:dynamodb:us-east-1:000000000000:table/Tab/stream/2026-01-01T00:00:00.000",
                                    {1, model::PartitionId(2)},
                                    {3, 4},
                                    {5}};
  const std::string records = R"({"Limit":7,"Stator-Tails":true,"ShardIterator":")" + api::encode_iterator(iterator) + R"("})";
  const std::string archive = R"({"Table":"Tab","Partition":1,"From":"AP8=","Index":2,"Limit":3,"Stamp":4,"Skip":5})";
  const model::PackedItem item(codec_sample_item());
  const auto rows =
      api::internal_answer(api::ArchiveRows{{"", 0, {1}, 2, 3, "next", 4, true, {5}, {6}, 7}, {{item}, {item, 8, {9}, true}}});
  return {
      parsed_sample("GetItem", R"({"TableName":"Tab","Key":{"k":{"S":"a"}},"ConsistentRead":true,"AttributesToGet":["n"]})"),
      parsed_sample("Query", page + R"(,"KeyConditionExpression":"k = :v"})"),
      parsed_sample("Scan", page + "}"),
      parsed_sample("GetRecords", records),
      parsed_sample("GetWholeRecords", records),
      parsed_sample("ArchiveItems", archive, {rows}),
      parsed_sample("ArchiveChanges", archive, {rows}),
      parsed_sample("ReplicaRows", R"({"Table":"Tab","Id":1,"From":"AA==","To":"/w==","Detail":2,"First":1,"Partition":3,
          "Keys":[{"Key":"AQ=="},{"Key":"Ag=="}]})",
                    {api::internal_answer(api::ReplicaPage{"end", {1}, 2, 3, {{"key", {{4}, 5}, 6, "record"}}})}),
  };
}

std::vector<CodecSample> write_samples() {
  const std::string key = json_string_of(api::json::base64(key_of("a")));
  const auto item = std::make_shared<const model::Item>(codec_sample_item());
  api::LoadBatch load;
  load.add({key_of("a"), item, {1, 2}});
  load.add({key_of("b"), item, {3, 4}});
  auto row = std::make_shared<api::RegionWriteRequest>();
  row->key = key_of("a");
  row->item = item;
  row->size_bytes = 2;
  auto rows = std::make_shared<api::RegionWritesRequest>();
  rows->operation = &api::kRegionWrites;
  rows->parts = {row};
  auto window = std::make_shared<api::BulkWindowRequest>();
  window->operation = &api::kBulkWindow;
  window->lines = {std::make_shared<api::BulkLine>(api::BulkLine{1, R"({"Item":{"k":{"S":"a"}}})", "", row->key})};
  const api::BulkReceipt receipt{{{1}, 2}, {3, 4}, 1, {5, {{"l", 6}}, {{"g", 7}}, {{"v", 8}}}, "errors", "conditions"};
  const std::string step = R"({"Transaction":"AQAAAAAAAAAAAAAAAAAAAA==","Call":"AgAAAAAAAAAAAAAAAAAAAA==","Begun":1,"HomeId":2,
      "Attempt":"AwAAAAAAAAAAAAAAAAAAAA==","Digest":"BAAAAAAAAAAAAAAAAAAAAA==","HomeTable":"Tab","Decided":3,"Repeated":1,
      "Statements":0,"HomeKey":)" +
                           key + R"(,"Locks":[{"Table":"Tab","At":4,"TableId":5,"Key":)" + key + "}],";
  const std::string client = R"({"TransactItems":[{"Put":)" + put("a", "1") + "}]}";
  const CodecSample decision = parsed_sample("TransactionStep", step + R"("Phase":3,"Parts":[0],"Request":)" + client + "}");
  auto unparsed =
      std::make_shared<api::TransactionStepRequest>(static_cast<const api::TransactionStepRequest&>(*decision.request));
  unparsed->body = std::make_shared<const std::string>(client);
  return {
      {load.take("Tab", model::TableId(5)), {stored_response(R"({"Loaded":2})")}},
      {rows},
      {window, {stored_response(api::encode_bulk_receipt(receipt))}},
      {api::new_journal_request(api::JournalRequest::Kind::kPropose, "Tab", model::TableId(1)),
       {stored_response(encode_journal_reply({}))}},
      {api::new_journal_request(api::JournalRequest::Kind::kFloor, "Tab", model::TableId(1))},
      parsed_sample("IndexWrites", R"({"Sent":1,"Writes":[{"Table":"Tab","Index":2,"Ordinal":3,"Key":)" + key + "}]}"),
      {unparsed},
      parsed_sample("TransactionStep", step + R"("Phase":4,"Parts":[]})"),
  };
}

std::vector<CodecSample> metadata_samples() {
  const api::Answer done = stored_response("{}");
  const std::string built = R"({"Table":"Tab","Id":1,"Index":2,"Partition":3})";
  const std::string restore = R"({"Operation":"RestoreTableFromBackup","Body":"{}","Peer":"west","Source":)";
  const std::string source = R"({"Backup":"b","Uuid":"u","Moment":1,"Table":")" +
                             api::json::base64(model::encode_table_record(test_table())) + R"(","Name":"Tab"})";
  return {
      parsed_sample("AccessChange", R"({"Command":"AddUser","Name":"n","Owner":"o","Id":"i","Text":"t","Sealed":"/w==",
          "SealedSessions":"/g==","Region":"r","Flag":true,"Days":-1})"),
      parsed_sample("ArchiveReport", R"({"Step":14,"Name":"n","Source":"s\u0000s","Time":1,"Earliest":2,"Enabled":3,"Attempt":4,
          "Since":5,"Token":-6,"Found":7})",
                    {done, stored_response(R"({"Attempt":2})"), stored_response(R"({"Verdict":1,"Owner":2,"Copied":true})")}),
      parsed_sample("LoadStep", R"({"TableName":"Tab","Load":1,"Step":2,"Attempt":3})", {stored_response(R"({"Attempt":0})")}),
      parsed_sample("IndexBegun", built),
      parsed_sample("IndexBuilt", built),
      parsed_sample("KinesisReport", R"({"Uuid":"u","StreamArn":"a","Enabled":1,"Step":2,"Problem":"p"})", {done}),
      parsed_sample("KinesisStreams", R"({"Table":"Tab","Id":1,"Enabled":2})",
                    {stored_response(R"({"StreamArns":["a"],"Delivered":true})")}),
      parsed_sample("ReportProtections", R"({"Node":1,"Protections":"auth=on","Weakened":"tls","Members":[2],"Known":"tls=on"})",
                    {done}),
      parsed_sample("ChangeSpace", R"({"command":"limit","name":"Tab","limit_bytes":1,"before_micros":2,"deleted":true})",
                    {done}),
      parsed_sample("CreateTokenTable", "{}", {done}),
      parsed_sample("PurgeDeleted", R"({"Table":"Tab"})", {done}),
      parsed_sample("ScaleCapacity", R"({"Target":"t","Units":1,"Cause":"c","Action":"a"})", {done}),
      parsed_sample("ChangeRegions", R"({"kind":2,"number":1,"name":"west","cluster_id":"c","addresses":["a","b"],"authority":"p",
          "protections":"auth=on"})",
                    {done}),
      parsed_sample(
          "ChangeDefinition", R"({"Kind":3,"Table":"Tab","Id":1,"Round":2,"Proposer":"p","From":"f","Definition":"d",
          "Scaled":[{"Region":"r","Index":"i","Units":3}],"Epoch":4,"Intent":1,"Key":"k","Regions":["w"],"Operation":"o",
          "Body":"/w==","Removed":[5],"Activate":true,"StaleEpoch":6,"Prepared":7,"JournalBase":8,"Damaged":9,"Urgent":true,
          "Authorized":10,"Released":[11],"EvidenceEpoch":12,"OlderRegion":"e"})",
          {stored_response(
              R"({"Verdict":5,"Id":1,"Round":2,"Proposer":"p","Definition":"d","Text":"t","ReadsVectorIndexes":true})")}),
      parsed_sample("GrantRestore", restore + R"(""})", {stored_response(source)}),
      parsed_sample("RestoreFromRegion", restore + json_string_of(source) + "}", {done}),
  };
}

std::vector<CodecSample> codec_samples() {
  std::vector<CodecSample> all;
  for (const auto& some : {read_samples(), write_samples(), metadata_samples()}) all.insert(all.end(), some.begin(), some.end());
  return all;
}

std::vector<std::string> messages_of_sample(const CodecSample& sample) {
  std::vector<std::string> messages{request_message_of(*sample.request)};
  for (const api::Answer& response : sample.responses) messages.push_back(sample.codec().response.encode(response).value());
  return messages;
}

TEST(OperationCodecs, EachHasASample) {
  std::set<const api::Operation*> sampled;
  for (const CodecSample& sample : codec_samples()) {
    sampled.insert(&sample.operation());
    EXPECT_EQ(sample.responses.empty(), sample.codec().response.encode == nullptr) << sample.operation().name();
  }
  for (const auto& entry : api::registered_node_operations())
    EXPECT_TRUE(sampled.contains(&entry.operation)) << entry.operation.name();
  for (const auto operations : {api::operations(), api::own_operations()}) {
    for (const api::Operation* one : operations)
      EXPECT_EQ(sampled.contains(one), operation_with_schema(one->name()) != nullptr) << one->name();
  }
}

TEST(OperationCodecs, ARequestKeepsAllThatItsOlderFormHas) {
  for (const CodecSample& sample : codec_samples()) {
    SCOPED_TRACE(sample.operation().name());
    const std::string message = request_message_of(*sample.request);
    const auto received = sample.codec().request.decode(sample.operation(), message, "west");
    ASSERT_TRUE(received.ok()) << received.error().message;
    EXPECT_EQ((*received)->operation, &sample.operation());
    EXPECT_EQ((*received)->table_name, sample.request->table_name);
    EXPECT_EQ(request_message_of(**received), message);
    if (const auto older = sample.codec().older.encode) EXPECT_EQ(older(**received), older(*sample.request));
  }
}

TEST(OperationCodecs, TheFormDependsOnTheLogFormatAndTheRequestDoesNot) {
  for (const CodecSample& sample : codec_samples()) {
    if (sample.codec().write != api::wire::WriteForm::kNone) continue;  // forwarded_write_test.cpp has those
    for (const uint32_t format : {kSchemaFormatVersion - 1, kSchemaFormatVersion}) {
      SCOPED_TRACE(std::string(sample.operation().name()) + " in format " + std::to_string(format));
      Forward sent;
      sent.body = sample.json;
      sent.part = BatchParts{all_parts_of(*sample.request)};
      const EncodedRequest encoded = encode_request(sent, *sample.request, {format});
      const Forward forward = decode_forward(encoded.body).value();
      EXPECT_EQ(forward.typed, format == kSchemaFormatVersion);
      EXPECT_EQ(api::wire::is_message(forward.body), forward.typed || sample.codec().older.schema_features == 0U);
      EXPECT_EQ(request_message_of(*decode_request(forward, nullptr).value()), request_message_of(*sample.request));
    }
  }
}

TEST(OperationCodecs, AResponseKeepsAllThatItsOlderFormHas) {
  for (const CodecSample& sample : codec_samples()) {
    const auto json_of = [&](const api::Answer& answer) {
      const auto* text = std::get_if<api::StaticAnswer>(&answer);
      return text != nullptr ? text->json : api::wire::response_as_json(*sample.request, answer);
    };
    for (const api::Answer& response : sample.responses) {
      const std::string message = encode_answer(response, 0, nullptr, &sample.codec().response);
      EXPECT_EQ(json_of(decode_answer(message, &sample.codec().response).result.value()), json_of(response));
      EXPECT_FALSE(decode_answer(message).result.ok()) << json_of(response) << " went as text";
    }
  }
}

// The kept inputs of the fuzz target double as golden bytes. STATOR_REWRITE=1 appends those that are missing.
TEST(OperationCodecs, TheBytesDoNotChange) {
  const std::string path = test_data() + "/fuzz/fuzz_operation_codecs.txt";
  std::set<std::string> kept;
  std::ifstream file(path);
  for (std::string line; std::getline(file, line);) kept.insert(line);
  for (const CodecSample& sample : codec_samples()) {
    for (const std::string& message : messages_of_sample(sample)) {
      std::string line(sample.operation().name());
      for (const unsigned char byte : "\n" + message) {
        constexpr const char* kDigits = "0123456789abcdef";
        const bool printable = byte >= ' ' && byte <= '~' && byte != '\\';
        line +=
            printable ? std::string(1, static_cast<char>(byte)) : std::string{'\\', 'x', kDigits[byte / 16], kDigits[byte % 16]};
      }
      if (kept.contains(line)) continue;
      ADD_FAILURE() << "a message of " << sample.operation().name() << " has new bytes";
      if (std::getenv("STATOR_REWRITE") != nullptr) std::ofstream(path, std::ios::app) << line << '\n';
    }
  }
}

TEST(OperationCodecs, WhatAParserRefusedIsRefused) {
  struct Case {
    std::string_view operation;
    const char* field;
    capnp::DynamicValue::Reader value;  // of a list: its new length
  };
  const Case cases[] = {
      {"GetItem", "key", data_of("no item.")},
      {"GetItem", "capacity", 3},
      {"Scan", "limit", 0},
      {"Scan", "countOnly", true},
      {"GetRecords", "limit", 0},
      {"GetRecords", "limit", 1001},
      {"GetRecords", "partition", 0},
      {"GetRecords", "streamArn", "Tab"},
      {"ReplicaRows", "detail", 3},
      {"ReplicaRows", "keys", 1025},
      {"LoadRows", "rows", 0},
      {"LoadRows", "rows", 1},
      {"JournalCall", "kind", 8},
      {"JournalRow", "kind", 1},
      {"TransactionStep", "phase", 14},
      {"TransactionStep", "actions", 0},
      {"TransactionStep", "locks", 1},
      {"TransactionStep", "call", data_of("short")},
      {"TransactionStep", "clientRequest", data_of("{}")},
      {"ArchiveReport", "name", "\xff"},
      {"LoadStep", "step", 5},
      {"ReportProtections", "weakened", "unknown"},
      {"ChangeDefinition", "table", "a/b"},
      {"ChangeDefinition", "round", -1},
      {"ChangeDefinition", "scaled", 301},
  };
  const std::vector<CodecSample> samples = codec_samples();
  for (const Case& one : cases) {
    const CodecSample& sample =
        *std::ranges::find(samples, one.operation, [](const auto& any) { return any.operation().name(); });
    const std::string valid = request_message_of(*sample.request);
    capnp::MallocMessageBuilder message;
    message.setRoot(BodyReader(valid).root<capnp::AnyPointer>());
    auto root = message.getRoot<capnp::DynamicStruct>(sample.codec().request.schema());
    EXPECT_TRUE(check_request_bytes(sample.operation(), flatten(message))) << one.operation;
    if (root.getSchema().getFieldByName(one.field).getType().isList()) {
      root.init(one.field, one.value.as<unsigned>());
    } else {
      root.set(one.field, one.value);
    }
    EXPECT_FALSE(sample.codec().request.decode(sample.operation(), flatten(message), {}).ok())
        << one.operation << "." << one.field;
  }
}

TEST(OperationCodecs, DamagedBytesAreRefusedOrCanBeUsed) {
  std::mt19937_64 random(chosen_seed().value_or(11));
  size_t accepted = 0, refused = 0;
  for (const CodecSample& sample : codec_samples()) {
    for (const std::string& whole : messages_of_sample(sample)) {
      for (int round = 0; round < 300; ++round) {
        std::string bytes = whole;
        // Small numbers are kinds, counts and offsets that mean something.
        for (int i = 0; i <= round % 3; ++i)
          bytes[random() % bytes.size()] = static_cast<char>(random() % (round % 2 == 0 ? 16 : 256));
        if (round % 10 == 0) bytes.resize(random() % bytes.size() / 8 * 8);
        ++(check_request_bytes(sample.operation(), bytes) ? accepted : refused);
        check_response_bytes(sample.operation(), bytes);
      }
    }
  }
  EXPECT_GT(accepted, 1000U);
  EXPECT_GT(refused, 1000U);
}

TEST(ForwardedResponse, CarriesTheTimesOfTheLeader) {
  const model::RequestTimes times{.micros = {1, 2, 3, 4, 5}, .wait_micros = 6};
  const ForwardAnswer decoded = decode_answer(encode_answer(api::internal_error("It failed"), 0, &times));
  EXPECT_EQ(decoded.times.micros, times.micros);
  EXPECT_EQ(decoded.times.wait_micros, 6U);
}

}  // namespace
}  // namespace stator::cluster
