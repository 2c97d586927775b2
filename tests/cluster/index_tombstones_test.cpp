// Goal: the rows that a page of a global index walks are its entries alone, and late or repeated messages still lose.
#include <gtest/gtest.h>

#include "actors/runtime/clock.h"
#include "api/internal/index_writes.h"
#include "model/index.h"
#include "monitoring/metrics.h"
#include "storage/files/env_memory.h"
#include "storage/store.h"
#include "tests/cluster/node_client.h"

namespace stator::tests {
namespace {

class IndexTombstones : public testing::Test {
 protected:
  static constexpr int kEntries = 100;

  void start() {
    actors::NodeOptions options;
    options.files = files_.get();
    options.data_dir = "/node";
    auto started = actors::Node::start(options, metrics_);
    STATOR_ASSERT(started.ok(), "a node starts on a disk in memory");
    node_ = std::move(*started);
  }

  // Puts or deletes all entries, as the feed of the table would.
  void send(uint64_t version, bool put) {
    auto request = std::make_shared<api::IndexWritesRequest>();
    request->operation = &api::kIndexWrites;
    for (int i = 0; i < kEntries; ++i) {
      auto entry = std::make_shared<api::IndexWriteRequest>();
      entry->operation = &api::kIndexWrite;
      entry->table_name = entry->table_given = model::index_table_name("jobs", "by-phase");
      entry->key = std::string(model::kHashSize, static_cast<char>(2 * i)) + "entry";
      entry->version = {version, 0};
      entry->sent = model::Stamp{actors::wall_clock_micros()};
      if (put) entry->item = std::make_shared<const model::Item>(model::Item{{"pk", model::AttributeValue::s("job")}});
      request->parts.push_back(std::move(entry));
    }
    const auto response = begin_call(*node_, std::move(request), "", kLongRequestTimeout).get();
    ASSERT_TRUE(response.ok());
    for (const auto& part : std::get<api::BatchAnswer>(*response).parts)
      EXPECT_TRUE(std::holds_alternative<api::ItemAnswer>(part));
  }

  // Restarts the node.
  int count_rows(model::RowKind kind) {
    node_.reset();
    auto store = storage::Store::open(*files_, "/node");
    STATOR_ASSERT(store.ok(), "the folder of a stopped node opens");
    int count = 0;
    for (const storage::RecoveredReplica& replica : (*store)->recovered()) {
      if (!replica.state) continue;
      for (auto rows = (*store)->items().scan(replica.state->space, kind, {}); rows.valid(); rows.next()) ++count;
    }
    EXPECT_TRUE((*store)->close().ok());
    store->reset();
    start();
    return count;
  }

  monitoring::Metrics metrics_{"test"};
  const std::unique_ptr<storage::FileSystem> files_ = storage::memory_file_system();
  std::unique_ptr<actors::Node> node_;
};

TEST_F(IndexTombstones, AreNotAmongTheEntriesAndBeatOlderMessages) {
  constexpr std::string_view kJobs =
      R"({"TableName":"jobs","BillingMode":"PAY_PER_REQUEST","KeySchema":[{"AttributeName":"pk","KeyType":"HASH"}],
          "AttributeDefinitions":[{"AttributeName":"pk","AttributeType":"S"},{"AttributeName":"phase","AttributeType":"S"}],
          "GlobalSecondaryIndexes":[{"IndexName":"by-phase","Projection":{"ProjectionType":"ALL"},
                                     "KeySchema":[{"AttributeName":"phase","KeyType":"HASH"}]}]})";
  start();
  ASSERT_TRUE(call(*node_, "CreateTable", kJobs).ok);
  send(1, true);
  send(2, false);
  EXPECT_EQ(count_rows(model::RowKind::kTombstone), kEntries);
  send(1, true);
  EXPECT_EQ(count_rows(model::RowKind::kItem), 0);
  send(3, true);
  send(2, false);
  EXPECT_EQ(count_rows(model::RowKind::kItem), kEntries);
  EXPECT_EQ(count_rows(model::RowKind::kTombstone), 0);
}

}  // namespace
}  // namespace stator::tests
