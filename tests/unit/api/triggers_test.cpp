// Goal: triggers are records of group 0: one of a name, of a table that has a stream, and no more of them than the nodes can run.
#include <gtest/gtest.h>

#include "api/internal/trigger_headers.h"
#include "api/internal/trigger_operations.h"
#include "api/registry/internal_operations.h"
#include "tests/unit/api/harness.h"

namespace stator::api::testing {
namespace {

class Triggers : public ::testing::Test {
 protected:
  void SetUp() override {
    model::Table& table = server_.tables.tables["Music"].table;
    table.name = "Music";
    table.streams.push_back({model::Stamp{1'000}, model::StreamView::kKeysOnly, {}});
    server_.tables.tables["Still"].table.name = "Still";
  }

  // The answer, or the error's text. What is written is there from then on.
  std::string call(std::string_view name, std::string_view body) {
    const auto* operation = static_cast<const TableOperation*>(find_internal_operation(name));
    json::Parser parser;
    const auto value = parser.parse(body);
    const auto request = operation->parse(*value);
    if (!request.ok()) return request.error().message;
    Evaluation evaluation = operation->evaluate(server_.tables, **request, model::Stamp{5'000'000});
    if (const auto* error = std::get_if<Error>(&evaluation)) return error->message;
    auto* effects = std::get_if<Effects>(&evaluation);
    if (effects) {
      for (const model::DocumentChange& change : effects->documents) {
        server_.tables.documents.erase(change.id);
        if (change.value) server_.tables.documents[change.id] = *change.value;
      }
    }
    const Answer& answer = effects ? effects->answer : std::get<Answer>(evaluation);
    std::string text;
    json::Writer out(text);
    operation->write_answer(**request, answer, out);
    return text;
  }

  static std::string body(const std::string& name, const std::string& table = "Music") {
    Trigger trigger;
    trigger.name = name;
    trigger.table = table;
    trigger.webhook = "http://127.0.0.1:9000/";
    return trigger_json(trigger);
  }

  Harness server_;
};

TEST_F(Triggers, OneIsMadeListedAndDeleted) {
  json::Parser parser;
  const std::string made = call("CreateTrigger", body("t"));
  const Trigger trigger = read_trigger(*parser.parse(made));
  EXPECT_EQ(trigger.created_micros, 5'000'000u);
  EXPECT_EQ(trigger.start_ms, 5'000) << "`latest` is when it was made, whenever a node begins with it";
  EXPECT_EQ(call("ListTriggers", "{}"), R"({"Triggers":[)" + made + "]}");
  EXPECT_EQ(call("CreateTrigger", body("t")), "Trigger already exists: t. Give another name, or use `stator trigger update`");
  EXPECT_EQ(call("DeleteTrigger", R"({"TriggerName":"t"})"), "{}");
  EXPECT_EQ(call("DeleteTrigger", R"({"TriggerName":"t"})"), "Requested resource not found: Trigger: t not found");
  EXPECT_EQ(call("ListTriggers", "{}"), R"({"Triggers":[]})");
}

TEST_F(Triggers, AllMembersAreKept) {
  Trigger trigger{"name", "Music", "", "cat", "http://localhost/failed"};
  trigger.start_ms = 0;
  trigger.batch_size = 7;
  trigger.window_s = 8;
  trigger.parallel = 9;
  trigger.retries = 10;
  trigger.max_age_s = 11;
  trigger.timeout_s = 12;
  trigger.bisects = trigger.reports_failures = true;
  trigger.filters = {R"({"eventName":["INSERT"]})", "{}"};
  const std::string made = call("CreateTrigger", trigger_json(trigger));
  json::Parser parser;
  trigger.created_micros = 5'000'000;
  EXPECT_EQ(read_trigger(*parser.parse(made)), trigger);
}

TEST_F(Triggers, ALargeBatchSizeIsReadFromBothStoredForms) {
  call("CreateTrigger", R"({"TriggerName":"t","TableName":"Music","Command":"x","BatchSize":5000,"Region":"ignored"})");
  std::string& stored = server_.tables.documents[{model::DocumentKind::kTrigger, "t"}];
  EXPECT_EQ(stored.find("Region"), std::string::npos) << stored;
  EXPECT_NE(call("ListTriggers", "{}").find(R"("BatchSize":5000,)"), std::string::npos);
  stored.insert(1, R"("LargeBatchSize":7000,)");
  EXPECT_NE(call("ListTriggers", "{}").find(R"("BatchSize":7000,)"), std::string::npos);
}

TEST_F(Triggers, AnUpdateKeepsTheStartTheRegionAndTheLastRequester) {
  json::Parser parser;
  Trigger stored = read_trigger(*parser.parse(call("CreateTrigger", body("t"))));
  stored.region = "eu-west-1";
  stored.requester = "alice";
  const model::DocumentId id{model::DocumentKind::kTrigger, "t"};
  server_.tables.documents[id] = trigger_json(stored);
  call("UpdateTrigger", R"({"TriggerName":"t","TableName":"Music","Webhook":"http://127.0.0.1:9001/"})");
  stored.webhook = "http://127.0.0.1:9001/";
  EXPECT_EQ(server_.tables.documents[id], trigger_json(stored));
}

TEST_F(Triggers, HeadersNeedAMasterKey) {
  EXPECT_EQ(call("CreateTrigger", R"({"TriggerName":"t","TableName":"Music","Webhook":"http://localhost/","Headers":{"A":"b"}})"),
            "Headers are encrypted with the master key, and this cluster has none: set --master-key");
}

TEST_F(Triggers, HeadersOpenOnlyForTheirTriggerAndWebhook) {
  const auto keys = model::MasterKeys::of_bytes(std::string(model::MasterKeys::kKeyBytes, 'k'));
  Trigger trigger{"t", "Music", "http://localhost/a"};
  trigger.headers = TriggerHeaders{{"A", "secret"}};
  const std::string document = seal_trigger_headers(trigger, keys);
  EXPECT_EQ(*open_trigger_headers(trigger, &document, &keys), *trigger.headers);
  EXPECT_FALSE(open_trigger_headers({"t", "Music", "http://localhost/b"}, &document, &keys).ok());
  EXPECT_FALSE(open_trigger_headers({"other", "Music", "http://localhost/a"}, &document, &keys).ok());
  EXPECT_FALSE(open_trigger_headers(trigger, &document, nullptr).ok());
  EXPECT_FALSE(open_trigger_headers(trigger, nullptr, &keys).ok());
}

TEST_F(Triggers, WhatCannotRunIsRefused) {
  EXPECT_EQ(call("CreateTrigger", body("t", "None")), "Requested resource not found: Table: None not found");
  EXPECT_EQ(call("CreateTrigger", body("t", "Still")),
            "Table Still has no stream: turn one on with UpdateTable, or `stator table update Still --stream on`");
  EXPECT_EQ(call("CreateTrigger", R"({"TriggerName":"t","TableName":"Music"})"), "A trigger has either a Webhook or a Command");
  EXPECT_NE(call("CreateTrigger", R"({"TriggerName":"a b","TableName":"Music","Command":"x"})").find("triggerName"),
            std::string::npos);
}

TEST_F(Triggers, AStartInMicrosecondsIsRefused) {
  const std::string answer =
      call("CreateTrigger", R"({"TriggerName":"t","TableName":"Music","Command":"x","StartMilliseconds":1700000000000000})");
  EXPECT_NE(answer.find("less than or equal to 999999999999999"), std::string::npos) << answer;
}

TEST_F(Triggers, ThereIsAnEndToHowMany) {
  for (size_t i = 0; i < kTriggersMax; ++i) call("CreateTrigger", body("t" + std::to_string(i)));
  EXPECT_EQ(call("CreateTrigger", body("more")), "There are 100 triggers, and there can be no more: delete some");
}

}  // namespace
}  // namespace stator::api::testing
