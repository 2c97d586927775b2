// Goal: a trigger calls nobody and runs nothing that the node's operator did not allow, whatever a URL looks like.
#include "consumers/trigger_rules.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace stator::consumers {
namespace {

using testing::HasSubstr;

api::Trigger calling(std::string url) {
  api::Trigger trigger;
  trigger.name = "t";
  trigger.table = "Music";
  trigger.webhook = std::move(url);
  return trigger;
}

bool allows(const std::vector<std::string>& hosts, const std::string& url) {
  const auto group = group_of(calling(url));
  EXPECT_TRUE(group.ok()) << url;
  return group.ok() && !refusal({false, hosts}, *group);
}

TEST(TriggerRules, AtFirstOnlyThisMachine) {
  const std::vector<std::string> hosts = TriggerRules().hosts;
  for (const char* url :
       {"http://127.0.0.1/", "http://127.1.2.3:9000/x?y", "http://localhost:1", "https://[::1]/", "http://LOCALHOST/"})
    EXPECT_TRUE(allows(hosts, url)) << url;
  for (const char* url : {"http://10.0.0.7/", "http://127.0.0.1.example.com/", "http://localhost.example.com/", "http://0.0.0.0/",
                          "http://[::]/", "http://example.com/127.0.0.1", "http://loopback/", "http://127.1/"})
    EXPECT_FALSE(allows(hosts, url)) << url;
}

TEST(TriggerRules, HostsThatTheOperatorNames) {
  const std::vector<std::string> hosts = {"hooks.example.com", "10.0.0.7:9000", "[fd00::1]:80"};
  EXPECT_TRUE(allows(hosts, "https://hooks.example.com/a"));
  EXPECT_TRUE(allows(hosts, "http://10.0.0.7:9000/"));
  EXPECT_TRUE(allows(hosts, "http://[fd00::1]/"));
  EXPECT_FALSE(allows(hosts, "http://10.0.0.7:9001/"));
  EXPECT_FALSE(allows(hosts, "http://other.example.com/"));
  EXPECT_FALSE(allows(hosts, "http://127.0.0.1/")) << "what is named takes the place of the loopback";
  EXPECT_TRUE(allows({"*"}, "http://other.example.com/"));
}

TEST(TriggerRules, WhatIsGivenUpGoesNowhereElse) {
  api::Trigger trigger = calling("http://127.0.0.1/");
  trigger.on_failure = "http://example.com/";
  EXPECT_THAT(refusal(TriggerRules(), *group_of(trigger)).value_or(""), HasSubstr("destination of failures"));
}

TEST(TriggerRules, CommandsNeedTheOperatorsWord) {
  api::Trigger trigger;
  trigger.command = "true";
  EXPECT_THAT(refusal(TriggerRules(), *group_of(trigger)).value_or(""), HasSubstr("--trigger-exec"));
  EXPECT_FALSE(refusal({true, {}}, *group_of(trigger)));
}

TEST(TriggerRules, WhatMakesNoSenseIsNamed) {
  EXPECT_THAT(group_of(calling("ftp://127.0.0.1/")).error(), HasSubstr("Webhook"));
  EXPECT_THAT(group_of(calling("http://127.0.0.1/a?b\r\nX: y")).error(), HasSubstr("Webhook"));
  api::Trigger trigger = calling("http://127.0.0.1/");
  trigger.filters = {R"({"eventName":"INSERT"})"};
  EXPECT_THAT(group_of(trigger).error(), HasSubstr("eventName takes a list"));
}

TEST(TriggerRules, ADamagedDocumentIsAnError) {
  api::Trigger trigger = calling("http://127.0.0.1/");
  trigger.created_micros = 17;
  EXPECT_EQ(*read_stored_trigger(api::trigger_json(trigger)), trigger);
  EXPECT_FALSE(read_stored_trigger("[").ok());
  for (const std::string member : {R"("Filters":[1])", R"("ParallelizationFactor":0)", R"("CreatedMicroseconds":"x")"})
    EXPECT_THAT(read_stored_trigger(R"({"TriggerName":"bad","TableName":"Music",)" + member + "}").error(), HasSubstr("bad: "));
}

TEST(TriggerRules, AGroupIsShownByItsTriggersName) {
  api::Trigger trigger = calling("http://127.0.0.1/");
  trigger.created_micros = 17;
  EXPECT_EQ(group_name(trigger), "trigger/t/17");
  EXPECT_EQ(shown_group("trigger/t/17"), "t");
  for (const char* own : {"invoices", "trigger/", "trigger/x", "a/b"}) EXPECT_EQ(shown_group(own), own);
}

}  // namespace
}  // namespace stator::consumers
