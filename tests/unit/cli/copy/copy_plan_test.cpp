// The pure parts of `stator copy`: which servers its flags name, and the order of shards. Nothing here connects to a server.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "cli/copy/copy_client.h"
#include "cli/copy/shard_lineage.h"

namespace stator::cli {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

// Returns the endpoint, that of streams and the region, or the error.
std::string resolved_copy_side(const char* endpoint, const char* region, const char* profile_region, const char* key = "key") {
  AwsSettings settings;
  settings.credentials = {key, "secret", ""};
  settings.region = profile_region;
  settings.endpoint = "http://from-the-environment";
  const auto server = choose_copy_server({endpoint, region, "", ""}, settings, "--from");
  if (!server) return server.error().text;
  const auto streams = server->streams;
  return origin_url(server->endpoints.front()) + " " + (streams ? origin_url(*streams) : "-") + " " + server->region;
}

TEST(CopyServer, AwsNamesTheServiceAndItsStreams) {
  const char* ireland = "https://dynamodb.eu-west-1.amazonaws.com https://streams.dynamodb.eu-west-1.amazonaws.com eu-west-1";
  EXPECT_EQ(resolved_copy_side("aws", "eu-west-1", "us-west-2"), ireland);
  EXPECT_EQ(resolved_copy_side("aws", "", "eu-west-1"), ireland);
  EXPECT_EQ(resolved_copy_side("https://dynamodb.eu-west-1.amazonaws.com", "", "us-west-2"), ireland);
  EXPECT_EQ(resolved_copy_side("aws", "cn-north-1", ""),
            "https://dynamodb.cn-north-1.amazonaws.com.cn https://streams.dynamodb.cn-north-1.amazonaws.com.cn cn-north-1");
  EXPECT_EQ(resolved_copy_side("http://localhost:1", "", "us-west-2"), "http://localhost:1 - us-west-2");
}

TEST(CopyServer, AwsHasNoDefaultRegionOrCredentials) {
  EXPECT_THAT(resolved_copy_side("aws", "", ""), HasSubstr("--from-region"));
  EXPECT_THAT(resolved_copy_side("aws", "example.org/", ""), HasSubstr("--from-region"));
  EXPECT_THAT(resolved_copy_side("aws", "eu-west-1", "", ""), HasSubstr("--from-profile"));
}

// A shard's parent has its name without the last letter.
std::vector<consumers::ListedShard> shard_family(std::initializer_list<std::string> ids) {
  std::vector<consumers::ListedShard> shards;
  for (const std::string& id : ids) shards.push_back({id, id.substr(0, id.size() - 1), "stream"});
  return shards;
}

TEST(ShardLineage, OnlyShardsWithoutChildrenAreNeededAfterTheScan) {
  EXPECT_THAT(ShardLineage::before_scan(shard_family({"aa", "a", "ab", "bbb"}), 1).readable(), ElementsAre("aa", "ab", "bbb"));
}

TEST(ShardLineage, ChildrenWaitForTheirParentsInAnyOrderOfTheListing) {
  ShardLineage lineage = ShardLineage::before_scan(shard_family({"a"}), 1);
  EXPECT_EQ(lineage.update(shard_family({"aaa", "ab", "aa", "a"}), 9), "");
  EXPECT_EQ(lineage.shards.at("aaa").needed_since, 1u);
  EXPECT_THAT(lineage.readable(), ElementsAre("a"));
  lineage.shards.at("a").finished = true;
  EXPECT_THAT(lineage.readable(), ElementsAre("aa", "ab"));
  EXPECT_FALSE(lineage.awaits_children());
  lineage.shards.at("ab").finished = true;
  EXPECT_TRUE(lineage.awaits_children());
}

TEST(ShardLineage, AMissingLinkIsNamedAndNotSkipped) {
  ShardLineage lineage = ShardLineage::before_scan(shard_family({"a", "bb"}), 1);
  lineage.shards.at("a").finished = true;
  EXPECT_EQ(lineage.update(shard_family({"aaa", "bb"}), 2), "aa");
  EXPECT_EQ(lineage.update(shard_family({"b", "bb"}), 3), "b");
  EXPECT_THAT(lineage.readable(), ElementsAre("bb"));
  EXPECT_EQ(lineage.update(shard_family({"aaa", "aa", "bb"}), 4), "");
  EXPECT_THAT(lineage.readable(), ElementsAre("aa", "bb"));
}

TEST(ShardLineage, OnlyFinishedShardsAreForgottenWhenTheyExpire) {
  ShardLineage lineage = ShardLineage::before_scan(shard_family({"a", "aa", "aaa", "b"}), 1);
  EXPECT_EQ(lineage.update(shard_family({"aaa"}), 2 * kAssuredRetentionSeconds), "");
  EXPECT_FALSE(lineage.shards.contains("a"));
  EXPECT_TRUE(lineage.shards.contains("aa"));
  EXPECT_THAT(lineage.readable(), ElementsAre("aaa", "b"));
}

}  // namespace
}  // namespace stator::cli
