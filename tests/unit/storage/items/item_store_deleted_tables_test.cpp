// Goal: a deleted table loses its items as soon as nothing needs them, and keeps what its streams and transactions need.
#include "model/table_record.h"
#include "storage/items/item_store.h"
#include "storage/items/shared_space.h"
#include "tests/unit/storage/fixtures.h"

namespace stator::storage {
namespace {

class DeletedTableTest : public testing::Test {
 protected:
  enum class Life : uint8_t { kLive, kBeingBackedUp, kDeleted };

  void SetUp() override {
    ASSERT_TRUE(files_.CreateDir("/items").ok());
    reopen();
    state_ = state_of(address(1, 1), *items_->allocate_space(), 1);
    state_.applied.bytes = 1000;
    apply(state_, schema(state_, Life::kLive));
    for (const RowKind kind : {RowKind::kItem, RowKind::kLocalIndex, RowKind::kTtl, RowKind::kShard, RowKind::kTransaction})
      apply(state_, {kind, "key", "value"});
  }
  void reopen() {
    items_.reset();
    auto engine = StripedEngine::open(files_, "/items", items_engine_options(), {});
    ASSERT_OK(engine);
    auto items = ItemStore::open(std::move(*engine));
    ASSERT_OK(items);
    items_ = std::move(*items);
  }
  static RowChange schema(const PartitionState& state, Life life) {
    model::Table table;
    table.name = "table";
    table.key.partition_key.name = "pk";
    table.deleted = model::Stamp{life == Life::kLive ? 0U : 1U};
    table.archived = life == Life::kBeingBackedUp;
    return {RowKind::kSchema, stored_key(state, RowKind::kSchema, {}), model::encode_table_record(table)};
  }
  void apply(const PartitionState& state, RowChange row) {
    const ApplyBatch batch{state, {std::move(row)}, {}, {}};
    ASSERT_OK(items_->apply(std::span(&batch, 1)));
  }
  // Whether the row is there after all that the compactor and the applier would do.
  bool keeps(RowKind kind) {
    for (int i = 0; i < 3; ++i) items_->drop_items_of_deleted_tables();
    while (*items_->delete_dropped_rows(2)) {
    }
    return items_->get(state_.space, kind, "key")->has_value();
  }

  FaultyFileSystem files_;
  std::unique_ptr<ItemStore> items_;
  PartitionState state_;
};

TEST_F(DeletedTableTest, LosesItsItemsAndNothingElse) {
  EXPECT_TRUE(keeps(RowKind::kItem));
  apply(state_, schema(state_, Life::kDeleted));
  for (const RowKind kind : {RowKind::kItem, RowKind::kLocalIndex, RowKind::kTtl}) EXPECT_FALSE(keeps(kind));
  for (const RowKind kind : {RowKind::kShard, RowKind::kTransaction}) EXPECT_TRUE(keeps(kind));
  reopen();
  EXPECT_TRUE(*items_->has_given_up_items(state_, items_->snapshot()));
  EXPECT_EQ(1U, items_->garbage(state_.applied.bytes).size());
}

TEST_F(DeletedTableTest, LosesThemAfterARestart) {
  apply(state_, schema(state_, Life::kDeleted));
  reopen();
  EXPECT_FALSE(keeps(RowKind::kItem));
}

TEST_F(DeletedTableTest, LosesThoseThatCameWithASnapshot) {
  state_.space = *items_->allocate_space();
  const std::vector<RowChange> rows{{RowKind::kItem, "key", "value"}, schema(state_, Life::kDeleted)};
  ASSERT_OK(items_->write_rows(state_.space, rows));
  EXPECT_TRUE(keeps(RowKind::kItem));
  apply(state_, {RowKind::kShard, "key", "value"});
  EXPECT_FALSE(keeps(RowKind::kItem));
}

TEST_F(DeletedTableTest, KeepsThemForItsLastBackup) {
  apply(state_, schema(state_, Life::kBeingBackedUp));
  EXPECT_TRUE(keeps(RowKind::kItem));
  apply(state_, schema(state_, Life::kDeleted));
  EXPECT_FALSE(keeps(RowKind::kItem));
}

TEST_F(DeletedTableTest, KeepsThemWhileATransactionHoldsALock) {
  apply(state_, {RowKind::kLock, "key", "value"});
  apply(state_, schema(state_, Life::kDeleted));
  EXPECT_TRUE(keeps(RowKind::kItem));
  apply(state_, {RowKind::kLock, "key", std::nullopt});
  EXPECT_FALSE(keeps(RowKind::kItem));
}

TEST_F(DeletedTableTest, KeepsThemUntilBothHalvesOfASplitKnowOfTheDeletion) {
  PartitionState half = state_of(address(2, 2), state_.space, 1);
  half.lineage.parent = state_.partition;
  apply(half, schema(half, Life::kLive));
  apply(state_, schema(state_, Life::kDeleted));
  EXPECT_TRUE(keeps(RowKind::kItem));
  apply(half, schema(half, Life::kDeleted));
  EXPECT_FALSE(keeps(RowKind::kItem));
}

}  // namespace
}  // namespace stator::storage
