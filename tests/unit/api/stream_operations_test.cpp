// Goal: readers of a shard see each record once and in order, over pages, ends and what was trimmed; and DescribeStream never
// lists a child before its parent has ended.
#include <gtest/gtest.h>

#include "api/json.h"
#include "api/operations/streams/describe_stream.h"
#include "api/operations/streams/get_records.h"
#include "api/operations/streams/get_shard_iterator.h"

namespace stator::api {
namespace {

constexpr model::Stamp kNow{1'700'000'000'000'000};
constexpr model::PartitionId kPartition(3);
const std::string kStreamTestArn = "arn:aws:dynamodb:us-east-1:000000000000:table/Music/stream/2023-11-14T22:13:20.000";

model::Table music() {
  model::Table table;
  table.name = "Music";
  table.key = {{"k", model::AttributeType::kS}, std::nullopt};
  table.streams = {{kNow, model::StreamView::kNewAndOldImages, {}}};
  return table;
}

class MemoryChanges final : public ChangeView {
 public:
  model::PartitionId partition() const override { return kPartition; }
  const std::vector<model::StreamShard>& shards() const override { return all; }
  uint64_t applied() const override { return applied_index; }
  uint64_t begin() const override { return trimmed; }
  model::Stamp horizon() const override { return retained_from; }
  // Two records an entry, of each second entry.
  Result<void> read(uint64_t from, uint64_t to, const Visitor& visit) const override {
    for (uint64_t index = from; index <= to; ++index) {
      if (index % 2 != 0 || index > last_written) continue;
      for (uint32_t ordinal = 0; ordinal < 2; ++ordinal) {
        const model::Item item{{"k", model::AttributeValue::s(std::to_string(index))}};
        const ChangeRecord record{index, ordinal, kNow, "INSERT", false, 1, &item, nullptr};
        if (!visit(record)) return {};
      }
    }
    return {};
  }
  Result<std::optional<uint64_t>> find(model::Stamp stamp) const override { return stamp == model::Stamp{} ? oldest : found; }

  std::vector<model::StreamShard> all;
  uint64_t applied_index = 20;
  uint64_t trimmed = 0;
  model::Stamp retained_from;
  std::optional<uint64_t> oldest = 6, found = 14;
  uint64_t last_written = UINT64_MAX;
};

class StreamOperationsTest : public ::testing::Test {
 protected:
  StreamOperationsTest() {
    model::StreamShard shard;
    shard.number = 1000;
    shard.stream = kNow;
    shard.schema_version = 1;
    shard.first = 5;
    changes.all = {shard};
  }
  static RequestPtr parse(const Operation& operation, const std::string& json) {
    json::Parser parser;
    auto request = operation.parse(*parser.parse(json));
    EXPECT_TRUE(request.ok()) << json << (request.ok() ? "" : request.error().message);
    return request.ok() ? *request : nullptr;
  }
  std::string run(const StreamOperation& operation, const std::string& json, model::Stamp now = kNow) const {
    const RequestPtr request = parse(operation, json);
    auto answer = operation.evaluate(music(), changes, *request, now);
    if (!answer) return std::string(error_shape(answer.error().code).name);
    return std::get<StaticAnswer>(*answer).json;
  }
  std::string iterator(const std::string& type, const std::string& more = "") const {
    const std::string answer =
        run(kGetShardIterator, R"({"StreamArn":")" + kStreamTestArn + R"(","ShardId":")" + model::shard_id(1000, kPartition) +
                                   R"(","ShardIteratorType":")" + type + "\"" + more + "}");
    return member(answer, "ShardIterator").value_or(answer);
  }
  static std::optional<std::string> member(const std::string& json, std::string_view name) {
    json::Parser parser;
    const auto body = parser.parse(json);
    if (!body) return std::nullopt;
    const auto value = json::member(*body, name);
    return value ? std::optional(std::string(json::text_of(*value))) : std::nullopt;
  }
  // "6.0 6.1 8.0 ..." of all pages, and "end" where the shard has one.
  std::string read_all(std::optional<std::string> from, int limit, int pages_max = 50) const {
    std::string seen;
    for (int page = 0; from && page < pages_max; ++page) {
      const std::string answer =
          run(kGetRecords, R"({"ShardIterator":")" + *from + R"(","Limit":)" + std::to_string(limit) + "}");
      json::Parser parser;
      const auto body = parser.parse(answer);
      if (!body || !json::member(*body, "Records")) return answer;
      for (const auto record : json::array_of(*json::member(*body, "Records"))) {
        const auto number = json::text_of(*json::member(*json::member(record, "dynamodb"), "SequenceNumber"));
        const auto place = parse_sequence_number(number);
        seen += std::to_string(place->index) + "." + std::to_string(place->ordinal) + " ";
      }
      from = member(answer, "NextShardIterator");
    }
    return seen + (from ? "open" : "end");
  }

  MemoryChanges changes;
};

TEST_F(StreamOperationsTest, PagesOfAnySizeHaveEachRecordOnce) {
  changes.all[0].last = 11;
  for (const int limit : {1, 2, 3, 1000}) {
    EXPECT_EQ(read_all(iterator("TRIM_HORIZON"), limit), "6.0 6.1 8.0 8.1 10.0 10.1 end") << limit;
  }
}

TEST_F(StreamOperationsTest, KinesisGetsWritesThatWereEvaluatedUnderThePreviousStream) {
  changes.all[0].schema_version = 2;
  const std::string body = R"({"ShardIterator":")" + iterator("TRIM_HORIZON") + "\"}";
  const auto records_of = [&](const GetRecords& operation) {
    json::Parser parser;
    return json::array_of(*json::member(*parser.parse(run(operation, body)), "Records")).size();
  };
  EXPECT_EQ(records_of(kGetRecords), 0U);
  EXPECT_EQ(records_of(kGetWholeRecords), 16U);
}

TEST_F(StreamOperationsTest, AnOpenShardGoesOn) {
  const std::string latest = iterator("LATEST");
  EXPECT_EQ(read_all(latest, 10, 3), "open");
  changes.applied_index = 22;
  EXPECT_EQ(read_all(latest, 10, 3), "22.0 22.1 open");
}

// A replica that has not applied the shard's end yet must not say that it is over.
TEST_F(StreamOperationsTest, TheEndIsSaidWhereItIsApplied) {
  changes.all[0].last = 25;
  changes.applied_index = 20;
  EXPECT_EQ(read_all(iterator("AT_SEQUENCE_NUMBER", R"(,"SequenceNumber":")" + sequence_number({20, 1}) + "\""), 10, 3),
            "20.1 open");
  changes.applied_index = 30;
  EXPECT_EQ(read_all(iterator("AFTER_SEQUENCE_NUMBER", R"(,"SequenceNumber":")" + sequence_number({20, 1}) + "\""), 10),
            "22.0 22.1 24.0 24.1 end");
}

TEST_F(StreamOperationsTest, PlacesThatAreGoneOrNeverWere) {
  const std::string first = iterator("TRIM_HORIZON");
  const std::string number = R"(,"SequenceNumber":")" + sequence_number({6, 0}) + "\"";
  changes.trimmed = 9;
  EXPECT_EQ(read_all(first, 10), "TrimmedDataAccessException");
  EXPECT_EQ(iterator("AT_SEQUENCE_NUMBER", number), "TrimmedDataAccessException");
  EXPECT_EQ(read_all(iterator("TRIM_HORIZON"), 3, 1), "10.0 10.1 12.0 open");
  EXPECT_EQ(iterator("AT_SEQUENCE_NUMBER", R"(,"SequenceNumber":")" + sequence_number({99, 0}) + "\""), "ValidationException");
  EXPECT_EQ(read_all(iterator("AT_TIMESTAMP", R"(,"Timestamp":1600000000.5)"), 1, 1), "14.0 open");
  changes.all.clear();
  EXPECT_EQ(iterator("LATEST"), "ResourceNotFoundException");
}

TEST_F(StreamOperationsTest, TheStartingNumberOfAnEmptyShardLeadsToItsFirstRecord) {
  changes.all[0].first = 22;
  changes.applied_index = 21;
  const std::string start = R"(,"SequenceNumber":")" + sequence_number({22, 0}) + "\"";
  const std::string at = iterator("AT_SEQUENCE_NUMBER", start), after = iterator("AFTER_SEQUENCE_NUMBER", start);
  changes.applied_index = 22;
  EXPECT_EQ(read_all(at, 10, 2), "22.0 22.1 open");
  EXPECT_EQ(read_all(after, 10, 2), "22.0 22.1 open");
  EXPECT_EQ(read_all(iterator("AFTER_SEQUENCE_NUMBER", start), 10, 2), "22.1 open") << "now it is a record's number";
  const std::string below = R"(,"SequenceNumber":")" + sequence_number({20, 0}) + "\"";
  EXPECT_EQ(read_all(iterator("AFTER_SEQUENCE_NUMBER", below), 10, 2), "22.0 22.1 open");
}

TEST_F(StreamOperationsTest, ATimestampAmongTrimmedRecordsLeadsToTheHorizon) {
  const auto index_at = [&](const std::string& time) {
    return decode_iterator(iterator("AT_TIMESTAMP", R"(,"Timestamp":)" + time)).value_or(ShardIterator{}).place.index;
  };
  changes.trimmed = 9;
  changes.retained_from = model::Stamp{1'650'000'000'000'000};
  changes.oldest = 10;
  EXPECT_EQ(index_at("1600000000"), 14u) << "an older record is left";
  changes.oldest = 14;
  EXPECT_EQ(index_at("1600000000"), 9u);
  EXPECT_EQ(index_at("1660000000"), 14u) << "within the retention";
  changes.oldest = changes.found = std::nullopt;
  EXPECT_EQ(index_at("1600000000"), 9u);
  EXPECT_EQ(index_at("1660000000"), 21u);
}

TEST_F(StreamOperationsTest, ATimestampMayBeASecondAhead) {
  EXPECT_TRUE(decode_iterator(iterator("AT_TIMESTAMP", R"(,"Timestamp":1700000001)")));
  EXPECT_EQ(iterator("AT_TIMESTAMP", R"(,"Timestamp":1700000002)"), "ValidationException");
}

TEST_F(StreamOperationsTest, TheFinalShardEndsWithItsLastRecord) {
  const RequestPtr request = parse(kDescribeStream, R"({"StreamArn":")" + kStreamTestArn + "\"}");
  const auto ends_with = [&](StreamPlace place) {
    const auto part = kDescribeStream.evaluate(music(), changes, *request, kNow);
    const auto answer = kDescribeStream.merge(music(), *request, {std::get<ShardsAnswer>(*part)});
    return std::get<StaticAnswer>(*answer).json.find(R"("EndingSequenceNumber":")" + sequence_number(place)) != std::string::npos;
  };
  changes.all[0].last = changes.applied_index = 500;
  for (changes.last_written = 6; changes.last_written <= 500; changes.last_written += 2)
    EXPECT_TRUE(ends_with({changes.last_written, 1})) << changes.last_written;
  changes.last_written = 4;
  EXPECT_TRUE(ends_with({5, 0})) << "an empty shard ends where it starts";
  changes.trimmed = 9;
  EXPECT_TRUE(ends_with({500, 99'999})) << "above the records that are gone";
}

TEST_F(StreamOperationsTest, IteratorsLiveFifteenMinutes) {
  const std::string body = R"({"ShardIterator":")" + iterator("TRIM_HORIZON") + "\"}";
  EXPECT_TRUE(run(kGetRecords, body, model::Stamp{kNow.micros + 14 * 60'000'000}).starts_with(R"({"Records")"));
  EXPECT_EQ(run(kGetRecords, body, model::Stamp{kNow.micros + 16 * 60'000'000}), "ExpiredIteratorException");
}

TEST_F(StreamOperationsTest, ChangedIteratorsAreRefused) {
  const std::string whole = iterator("TRIM_HORIZON");
  json::Parser parser;
  for (size_t at = 0; at < whole.size(); ++at) {
    std::string changed = whole;
    changed[at] = changed[at] == 'A' ? 'B' : 'A';
    if (changed == whole) continue;
    EXPECT_FALSE(kGetRecords.parse(*parser.parse(R"({"ShardIterator":")" + changed + "\"}")).ok()) << at;
  }
}

TEST_F(StreamOperationsTest, IteratorsWithARightChecksumAreStillChecked) {
  EXPECT_EQ(read_all(encode_iterator({kStreamTestArn, {1000, kPartition}, {2, 0}, kNow}), 10), "TrimmedDataAccessException");
  EXPECT_EQ(read_all(encode_iterator({kStreamTestArn, {1000, kPartition}, {UINT64_MAX, UINT32_MAX}, kNow}), 10, 2), "open");
  EXPECT_EQ(read_all(encode_iterator({kStreamTestArn, {7, kPartition}, {6, 0}, kNow}), 10), "ResourceNotFoundException");
  EXPECT_EQ(read_all(encode_iterator({kStreamTestArn, {7, kPartition}, {99, 0}, kNow}), 10), "ExpiredIteratorException");
  EXPECT_FALSE(decode_iterator(encode_iterator({kStreamTestArn, {1000, model::PartitionId(0)}, {6, 0}, kNow})).has_value());
}

TEST_F(StreamOperationsTest, OwnMembersOfAnotherTypeAreRefused) {
  json::Parser parser;
  for (const std::string_view name : {kTailsMember, kCountsMember}) {
    for (const char* value : {"[]", "{}", "7", R"("dog")"}) {
      const std::string body = R"({"ShardIterator":")" + iterator("LATEST") + R"(",")" + std::string(name) + "\":" + value + "}";
      const auto request = kGetRecords.parse(*parser.parse(body));
      ASSERT_FALSE(request.ok()) << body;
      EXPECT_EQ(request.error().code, ErrorCode::kSerialization);
    }
  }
}

std::string listed(std::vector<ShardsAnswer> parts, const std::string& more = "") {
  json::Parser parser;
  auto request = kDescribeStream.parse(*parser.parse(R"({"StreamArn":")" + kStreamTestArn + "\"" + more + "}"));
  EXPECT_TRUE(request.ok());
  auto answer = kDescribeStream.merge(music(), **request, std::move(parts));
  EXPECT_TRUE(answer.ok());
  const std::string json = std::get<StaticAnswer>(*answer).json;
  const auto body = parser.parse(json);
  const auto description = *json::member(*body, "StreamDescription");
  std::string out(json::text_of(*json::member(description, "StreamStatus")));
  for (const auto shard : json::array_of(*json::member(description, "Shards"))) {
    const auto name = model::parse_shard_id(json::text_of(*json::member(shard, "ShardId")));
    const bool closed = json::member(*json::member(shard, "SequenceNumberRange"), "EndingSequenceNumber").has_value();
    out += " " + std::to_string(name->number) + "/" + std::to_string(name->partition.value) + (closed ? "" : "+");
  }
  return out + (json::member(description, "LastEvaluatedShardId") ? " more" : "");
}

model::StreamShard shard_of(uint64_t number, uint64_t first, uint64_t last, uint64_t parent = 0) {
  model::StreamShard shard;
  shard.number = number;
  shard.stream = kNow;
  shard.first = first;
  shard.last = last;
  shard.parent = parent;
  if (parent != 0) shard.parent_partition = kPartition;
  return shard;
}

TEST(DescribeStreamMerge, ParentsComeFirstAndChildrenWithTheirEnd) {
  model::StreamShard parent = shard_of(10, 1, 8);
  parent.split_off = model::PartitionId(4);
  const ShardsAnswer left{kPartition, {parent, shard_of(20, 9, 0, 10)}};
  const ShardsAnswer right{model::PartitionId(4), {shard_of(20, 9, 0, 10)}};
  EXPECT_EQ(listed({right, left}), "ENABLED 10/3 20/3+ 20/4+");
  // Before the new half can be asked, its shard is known by the parent.
  EXPECT_EQ(listed({left}), "ENABLED 10/3 20/3+ 20/4+");
  // The parent was asked before it split, the new half after.
  const ShardsAnswer before{kPartition, {shard_of(10, 1, 0)}};
  EXPECT_EQ(listed({before, right}), "ENABLED 10/3+");
  const std::string id = model::shard_id(10, kPartition);
  EXPECT_EQ(listed({left, right}, R"(,"ShardFilter":{"Type":"CHILD_SHARDS","ShardId":")" + id + "\"}"), "ENABLED 20/3+ 20/4+");
  EXPECT_EQ(listed({left, right}, R"(,"Limit":2)"), "ENABLED 10/3 20/3+ more");
  EXPECT_EQ(listed({left, right}, R"(,"ExclusiveStartShardId":")" + id + "\""), "ENABLED 20/3+ 20/4+");
}

TEST(DescribeStreamMerge, ItIsEnabledOnceAllPartitionsCapture) {
  const ShardsAnswer on{kPartition, {shard_of(10, 1, 0)}};
  EXPECT_EQ(listed({on, {model::PartitionId(4), {}}}), "ENABLING 10/3+");
}

}  // namespace
}  // namespace stator::api
