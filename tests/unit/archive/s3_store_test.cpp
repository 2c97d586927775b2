// Goal: a bucket is as good a store as a folder is, through all pages of a list; what fails for a moment is tried again, and what
// does not is told at once.
#include "archive/s3_store.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "archive/s3_buckets.h"
#include "tests/unit/archive/fake_s3.h"

namespace stator::archive {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

class S3StoreTest : public ::testing::Test {
 protected:
  FakeS3 server_;
  std::shared_ptr<S3Client> client_ = std::make_shared<S3Client>(server_.service());
  S3Store store_{client_, {"bucket", "of/us"}};
};

TEST_F(S3StoreTest, ObjectsAreListedReadAndRemoved) {
  EXPECT_THAT(*store_.list("a/"), IsEmpty());
  for (const char* name : {"a/1.json", "a/2", "a/b/3.json", "a/b/_4", "b/5.json"}) ASSERT_TRUE(store_.put(name, name));
  ASSERT_TRUE(store_.put("a/2", "again"));
  EXPECT_THAT(*store_.list("a/"), ElementsAre("a/1.json", "a/2", "a/b/3.json", "a/b/_4"));
  EXPECT_EQ(*store_.get("a/2"), "again");
  EXPECT_EQ(store_.get("none").error().code, storage::ErrorCode::kNotFound);
  EXPECT_THAT(*S3Store(client_, {"bucket"}).list("of/us/b"), ElementsAre("of/us/b/5.json")) << "others see the whole key";
  ASSERT_TRUE(remove_all(store_, "a/"));
  ASSERT_TRUE(store_.remove("a/2"));
  EXPECT_THAT(*store_.list(""), ElementsAre("b/5.json"));
}

TEST_F(S3StoreTest, APrefixThatNamesAFolderVisitsEachObjectOnce) {
  std::vector<std::string> stored;
  for (const char* name : {"a/1", "a/2", "a/3", "a", "a/", "a.json", "ab"}) {
    ASSERT_TRUE(store_.put(stored.emplace_back(name), ""));
    std::vector<std::string> visited;
    ASSERT_TRUE(store_.visit_names("a", [&](const std::string& one) {
      visited.push_back(one);
      return true;
    }));
    EXPECT_THAT(visited, testing::UnorderedElementsAreArray(stored));
  }
}

TEST_F(S3StoreTest, ABucketIsFollowedToItsRegion) {
  server_.move_bucket_to("eu-west-1");
  ASSERT_TRUE(store_.put("a", "one"));
  EXPECT_EQ(*store_.get("a"), "one");
  EXPECT_EQ(server_.requests(), 3U) << "the region is remembered";
  server_.move_bucket_to("not.a/region");
  EXPECT_THAT(store_.get("a").error().what, HasSubstr("PermanentRedirect"));
}

TEST(S3Endpoints, OnlyThoseOfAwsDependOnTheRegion) {
  const auto moved = [](const char* host) { return s3_endpoint_in({true, host, 443}, "eu-west-1").host; };
  EXPECT_EQ(moved("s3.amazonaws.com"), "s3.eu-west-1.amazonaws.com");
  EXPECT_EQ(moved("s3.us-east-1.amazonaws.com"), "s3.eu-west-1.amazonaws.com");
  EXPECT_EQ(moved("s3.dualstack.us-east-1.amazonaws.com"), "s3.dualstack.eu-west-1.amazonaws.com");
  EXPECT_EQ(moved("s3.amazonaws.com.example"), "s3.amazonaws.com.example");
  EXPECT_EQ(moved("localhost"), "localhost");
}

TEST_F(S3StoreTest, LargeObjectsAreReadInPieces) {
  constexpr size_t kMiB = 1024 * 1024;
  for (const size_t bytes : {size_t{0}, size_t{5}, 32 * kMiB, 33 * kMiB}) {
    std::string whole(bytes, 'a'), found;
    if (bytes > 0) whole.back() = 'z';
    ASSERT_TRUE(store_.put("a", whole));
    size_t largest = 0;
    ASSERT_TRUE(store_.read("a", [&](std::string_view piece) {
      found += piece;
      largest = std::max(largest, piece.size());
      return Result<void>();
    }));
    EXPECT_EQ(found, whole);
    EXPECT_LE(largest, 16 * kMiB);
  }
}

TEST_F(S3StoreTest, AnObjectThatIsReplacedMeanwhileIsNotMixed) {
  size_t bytes = 20'000'000;
  ASSERT_TRUE(store_.put("a", std::string(bytes, 'a')));
  const auto read = store_.read("a", [&](std::string_view) { return store_.put("a", std::string(bytes, 'b')); });
  EXPECT_THAT(read.error().text(), HasSubstr("it was replaced while it was read"));
}

TEST_F(S3StoreTest, WhatFailsForAMomentIsTriedAgain) {
  server_.answer({503, FakeS3::kNoAnswer, 500});
  ASSERT_TRUE(store_.put("a", "1"));
  EXPECT_EQ(server_.requests(), 4U);
  EXPECT_EQ(*store_.get("a"), "1");
}

TEST_F(S3StoreTest, AttemptsEnd) {
  server_.answer(std::deque<int>(2 * kS3AttemptsMax, 503));
  EXPECT_THAT(store_.put("a", "1").error().text(), HasSubstr("OnPurpose (s3://bucket/of/us/a)"));
  EXPECT_EQ(server_.requests(), static_cast<size_t>(kS3AttemptsMax));
}

TEST_F(S3StoreTest, WhatIsRefusedIsToldAtOnce) {
  const S3Store elsewhere(client_, {"other"});
  const auto listed = elsewhere.list("a/");
  EXPECT_EQ(listed.error().code, storage::ErrorCode::kIo);
  EXPECT_THAT(listed.error().text(), HasSubstr("NoSuchBucket; create the bucket"));
  EXPECT_EQ(server_.requests(), 1U);
}

TEST_F(S3StoreTest, NothingIsDoneOnceItIsStopped) {
  client_->stop();
  EXPECT_EQ(store_.get("a").error().code, storage::ErrorCode::kClosed);
  EXPECT_EQ(server_.requests(), 0U);
}

TEST_F(S3StoreTest, BucketsAreOpenedByName) {
  S3Buckets buckets(server_.service());
  const auto store = buckets.open("bucket");
  ASSERT_TRUE(store);
  ASSERT_TRUE((*store)->put("AWSDynamoDB/1/_started", ""));
  EXPECT_THAT(*(*store)->list("AWSDynamoDB/"), ElementsAre("AWSDynamoDB/1/_started"));
  for (const char* name : {"other", "", "bucket/a", "a b c d"})
    EXPECT_EQ(buckets.open(name).error().code, storage::ErrorCode::kNotFound) << name;
}

}  // namespace
}  // namespace stator::archive
