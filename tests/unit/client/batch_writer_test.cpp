// BatchWriter against a server with scripted answers: what it sends again, and what it counts.
#include "client/batch_writer.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace stator::client {
namespace {

class BatchWriterTest : public testing::Test, public ClusterApi {
 protected:
  using Reply = model::Result<std::string, api::ServiceError>;

  Reply call(std::string_view, std::string_view body) override {
    sent_.emplace_back(body);
    return sent_.size() <= replies_.size() ? replies_[sent_.size() - 1] : Reply(std::string(R"({"UnprocessedItems":{}})"));
  }
  RetryPolicy retry_policy() const override { return RetryPolicy(retries_); }
  static bool stop(const BatchWriter::Entry&, const ServiceError&) { return false; }
  static Reply refusal() { return model::Failure(api::ServiceError{"ValidationException", "refused"}); }

  const std::vector<BatchWriter::Entry> batch_{{R"({"id":{"S":"a"}})", R"({"id":{"S":"a"}})", 1, {}},
                                               {R"({"id":{"S":"b"}})", "", 2, {}}};
  BatchWriter writer_{"tab", {{"id", model::AttributeType::kS}}};
  Retries retries_ = Retries::kAll;
  std::vector<Reply> replies_;
  std::vector<std::string> sent_;
};

TEST_F(BatchWriterTest, ResendsOnlyWhatIsUnprocessed) {
  const std::string left = R"({"tab":[{"DeleteRequest":{"Key":{"id":{"S":"b"}}}}]}})";
  replies_ = {R"({ "UnprocessedItems" : )" + left};
  EXPECT_TRUE(writer_.write(*this, batch_, stop));
  ASSERT_EQ(sent_.size(), 2U);
  EXPECT_EQ(sent_[1], R"({"RequestItems":)" + left);
  EXPECT_EQ(writer_.written(), 1U);
  EXPECT_EQ(writer_.deleted(), 1U);
}

TEST_F(BatchWriterTest, CountsNothingFromAnAnswerThatIsCutShort) {
  replies_ = {std::string(R"({"UnprocessedItems":{"tab":[{"Put)")};
  retries_ = Retries::kNone;
  EXPECT_FALSE(writer_.write(*this, batch_, stop));
  EXPECT_EQ(writer_.written() + writer_.deleted(), 0U);
}

TEST_F(BatchWriterTest, FindsTheRefusedEntryAndThenStopsOrSkipsIt) {
  replies_ = {refusal(), refusal()};
  for (const bool skips : {false, true}) {
    sent_.clear();
    const bool finished = writer_.write(*this, batch_, [&](const BatchWriter::Entry& entry, const ServiceError&) {
      EXPECT_EQ(entry.line, 1U);
      return skips;
    });
    EXPECT_EQ(finished, skips);
    EXPECT_EQ(writer_.written(), 0U);
    EXPECT_EQ(writer_.deleted(), finished ? 1U : 0U);
  }
}

}  // namespace
}  // namespace stator::client
