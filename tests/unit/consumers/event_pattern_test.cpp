// Goal: a filter takes the records that AWS Lambda's rules give it, and one that makes no sense is refused with the place.
#include "consumers/event_pattern.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace stator::consumers {
namespace {

using testing::HasSubstr;

constexpr std::string_view kRecord = R"({"eventName":"MODIFY","dynamodb":{"Keys":{"pk":{"S":"user-7"}},
  "NewImage":{"pk":{"S":"user-7"},"age":{"N":"18"},"tags":{"SS":["a","b"]},"paid":{"BOOL":true},"zip":{"S":"18"},
  "city":{"S":"Ålesund"},"ip":{"S":"10.0.0.33"},"ip6":{"S":"fd00::1"},"a.b":{"S":"x*y"},"none":{"L":[]},
  "lines":{"L":[{"S":"note"},{"M":{"sku":{"S":"p1"},"n":{"N":"1"}}},{"M":{"sku":{"S":"p2"},"n":{"N":"2"},"gift":{"BOOL":true}}}]}},
  "SizeBytes":50},"nothing":null})";

bool matches(const std::string& pattern) {
  const auto parsed = EventPattern::parse(pattern);
  EXPECT_TRUE(parsed.ok()) << pattern << ": " << parsed.error();
  api::json::Parser parser;
  const auto record = parser.parse(kRecord);
  return parsed.ok() && parsed->matches(*record);
}
bool image(const std::string& pattern) { return matches(R"({"dynamodb":{"NewImage":)" + pattern + "}}"); }

std::string error(const std::string& pattern) {
  const auto parsed = EventPattern::parse(pattern);
  return parsed.ok() ? "(accepted)" : parsed.error();
}

TEST(EventPattern, ValuesOfAListAreAlternativesAndMembersAllMatch) {
  EXPECT_TRUE(matches("{}"));
  EXPECT_TRUE(matches(R"({"eventName":["INSERT","MODIFY"]})"));
  EXPECT_FALSE(matches(R"({"eventName":["INSERT"]})"));
  EXPECT_FALSE(matches(R"({"eventName":["MODIFY"],"dynamodb":{"Keys":{"pk":{"S":["user-8"]}}}})"));
  EXPECT_TRUE(image(R"({"paid":{"BOOL":[true]},"tags":{"SS":["b"]}})"));
}

TEST(EventPattern, Comparisons) {
  EXPECT_TRUE(image(R"({"age":{"N":[{"numeric":[">",17,"<=",18]}]}})")) << "numbers of items are strings";
  EXPECT_FALSE(image(R"({"age":{"N":[{"numeric":["<",18]}]}})"));
  EXPECT_TRUE(image(R"({"pk":{"S":[{"prefix":"user-"}]}})"));
  EXPECT_TRUE(image(R"({"pk":{"S":[{"suffix":"-7"}]}})"));
  EXPECT_TRUE(image(R"({"pk":{"S":[{"equals-ignore-case":"USER-7"}]}})"));
  EXPECT_TRUE(image(R"({"pk":{"S":[{"anything-but":["x","y"]}]}})"));
  EXPECT_FALSE(image(R"({"pk":{"S":[{"anything-but":{"prefix":"user"}}]}})"));
}

TEST(EventPattern, WhatIsNotThere) {
  EXPECT_TRUE(image(R"({"gone":{"S":[{"exists":false}]}})"));
  EXPECT_FALSE(image(R"({"age":{"N":[{"exists":false}]}})"));
  EXPECT_FALSE(image(R"({"gone":{"S":[{"anything-but":"x"}]}})"));
  EXPECT_TRUE(matches(R"({"dynamodb":{"OldImage":[{"exists":false}]}})"));
}

TEST(EventPattern, Either) {
  EXPECT_TRUE(image(R"({"$or":[{"age":{"N":["1"]}},{"pk":{"S":["user-7"]}}]})"));
  EXPECT_FALSE(image(R"({"$or":[{"age":{"N":["1"]}},{"pk":{"S":["user-8"]}}]})"));
}

TEST(EventPattern, LiteralsMatchTheirOwnTypeOnly) {
  EXPECT_TRUE(matches(R"({"dynamodb":{"SizeBytes":[5e1]},"nothing":[null]})"));
  EXPECT_FALSE(matches(R"({"dynamodb":{"SizeBytes":["50"]}})"));
  EXPECT_FALSE(matches(R"({"eventName":[null]})"));
  EXPECT_FALSE(image(R"({"age":{"N":[18]}})"));
  EXPECT_FALSE(image(R"({"zip":{"S":[{"numeric":["=",18]}]}})"));
}

TEST(EventPattern, TextOperators) {
  EXPECT_TRUE(image(R"({"city":{"S":[{"equals-ignore-case":"åLESUND"}]}})"));
  EXPECT_FALSE(image(R"({"city":{"S":[{"equals-ignore-case":"å"}]}})"));
  EXPECT_TRUE(image(R"({"city":{"S":[{"prefix":{"equals-ignore-case":"åL"}}]}})"));
  EXPECT_TRUE(image(R"({"city":{"S":[{"suffix":{"equals-ignore-case":"D"}}]}})"));
  EXPECT_TRUE(image(R"({"pk":{"S":[{"wildcard":"u*r*7"}]}})"));
  EXPECT_FALSE(image(R"({"pk":{"S":[{"wildcard":"user-*-7"}]}})"));
  EXPECT_TRUE(image(R"({"a.b":{"S":[{"wildcard":"x\\*y"}]}})"));
  EXPECT_FALSE(image(R"({"pk":{"S":[{"anything-but":{"suffix":["-6","-7"]}}]}})"));
  EXPECT_TRUE(image(R"({"pk":{"S":[{"anything-but":{"wildcard":"*8"}}]}})"));
  EXPECT_TRUE(image(R"({"ip":{"S":[{"cidr":"10.0.0.32/27"}]},"ip6":{"S":[{"cidr":"fc00::/7"}]}})"));
  EXPECT_FALSE(image(R"({"ip":{"S":[{"cidr":"10.0.0.0/27"},{"cidr":"::/0"}]}})"));
}

TEST(EventPattern, ConditionsHoldWithinOneElementOfAnArray) {
  EXPECT_TRUE(image(R"({"lines":{"L":{"S":["note"]}}})"));
  EXPECT_TRUE(image(R"({"lines":{"L":{"M":{"sku":{"S":["p2"]},"n":{"N":["2"]}}}}})"));
  EXPECT_FALSE(image(R"({"lines":{"L":{"M":{"sku":{"S":["p1"]},"n":{"N":["2"]}}}}})"));
  EXPECT_FALSE(image(R"({"lines":{"L":{"M":{"gift":{"BOOL":[{"exists":false}]}}}}})"));
  EXPECT_TRUE(image(R"({"lines":{"L":{"M":{"sku":{"S":["p1"]},"gift":{"BOOL":[{"exists":false}]}}}}})"));
}

TEST(EventPattern, OperatorsSeeOnlyLeaves) {
  EXPECT_FALSE(image(R"({"city":[{"exists":true}]})"));
  EXPECT_TRUE(image(R"({"city":[{"exists":false}],"none":{"L":[{"exists":false}]}})"));
  EXPECT_FALSE(image(R"({"city":[{"anything-but":"x"}]})"));
}

TEST(EventPattern, DotsJoinNamesAndTheLastMentionCounts) {
  EXPECT_TRUE(matches(R"({"dynamodb.NewImage.pk.S":["user-7"]})"));
  EXPECT_TRUE(image(R"({"a":{"b":{"S":["x*y"]}}})"));
  EXPECT_TRUE(matches(R"({"eventName":["INSERT"],"eventName":["MODIFY"]})"));
}

// Multiplying out the alternatives, or backtracking over the stars, would not finish.
TEST(EventPattern, AlternativesAndStarsDoNotMultiply) {
  std::string pattern = "{", stars;
  for (int i = 0; i < 80; ++i) {
    pattern += "\"f" + std::to_string(i) + R"(":{"$or":[{"a":[{"exists":false}]},{"b":[{"exists":false}]}]},)";
    stars += "*a";
  }
  const auto parsed = EventPattern::parse(pattern + R"("text":[{"wildcard":")" + stars + R"(*b*"}]})");
  ASSERT_TRUE(parsed.ok()) << parsed.error();
  api::json::Parser parser;
  EXPECT_FALSE(parsed->matches(*parser.parse(R"({"text":")" + std::string(400'000, 'a') + "\"}")));
}

TEST(EventPattern, WhatMakesNoSenseIsRefused) {
  EXPECT_THAT(error(R"({"a":[]})"), HasSubstr("empty list"));
  EXPECT_THAT(error(R"({"a":[{"anything-but":{"exists":true}}]})"), HasSubstr("does not take exists"));
  EXPECT_THAT(error(R"({"a":[{"anything-but":{"anything-but":{"exists":true}}}]})"), HasSubstr("does not take exists"));
  EXPECT_THAT(error(R"({"a":[{"exists":null}]})"), HasSubstr("true or false"));
  EXPECT_THAT(error(R"({"a":[{"wildcard":"a**"}]})"), HasSubstr("two stars"));
  EXPECT_THAT(error(R"({"a":[{"wildcard":"a\\"}]})"), HasSubstr("backslash"));
  EXPECT_THAT(error(R"({"a":[{"cidr":"10.0.0.0/33"}]})"), HasSubstr("cidr takes"));
  EXPECT_THAT(error("{\"" + std::string(2'000, '.') + "\":[1]}"), HasSubstr("levels deep"));
  EXPECT_THAT(error("INSERT"), HasSubstr("not a JSON object"));
  EXPECT_THAT(error(R"({"eventName":"INSERT"})"), HasSubstr("eventName takes a list"));
  EXPECT_THAT(error(R"({"dynamodb":{"Keys":{"pk":{"S":[{"like":"x"}]}}}})"), HasSubstr("dynamodb.Keys.pk.S: unknown operator"));
  EXPECT_THAT(error(R"({"a":[{"numeric":["~",1]}]})"), HasSubstr("numeric takes"));
  EXPECT_THAT(error(R"({"$or":["a"]})"), HasSubstr("list of patterns"));
}

}  // namespace
}  // namespace stator::consumers
