// Goal: a transaction whose coordinator died after the decision is completed, although the table that decided it is deleted and
// another one takes its name. Only then is the deleted table dropped.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "actors/router/table_drain.h"
#include "actors/runtime/clock.h"
#include "cluster/transactions/transaction_rows.h"
#include "model/item_codec.h"
#include "model/size.h"
#include "storage/store.h"
#include "tests/cluster/local_cluster.h"

namespace stator::tests {
namespace {

class DeletedHome : public testing::Test {
 protected:
  static constexpr model::TableId kRows{1}, kHome{2};

  void start() {
    actors::NodeOptions options;
    options.files = files_.get();
    options.data_dir = "/node";
    options.partitions_per_table = 3;
    auto started = actors::Node::start(options, metrics_);
    ASSERT_TRUE(started.ok()) << started.error();
    node_ = std::move(*started);
  }
  bool create_home() {
    std::string json(kCreateTable);
    return call(*node_, "CreateTable", json.replace(json.find("rows"), 4, "home")).ok;
  }

  // Writes what the coordinator would have left: the decision in "home", and a lock in "rows". The lock is stamped in the future,
  // so its own partition never asks about it.
  void leave_half_a_transaction() {
    model::Item item;
    item.set("pk", model::AttributeValue::s("p1"));
    item.set("sk", model::AttributeValue::n(int64_t{1}));
    const model::KeySchema schema{{"pk", model::AttributeType::kS}, model::KeyAttribute{"sk", model::AttributeType::kN}};
    const std::string key = *model::item_key(schema, item);
    cluster::Lock lock;
    lock.attempt.fill(1);
    lock.at = lock.begun = {actors::wall_clock_micros() + 3'600'000'000};
    lock.home_table = "home";
    lock.home_id = kHome;
    lock.home_key = key;
    lock.change = cluster::LockedChange::kPut;
    model::append_item_payload(lock.item, item);
    lock.item_bytes = static_cast<uint32_t>(model::size_bytes(item));
    const cluster::TransactionRecord record{{lock.at.micros + 1}, lock.attempt, {}, {{"rows", key, lock.at, kRows}}, {}};
    const std::string record_key = cluster::transaction_record_key(key, lock.transaction);

    auto store = storage::Store::open(*files_, "/node");
    ASSERT_TRUE(store.ok());
    for (const storage::RecoveredReplica& replica : (*store)->recovered()) {
      const auto& state = replica.state;
      if (!state || !state->table || !state->applied.range.contains(key)) continue;
      const storage::RowChange row =
          state->table == kRows
              ? storage::RowChange{model::RowKind::kLock, key, cluster::encode_lock(key, lock)}
              : storage::RowChange{model::RowKind::kTransaction, record_key, encode_transaction_record(record_key, record)};
      const storage::ApplyBatch batch{*state, {row}, {}, {}};
      ASSERT_TRUE((*store)->items().apply({&batch, 1}).ok());
    }
    ASSERT_TRUE((*store)->close().ok());
  }

  monitoring::Metrics metrics_{"test"};
  const std::unique_ptr<storage::FileSystem> files_ = storage::memory_file_system();
  std::unique_ptr<actors::Node> node_;
};

TEST_F(DeletedHome, ItsDecisionsAreCommittedBeforeItIsDropped) {
  ASSERT_NO_FATAL_FAILURE(start());
  ASSERT_TRUE(call(*node_, "CreateTable", kCreateTable).ok);
  ASSERT_TRUE(create_home());
  node_.reset();
  ASSERT_NO_FATAL_FAILURE(leave_half_a_transaction());
  ASSERT_NO_FATAL_FAILURE(start());
  // A consistent get would commit the lock, whereas a default one shows what is stored.
  const std::string get_stored = R"({"TableName":"rows","Key":{)" + key_json(1, 1) + "}}";
  EXPECT_EQ(call(*node_, "GetItem", get_stored).text, "{}");

  ASSERT_TRUE(call(*node_, "DeleteTable", R"({"TableName":"home"})").ok);
  ASSERT_TRUE(create_home());
  ASSERT_TRUE(eventually([&] { return node_->status_json().find("home//") == std::string::npos; }));
  EXPECT_THAT(call(*node_, "GetItem", get_stored).text, testing::HasSubstr("p1"));
}

TEST_F(DeletedHome, AConsistentGetStoresWhatItReturns) {
  ASSERT_NO_FATAL_FAILURE(start());
  ASSERT_TRUE(call(*node_, "CreateTable", kCreateTable).ok);
  ASSERT_TRUE(create_home());
  node_.reset();
  ASSERT_NO_FATAL_FAILURE(leave_half_a_transaction());
  ASSERT_NO_FATAL_FAILURE(start());
  EXPECT_THAT(call(*node_, "GetItem", get_json(1, 1)).text, testing::HasSubstr("p1"));
  EXPECT_THAT(call(*node_, "Scan", R"({"TableName":"rows","ConsistentRead":true})").text, testing::HasSubstr("p1"));
}

// Partitions that answer as the test says.
class TableDrainTest : public testing::Test {
 protected:
  using State = cluster::StepState;
  bool poll_after(std::chrono::seconds time) { return drain_->poll(model::Table{}, now_ += time); }

  std::map<std::string, std::string> ends_{{"", "m"}, {"m", ""}};  // of ranges, by their first keys
  std::map<std::string, State> states_;                            // by the same; without one, it is unreachable
  actors::TableDrain::Clock::time_point now_;
  const std::shared_ptr<actors::TableDrain> drain_ =
      std::make_shared<actors::TableDrain>([this](api::LockName item, net::Done done) {
        const auto& [from, to] = *std::prev(ends_.upper_bound(item.key));
        if (!states_.contains(from)) return done(api::internal_error("no leader"));
        api::BatchAnswer answer;
        answer.note = cluster::encode_step_note({.state = states_[from], .locks = {{{}, to}}});
        done(api::Answer(std::move(answer)));
      });
};

TEST_F(TableDrainTest, WaitsForEveryPartitionAlsoAfterASplit) {
  const std::chrono::seconds second{1};
  states_ = {{"", State::kDone}, {"m", State::kRefused}};
  EXPECT_FALSE(poll_after(second));
  ends_ = {{"", "m"}, {"m", "t"}, {"t", ""}};
  states_["m"] = State::kDone;
  EXPECT_FALSE(poll_after(second));
  states_["t"] = State::kDone;
  EXPECT_TRUE(poll_after(second));
}

TEST_F(TableDrainTest, GivesUpOnlyOnAPartitionThatStaysSilent) {
  const std::chrono::minutes step{1};
  const auto steps = actors::kDrainSilenceMax / step;
  states_ = {{"", State::kRefused}};
  for (int i = 0; i < 2 * steps; ++i) ASSERT_FALSE(poll_after(step));
  states_.clear();
  for (int i = 0; i < steps; ++i) ASSERT_FALSE(poll_after(step));
  EXPECT_TRUE(poll_after(step));
}

}  // namespace
}  // namespace stator::tests
