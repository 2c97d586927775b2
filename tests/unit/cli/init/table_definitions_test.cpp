// From templates to requests of CreateTable, and the lines of what cannot be resolved.
#include "cli/init/table_definitions.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace stator::cli {
namespace {

// A line for each table's request, or the problem.
std::string requests_of_template(std::string_view text) {
  const auto document = parse_template(text);
  if (!document) return document.error().to_string();
  const auto tables = read_table_definitions(*document);
  if (!tables) return tables.error().to_string();
  std::string lines;
  for (const TableDefinition& table : *tables) lines += request_json(table.request) + table.time_to_live + "\n";
  return lines;
}

// The name is on line 5.
std::string table_named_by(const std::string& expression) {
  return requests_of_template(R"(Resources:
  Table:
    Type: AWS::Serverless::SimpleTable
    Properties:
      TableName: )" + expression +
                              R"(
Parameters:
  Stage: {Type: String, Default: dev}
  Zones: {Type: CommaDelimitedList, Default: "one,two"}
  Open: {Type: String}
  Stored: {Type: "AWS::SSM::Parameter::Value<String>", Default: /name}
Mappings: {Names: {dev: {Table: mapped}}}
Conditions:
  IsProd: !Equals [!Ref Stage, prod]
  IsOther: !And [!Not [!Condition IsProd], !Or [!Condition IsProd, !Equals [1, "1"]]]
  Circle: !Not [!Condition Circle]
)");
}

TEST(TableDefinitions, FunctionsAreResolvedFromDefaults) {
  const std::pair<const char*, const char*> cases[] = {
      {"!Sub ${Stage}-orders-${AWS::Region}", "dev-orders-us-east-1"},
      {"!Sub ['${a}.x', {a: !Ref Stage}]", "dev.x"},
      {"!Join ['-', !Ref Zones]", "one-two"},
      {"!Select [1, !Split ['/', a/bcd]]", "bcd"},
      {"!FindInMap [Names, !Ref Stage, Table]", "mapped"},
      {"!If [IsProd, !GetAtt A.B, plain]", "plain"},
      {"{'Fn::If': [IsOther, !Ref 'AWS::NoValue', other]}", "Table"},
  };
  for (const auto& [expression, name] : cases)
    EXPECT_THAT(table_named_by(expression), testing::HasSubstr(R"("TableName":")" + std::string(name) + '"')) << expression;
}

TEST(TableDefinitions, WhatCannotBeResolvedHasItsLine) {
  const std::pair<const char*, const char*> cases[] = {
      {"!Ref Open", "line 5: cannot resolve the parameter 'Open': give it a Default"},
      {"!Ref Stored", "line 5: cannot resolve the parameter 'Stored' of Parameter Store"},
      {"!Sub ${AWS::StackName}-t", "line 5: cannot resolve 'AWS::StackName'"},
      {"!ImportValue name", "line 5: cannot resolve 'Fn::ImportValue'"},
      {"'{{resolve:ssm:name}}'", "line 5: cannot resolve the dynamic reference"},
      {"!If [Absent, abc, def]", "line 5: there is no condition 'Absent'"},
      {"!Select [2, !Ref Zones]", "line 5: the list of Fn::Select has no element '2'"},
      {"!If [Circle, abc, def]", "line 15: functions refer to each other in a circle"},
      {"!Ref Table", "line 5: functions refer to each other in a circle"},
      {"ab", "line 3: CreateTable refuses this table"},
  };
  for (const auto& [expression, problem] : cases) EXPECT_THAT(table_named_by(expression), testing::StartsWith(problem));
}

TEST(TableDefinitions, ASynthesizedTemplateKeepsItsTablesAlone) {
  EXPECT_EQ(requests_of_template(R"({"Conditions": {"No": {"Fn::Equals": ["a", "b"]}}, "Resources": {
    "Function": {"Type": "AWS::Lambda::Function", "Properties": {"Role": {"Fn::GetAtt": ["Role", "Arn"]}}},
    "Skipped": {"Type": "AWS::DynamoDB::Table", "Condition": "No"},
    "Orders315BB997": {"Type": "AWS::DynamoDB::Table", "Properties": {
      "KeySchema": [{"AttributeName": "123", "KeyType": "HASH"}],
      "AttributeDefinitions": [{"AttributeName": "123", "AttributeType": "N"}],
      "ProvisionedThroughput": {"ReadCapacityUnits": "5", "WriteCapacityUnits": 5},
      "SSESpecification": {"KMSMasterKeyId": {"Fn::GetAtt": ["Key", "Arn"]}},
      "StreamSpecification": {"StreamViewType": "KEYS_ONLY"},
      "TimeToLiveSpecification": {"AttributeName": "\ud83d\ude00\\ud83d", "Enabled": true}}}}})"),
            R"({"KeySchema":[{"AttributeName":"123","KeyType":"HASH"}],)"
            R"("AttributeDefinitions":[{"AttributeName":"123","AttributeType":"N"}],)"
            R"("ProvisionedThroughput":{"ReadCapacityUnits":5,"WriteCapacityUnits":5},"TableName":"Orders315BB997",)"
            R"("StreamSpecification":{"StreamViewType":"KEYS_ONLY","StreamEnabled":"true"}})"
            R"({"TableName":"Orders315BB997","TimeToLiveSpecification":{"AttributeName":"😀\\ud83d","Enabled":"true"}})"
            "\n");
}

TEST(TableDefinitions, AliasesCannotExhaustMemory) {
  std::string text = "a0: &a0 [x, x]\n";
  for (int level = 1; level < 60; ++level) {
    const std::string below = "*a" + std::to_string(level - 1), name = "a" + std::to_string(level);
    text += name + ": &" + name + " [" + below + ", " + below + "]\n";
  }
  EXPECT_THAT(requests_of_template(text), testing::HasSubstr("too many or too deeply nested values"));
  EXPECT_THAT(requests_of_template("&a [*a]"), testing::HasSubstr("too many or too deeply nested values"));
}

}  // namespace
}  // namespace stator::cli
