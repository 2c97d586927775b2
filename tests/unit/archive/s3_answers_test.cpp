// Goal: answers of services that speak S3 are read as they are meant, whatever a name holds; what went wrong is told with its
// remedy, and only what may pass is tried again.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "archive/s3_error.h"
#include "archive/s3_store.h"
#include "archive/xml_texts.h"

namespace stator::archive {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

TEST(XmlTexts, OfAList) {
  const std::string page =
      "<?xml version=\"1.0\"?>\n<ListBucketResult xmlns=\"http://s3.amazonaws.com/doc/2006-03-01/\"><KeyCount>3</KeyCount>"
      "<Contents><Key>a/1.json</Key><Size>1</Size></Contents><Contents><Key>a&amp;b &lt;&#x263A;&#10;&gt;</Key></Contents>"
      "<Contents>\n<Key a=\"b\"></Key><Keys>no</Keys></Contents><Prefix/></ListBucketResult>";
  EXPECT_THAT(xml_texts(page, "Key"), ElementsAre("a/1.json", "a&b <☺\n>", ""));
  EXPECT_THAT(xml_texts(page, "Prefix"), ElementsAre(""));
  EXPECT_THAT(xml_texts(page, "None"), IsEmpty());
  EXPECT_EQ(xml_text(page, "KeyCount"), "3");
}

TEST(XmlTexts, OfWhatIsNone) {
  for (const char* text : {"", "<", "<Key", "<Key>", "<Key>a", "Key>a</Key", "</Key>"})
    EXPECT_THAT(xml_texts(text, "Key"), IsEmpty()) << text;
  EXPECT_THAT(xml_texts("<Key>&none; &#; & &amp</Key>", "Key"), ElementsAre("&none; &#; & &amp"));
}

TEST(XmlTexts, CommentsAndSectionsAreUnderstood) {
  EXPECT_THAT(xml_texts("<R><!-- <Key>no</Key> --><Key>a<![CDATA[<b>]]></Key><Key> </Key></R>", "Key"), ElementsAre("a<b>", " "));
}

TEST(XmlTexts, APageThatIsCutOffListsNothing) {
  const std::string page = "<R><Key>one</Key><Key>two</Key></R>";
  for (size_t end = 0; end + 1 < page.size(); ++end) EXPECT_THAT(xml_texts(page.substr(0, end), "Key"), IsEmpty()) << end;
}

S3Error error_of(int status, const std::string& code) {
  return read_s3_error("PutObject", {status, "<Error><Code>" + code + "</Code><Message>said\nso</Message></Error>"});
}

TEST(S3Errors, NameTheRemedy) {
  EXPECT_EQ(error_of(404, "NoSuchKey").error.code, storage::ErrorCode::kNotFound);
  const auto bucket = error_of(404, "NoSuchBucket");
  EXPECT_EQ(bucket.error.code, storage::ErrorCode::kIo) << "an archive whose bucket is gone is not an empty one";
  EXPECT_THAT(bucket.error.what, HasSubstr("PutObject: NoSuchBucket; create the bucket"));
  EXPECT_THAT(error_of(403, "SignatureDoesNotMatch").error.what, HasSubstr("check AWS_ACCESS_KEY_ID"));
  EXPECT_EQ(error_of(507, "InsufficientStorage").error.code, storage::ErrorCode::kNoSpace);
  EXPECT_EQ(read_s3_error("PutObject", {507, ""}).error.code, storage::ErrorCode::kNoSpace);
  EXPECT_THAT(read_s3_error("GetObject", {404, "<html>no</html>"}).error.what, HasSubstr("status 404; check that --s3-endpoint"));
}

TEST(S3Errors, WhatMayPassIsTriedAgain) {
  for (const auto& [status, code] : {std::pair(503, "SlowDown"),
                                     {500, "InternalError"},
                                     {400, "RequestTimeout"},
                                     {409, "OperationAborted"},
                                     {429, ""},
                                     {502, ""}})
    EXPECT_TRUE(error_of(status, code).may_pass) << status;
  for (const auto& [status, code] : {std::pair(403, "AccessDenied"), {404, "NoSuchBucket"}, {507, ""}, {400, "InvalidRequest"}})
    EXPECT_FALSE(error_of(status, code).may_pass) << status;
}

TEST(S3Places, AreReadOrRefused) {
  EXPECT_EQ(parse_s3_place("s3://backups"), (S3Place{"backups"}));
  EXPECT_EQ(parse_s3_place("s3://backups/"), (S3Place{"backups"}));
  EXPECT_EQ(parse_s3_place("s3://backups//of/us/"), (S3Place{"backups", "of/us"}));
  for (const char* text : {"", "/a", "s3://", "s3:///a", "s3://ab", "s3://a b c", "s3://user@host/a"})
    EXPECT_EQ(parse_s3_place(text), std::nullopt) << text;
}

}  // namespace
}  // namespace stator::archive
