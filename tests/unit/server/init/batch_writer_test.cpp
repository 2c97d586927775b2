// BatchWriter against a server with scripted answers: what it sends again, and what it counts.
#include "server/init/batch_writer.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace stator::server {
namespace {

class BatchWriterTest : public testing::Test, public consumers::ClusterApi {
 protected:
  using Reply = model::Result<std::string, api::ServiceError>;
  using Next = BatchWriter::Next;

  Reply call(std::string_view, std::string_view body) override {
    sent_.emplace_back(body);
    return sent_.size() <= replies_.size() ? replies_[sent_.size() - 1] : Reply(std::string(R"({"UnprocessedItems":{}})"));
  }
  static Reply refusal() { return model::Failure(api::ServiceError{"ValidationException", "refused"}); }

  const std::vector<BatchWriter::Entry> batch_{{R"({"id":{"S":"a"}})", R"({"id":{"S":"a"}})", 1, {}},
                                               {R"({"id":{"S":"b"}})", "", 2, {}}};
  BatchWriter writer_{"tab", {{"id", model::AttributeType::kS}}};
  std::vector<Reply> replies_;
  std::vector<std::string> sent_;
};

TEST_F(BatchWriterTest, ResendsOnlyWhatIsUnprocessed) {
  const std::string left = R"({"tab":[{"DeleteRequest":{"Key":{"id":{"S":"b"}}}}]}})";
  replies_ = {R"({ "UnprocessedItems" : )" + left};
  EXPECT_TRUE(writer_.write(*this, batch_, [](const BatchWriter::Attempt&) { return Next::kResend; }));
  ASSERT_EQ(sent_.size(), 2U);
  EXPECT_EQ(sent_[1], R"({"RequestItems":)" + left);
  EXPECT_EQ(writer_.written(), 1U);
  EXPECT_EQ(writer_.deleted(), 1U);
}

TEST_F(BatchWriterTest, CountsNothingFromAnAnswerThatIsCutShort) {
  replies_ = {std::string(R"({"UnprocessedItems":{"tab":[{"Put)")};
  EXPECT_FALSE(writer_.write(*this, batch_, [](const BatchWriter::Attempt&) { return Next::kStop; }));
  EXPECT_EQ(writer_.written() + writer_.deleted(), 0U);
}

TEST_F(BatchWriterTest, FindsTheRefusedEntryAndThenStopsOrSkipsIt) {
  replies_ = {refusal(), refusal()};
  for (const Next then : {Next::kStop, Next::kSkip}) {
    sent_.clear();
    const bool finished = writer_.write(*this, batch_, [&](const BatchWriter::Attempt& attempt) {
      EXPECT_EQ(attempt.first.line, 1U);
      return attempt.alone ? then : Next::kOneByOne;
    });
    EXPECT_EQ(finished, then == Next::kSkip);
    EXPECT_EQ(writer_.written(), 0U);
    EXPECT_EQ(writer_.deleted(), finished ? 1U : 0U);
  }
}

}  // namespace
}  // namespace stator::server
