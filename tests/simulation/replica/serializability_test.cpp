// Goal: the checker of transactions finds what no order explains; and what no drawn run of transactions_test.cpp does.
#include "tests/simulation/replica/serializability.h"

#include <gtest/gtest.h>

#include <array>

#include "cluster/transactions/transaction.h"
#include "tests/unit/cluster/carrier.h"

namespace stator::transaction_simulation {
namespace {

using namespace cluster;

TEST(TransactionReads, AnItemThatWasThereInBetweenIsAChange) {
  std::array<Carrier, 2> partitions;
  for (Carrier& partition : partitions) {
    partition.start();
    partition.replica->write_version(kLogFormatVersion);
    partition.lead();
  }
  const std::string get = R"({"Get":{"TableName":"Tab","Key":{"k":{"S":")";
  const api::RequestPtr request =
      request_of("TransactGetItems", R"({"TransactItems":[)" + get + R"(a"}}}},)" + get + R"(b"}}}}]})");
  const auto& parts = static_cast<const api::BatchOperation&>(*request->operation).parts(*request);
  const std::vector<std::vector<uint32_t>> groups{{0}, {1}};
  const std::vector<std::string> keys{key_of("a"), key_of("b")};
  const auto names = std::make_shared<const api::TransactionNames>();
  const auto ask = [&](const TransactionSend& send) {
    Carrier& partition = partitions[send.group];
    Command command;
    command.action = step_action(step_of_actions(send, names, parts, groups[send.group]), {keys[send.group]});
    const Token token = partition.submit(std::move(command));
    partition.settle();
    return partition.answers.at(token);
  };
  for (const bool changes : {false, true}) {
    TransactionReading reading(groups);
    std::vector<TransactionSend> again;
    for (const TransactionSend& send : reading.begin()) {
      for (TransactionSend& next : reading.on_reply(send, ask(send))) again.push_back(next);
    }
    ASSERT_EQ(again.size(), 2u);
    if (changes) {
      partitions[0].submit("PutItem", put("a", "x"));
      partitions[0].submit("DeleteItem", remove("a"));
      partitions[0].settle();
    }
    for (const TransactionSend& send : again) reading.on_reply(send, ask(send));
    EXPECT_EQ(reading.end(), changes ? TransactionEnd::kAgain : TransactionEnd::kDone);
    TransactionReading next(groups, reading.marks());
    for (const TransactionSend& send : next.begin()) EXPECT_TRUE(next.on_reply(send, ask(send)).empty());
    EXPECT_EQ(next.end(), TransactionEnd::kDone) << "one more round is enough if it agrees with the last";
  }
}

TEST(Serializability, FindsWhatNoOrderExplains) {
  const auto done = [](uint64_t number, uint64_t begun, uint64_t ended, std::vector<std::string> writes,
                       std::map<std::string, size_t> reads = {}) {
    return SeenTransaction{number, begun, ended, SeenTransaction::Outcome::kDone, std::move(writes), std::move(reads)};
  };
  const Lists lists{{"a", {1, 2}}, {"b", {1, 2}}};
  const SeenTransaction one = done(1, 1, 2, {"a", "b"}), two = done(2, 3, 4, {"a", "b"});
  EXPECT_EQ(anomaly({one, two, done(3, 5, 6, {}, {{"a", 2}, {"b", 2}})}, lists), std::nullopt);
  EXPECT_EQ(anomaly({one, two, done(3, 1, 6, {}, {{"a", 1}, {"b", 1}})}, lists), std::nullopt);
  EXPECT_TRUE(anomaly({one, two, done(3, 1, 6, {}, {{"a", 1}, {"b", 2}})}, lists)) << "half of a transaction";
  EXPECT_TRUE(anomaly({one, two, done(3, 5, 6, {}, {{"a", 1}, {"b", 1}})}, lists)) << "older than what was acknowledged";
  EXPECT_TRUE(anomaly({one, two}, {{"a", {1, 2}}, {"b", {2, 1}}})) << "two orders";
  EXPECT_TRUE(anomaly({one, two}, {{"a", {1, 2}}, {"b", {1}}})) << "lost in part";
  EXPECT_TRUE(anomaly({one, two}, {{"a", {1, 2, 2}}, {"b", {1, 2}}})) << "twice";
  const SeenTransaction slow = done(2, 3, 9, {"a", "b"});
  EXPECT_EQ(anomaly({one, slow, done(3, 4, 7, {}, {{"a", 2}}), done(4, 6, 8, {}, {{"b", 1}})}, lists), std::nullopt);
  EXPECT_TRUE(anomaly({one, slow, done(3, 4, 5, {}, {{"a", 2}}), done(4, 6, 7, {}, {{"b", 1}})}, lists))
      << "a get misses what an earlier one saw";
}

}  // namespace
}  // namespace stator::transaction_simulation
