// Goal: group 0 takes each step of a bulk put from one runner, and its records keep their bytes, their tokens and their bounds.
#include "api/operations/shared/bulk_record.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "api/internal/bulk_report.h"
#include "tests/unit/api/harness.h"
#include "tests/unit/archive/golden_record.h"

namespace stator::api {
namespace {

class BulkRecordTest : public ::testing::Test {
 protected:
  BulkRecordTest() {
    harness_.text("CreateTable", R"({"TableName":"tab","KeySchema":[{"AttributeName":"pk","KeyType":"HASH"}],
        "AttributeDefinitions":[{"AttributeName":"pk","AttributeType":"S"}],"BillingMode":"PAY_PER_REQUEST"})");
    start();
    id_ = harness_.tables.documents.begin()->first.name;
  }
  std::string start() {
    return harness_.text("StartBulkPutItems", R"({"TableName":"tab","ClientToken":"once","MaxWriteRequestUnits":2000,
        "InputS3Configuration":{"S3Bucket":"in","S3KeyPrefix":"p","InputFormat":"ION"},"PerformanceTier":"ACCELERATED",
        "OutputS3Configuration":{"S3Bucket":"out","S3SseAlgorithm":"AES256","OutputType":["ERROR"]}})");
  }
  ClaimVerdict report(uint64_t step, uint64_t runner, BulkPhase phase, const std::string& page = {}) {
    BulkStep next{{}, step - 1, page};
    next.progress.step = step;
    next.progress.runner = runner;
    next.progress.phase = phase;
    Evaluation evaluation = evaluate_bulk_report(harness_.tables, bulk_step_news(id_, next), harness_.now);
    auto* effects = std::get_if<Effects>(&evaluation);
    const std::string answer = std::get<StaticAnswer>(effects ? effects->answer : std::get<Answer>(evaluation)).json;
    if (effects != nullptr) {
      for (const model::DocumentChange& change : effects->documents) harness_.tables.apply(change);
    }
    json::Parser parser;
    return static_cast<ClaimVerdict>(count_of(*parser.parse(answer), "Verdict"));
  }

  testing::Harness harness_;
  std::string id_;
};

TEST_F(BulkRecordTest, EachStepIsTakenByOneRunner) {
  EXPECT_EQ(report(1, 7, BulkPhase::kWriting), ClaimVerdict::kDone);
  EXPECT_EQ(report(1, 7, BulkPhase::kWriting), ClaimVerdict::kDone) << "its answer was lost";
  EXPECT_EQ(report(1, 8, BulkPhase::kEnded), ClaimVerdict::kStale);
  EXPECT_EQ(report(3, 8, BulkPhase::kEnded), ClaimVerdict::kStale);
  EXPECT_EQ(report(2, 8, BulkPhase::kEnded), ClaimVerdict::kDone);
  EXPECT_EQ(report(3, 7, BulkPhase::kWriting), ClaimVerdict::kStale);
}

TEST_F(BulkRecordTest, TheListOfObjectsIsBoundedAndGoesWithTheEnd) {
  uint64_t step = 1;
  while (step < 100 && report(step, 7, BulkPhase::kListing, std::string(200'000, 'x')) == ClaimVerdict::kDone) ++step;
  EXPECT_EQ(report(step, 7, BulkPhase::kListing, "{}"), ClaimVerdict::kFull);
  report(step, 7, BulkPhase::kEnded);
  EXPECT_EQ(harness_.tables.documents.size(), 1U);
}

TEST_F(BulkRecordTest, TokensLastEightHoursAndListingsNinetyDays) {
  const auto names_it = ::testing::HasSubstr(id_);
  report(1, 7, BulkPhase::kEnded);
  EXPECT_THAT(start(), names_it);
  harness_.now.micros += kTokenLife;
  EXPECT_THAT(start(), ::testing::AllOf(::testing::HasSubstr("IN_PROGRESS"), ::testing::Not(names_it)));
  EXPECT_THAT(harness_.text("ListBulkOperations", "{}"), names_it);
  harness_.now.micros += kRecordLife - kTokenLife;
  EXPECT_THAT(harness_.text("ListBulkOperations", "{}"), ::testing::Not(names_it));
}

TEST_F(BulkRecordTest, KeepsItsBytes) {
  BulkRecord record = *find_bulk_record(harness_.tables, id_);
  record.cancelling = true;
  record.requester = "requester";
  record.ended = model::Stamp{1};
  record.progress = {2, 3, BulkPhase::kWriting, 4, 5, 6, {}, 7, 8, {9, {{"l", 10}}, {{"g", 11}}, {{"v", 12}}}, "code", "message"};
  for (const uint64_t line : {4, 0, 2}) record.progress.done.add(line);
  golden::expect_record("bulk_put", encode_bulk_record(record),
                        [](const std::string& text) { return encode_bulk_record(decode_bulk_record("id", text).value()); });
  golden::expect_record("bulk_input", encode_bulk_page({{{"key", "md5", 1, 2, true}, {}}}),
                        [](const std::string& text) { return encode_bulk_page(decode_bulk_page(text).value()); });
}

}  // namespace
}  // namespace stator::api
