// Goal: a reader's position means the same after the data folders were put back from copies, and each acknowledged write has its
// record although its table is being deleted.
#include <gtest/gtest.h>

#include <set>
#include <thread>

#include "api/json_fields.h"
#include "tests/simulation/node/served.h"
#include "tests/simulation/seeds.h"

namespace stator::simulated {
namespace {

using api::json::objects_field;
using api::json::text_field;

std::string answer_text(const api::Result<api::Answer>& result) {
  if (!result.ok()) throw simulation::Violation(result.error().message);
  return std::get<api::StaticAnswer>(*result).json;
}

std::string put_body(const std::string& table, const std::string& key) {
  return R"({"TableName":")" + table + R"(","Item":{"k":{"S":")" + key + R"("}}})";
}

void create_streamed_table(Client& client, const std::string& table) {
  (void)client.insist("CreateTable", R"({"TableName":")" + table + R"(","BillingMode":"PAY_PER_REQUEST",
      "KeySchema":[{"AttributeName":"k","KeyType":"HASH"}],"AttributeDefinitions":[{"AttributeName":"k","AttributeType":"S"}],
      "StreamSpecification":{"StreamEnabled":true,"StreamViewType":"KEYS_ONLY"}})");
}

// Reads the only shard of a table's only stream, from its beginning.
class OneShardReader {
 public:
  OneShardReader(Client& client, const std::string& table) : client_(&client) {
    api::json::Parser parser;
    const std::string listed = answer_text(client.insist("ListStreams", R"({"TableName":")" + table + "\"}"));
    const std::string stream =
        R"({"StreamArn":")" + text_field(objects_field(*parser.parse(listed), "Streams").at(0), "StreamArn").value_or("");
    const std::string described = answer_text(client.insist("DescribeStream", stream + "\"}"));
    const auto shards =
        objects_field(api::json::member(*parser.parse(described), "StreamDescription").value_or(api::json::Value()), "Shards");
    shard_ = stream + R"(","ShardId":")" + text_field(shards.at(0), "ShardId").value_or("") + R"(","ShardIteratorType":)";
    const std::string answer = answer_text(client.insist("GetShardIterator", shard_ + R"("TRIM_HORIZON"})"));
    iterator_ = text_field(*parser.parse(answer), "ShardIterator").value_or("");
  }

  // Reads pages for some seconds, or to the shard's end. Returns the keys of their records.
  std::vector<std::string> read() {
    std::vector<std::string> keys;
    for (int page = 0; page < 10 && !iterator_.empty(); ++page, sleep(300 * kMillisecond)) {
      const std::string answer = answer_text(client_->insist("GetRecords", R"({"ShardIterator":")" + iterator_ + "\"}"));
      api::json::Parser parser;
      const auto body = parser.parse(answer);
      for (const api::json::Value& record : objects_field(*body, "Records")) {
        keys.emplace_back(record.at_pointer("/dynamodb/Keys/k/S").get_string().value());
        last_ = record.at_pointer("/dynamodb/SequenceNumber").get_string().value();
      }
      iterator_ = text_field(*body, "NextShardIterator").value_or("");
    }
    return keys;
  }

  bool can_resume_by_number() {
    return client_->insist("GetShardIterator", shard_ + R"("AFTER_SEQUENCE_NUMBER","SequenceNumber":")" + last_ + "\"}").ok();
  }

 private:
  Client* client_;
  std::string shard_;  // the beginning of a GetShardIterator request
  std::string iterator_;
  std::string last_;
};

std::vector<std::string> put_some(Client& client, const std::string& prefix, uint64_t count) {
  std::vector<std::string> keys;
  for (uint64_t i = 0; i < count; ++i) {
    keys.push_back(prefix + std::to_string(i));
    EXPECT_TRUE(client.insist("PutItem", put_body("Orders", keys.back())).ok());
  }
  return keys;
}

// Stops all nodes, and starts them again after `meanwhile`.
void restart_all_after(Cluster& cluster, const std::function<void(Host&)>& meanwhile) {
  for (const auto& host : cluster.hosts()) host->kill(false);
  for (const auto& host : cluster.hosts()) meanwhile(*host);
  sleep(2 * kSecond);
  for (const auto& host : cluster.hosts()) cluster.start(*host);
  EXPECT_TRUE(eventually([&] { return cluster.whole(); }, 60 * kSecond));
}

// Each round draws the lengths of the two histories, so the readers' places lie before, within and behind the new one.
TEST(StreamSimulation, ReadersMissNothingAfterFoldersArePutBack) {
  Served cluster(3);
  Client client(cluster, cluster.counts, 2);
  create_streamed_table(client, "Orders");
  put_some(client, "first", 1);
  OneShardReader reader(client, "Orders");
  for (int round = 0; round < 6; ++round) {
    SCOPED_TRACE(round);
    const std::string name = std::to_string(round);
    reader.read();
    OneShardReader behind = reader;
    std::vector<std::string> unread = put_some(client, name + "kept", 1 + draw(5));
    std::map<uint64_t, Disk::Copy> copies;
    restart_all_after(cluster, [&](Host& host) { copies[host.number] = host.disk.copy(); });
    EXPECT_EQ(reader.read(), unread);
    EXPECT_TRUE(reader.can_resume_by_number());
    put_some(client, name + "lost", 1 + draw(30));
    reader.read();

    restart_all_after(cluster, [&](Host& host) { host.disk.put_back(copies[host.number]); });
    OneShardReader early = reader;
    EXPECT_TRUE(early.read().empty());
    const std::vector<std::string> fresh = put_some(client, name + "new", 1 + draw(60));
    EXPECT_FALSE(reader.can_resume_by_number());
    EXPECT_EQ(reader.read(), fresh);
    EXPECT_EQ(early.read(), fresh);
    unread.insert(unread.end(), fresh.begin(), fresh.end());
    EXPECT_EQ(behind.read(), unread);
  }
}

// Puts new items into `table` until that fails: alone, or in transactions that another table's partition decides.
void write_until_refused(Client& client, const std::string& table, bool transactions, std::set<std::string>& acknowledged) {
  for (int count = 0;; ++count) {
    const std::string key = std::to_string(client.number()) + "-" + std::to_string(count);
    const std::string both =
        R"({"TransactItems":[{"Put":)" + put_body("Home", key) + R"(},{"Put":)" + put_body(table, key) + "}]}";
    if (!(transactions ? client.call("TransactWriteItems", both) : client.call("PutItem", put_body(table, key))).ok()) return;
    acknowledged.insert(key);
  }
}

TEST(StreamSimulation, WritesBesideDeleteTableHaveRecords) {
  Served cluster(3);
  Client client(cluster, cluster.counts, 2);
  create_streamed_table(client, "Home");
  for (uint64_t round = 0; round < 10; ++round) {
    const std::string table = "Orders" + std::to_string(round);
    create_streamed_table(client, table);
    ASSERT_TRUE(client.insist("PutItem", put_body(table, "first")).ok());
    OneShardReader reader(client, table);
    std::set<std::string> acknowledged;
    std::vector<std::thread> writers;
    for (uint64_t i = 0; i < 8; ++i) {
      writers.emplace_back([&, i] {
        Client writer(cluster, cluster.counts, 10 * (round + 1) + i);
        write_until_refused(writer, table, i % 2 == 0, acknowledged);
      });
    }
    sleep(draw_between(30 * kMillisecond, 60 * kMillisecond));
    EXPECT_TRUE(client.insist("DeleteTable", R"({"TableName":")" + table + "\"}").ok());
    for (std::thread& writer : writers) writer.join();
    EXPECT_FALSE(acknowledged.empty());
    for (const std::string& key : reader.read()) acknowledged.erase(key);
    EXPECT_EQ(acknowledged, std::set<std::string>()) << "have no record in " << table;
  }
}

}  // namespace
}  // namespace stator::simulated
