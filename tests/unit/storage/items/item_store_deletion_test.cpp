// Goal: the rows that a deletion has removed cost nothing afterwards: not to the deletion after a restart, not to scans of other
// spaces, and not to writers.
#include <future>
#include <thread>

#include "storage/engine/internals/counting_comparator.h"
#include "storage/items/item_store.h"
#include "tests/unit/storage/fixtures.h"

namespace stator::storage {
namespace {

// A space in which a deletion has come half way, between two small ones. The parameter says whether half of it stays in use.
class HalfDeletedSpace : public testing::TestWithParam<bool> {
 protected:
  static constexpr uint64_t kRows = 40'000;
  void SetUp() override {
    ASSERT_TRUE(files_.CreateDir("/items").ok());
    reopen();
    for (SpaceId* space : {&before_, &large_, &after_}) *space = items_->allocate_space().value();
    put_into(before_, 1, {RowKind::kItem, "a", "1"});
    put_into(after_, 1, {RowKind::kItem, "z", "1"});
    PartitionState state = state_of(address(large_.value, 1), large_, 1);
    std::vector<RowChange> rows{{RowKind::kItem, "\xff", "kept"}};
    for (uint64_t i = 0; i < kRows; ++i)
      rows.push_back({RowKind::kItem, char(i % 255) + std::to_string(i), std::string(300, 'v')});
    ASSERT_OK(items_->apply(std::vector<ApplyBatch>{{state, std::move(rows)}}));
    state.applied.range.from = "\xff";
    state.applied.range_epoch = 2;
    ASSERT_OK(GetParam() ? items_->apply(std::vector<ApplyBatch>{{state}}) : items_->remove_partition(state.partition));
    for (uint64_t deleted = 0; deleted < kRows * 9 / 16; deleted += 500) ASSERT_TRUE(items_->delete_dropped_rows(500).value());
  }
  void reopen() {
    items_.reset();
    items_ =
        std::move(ItemStore::open(std::move(StripedEngine::open(files_, "/items", items_engine_options(), {}).value())).value());
  }
  void put_into(SpaceId space, Index index, RowChange row) {
    ASSERT_OK(items_->apply(std::vector<ApplyBatch>{{state_of(address(space.value, 1), space, index), {std::move(row)}}}));
  }
  std::string items_of(SpaceId space, bool forward = true) {
    std::string text;
    for (auto rows = items_->scan(space, RowKind::kItem, {}, {.forward = forward}); rows.valid(); rows.next())
      text.append(rows.key()).append("=").append(rows.value());
    return text;
  }
  // An iterator compares the key of each deleted row that it passes.
  template <class Work>
  static uint64_t comparisons_in(const Work& work) {
    const uint64_t before = comparisons_of_this_thread().all;
    work();
    return comparisons_of_this_thread().all - before;
  }
  FaultyFileSystem files_;
  std::unique_ptr<ItemStore> items_;
  SpaceId before_, large_, after_;
};
INSTANTIATE_TEST_SUITE_P(WholeOrInPart, HalfDeletedSpace, testing::Bool());

TEST_P(HalfDeletedSpace, TheDeletionGoesOnWhereItWasAfterARestart) {
  reopen();
  EXPECT_LT(comparisons_in([&] { ASSERT_OK(items_->delete_dropped_rows(10)); }), kRows / 10);
  while (items_->delete_dropped_rows(500).value()) continue;
  EXPECT_EQ(items_of(large_), GetParam() ? "\xff=kept" : "");
  reopen();
  while (items_->delete_dropped_rows(500).value()) continue;
  EXPECT_EQ(items_->empty_spaces().size(), GetParam() ? 0U : 1U);
  EXPECT_EQ(items_of(before_) + items_of(after_), "a=1z=1");
}

TEST_P(HalfDeletedSpace, ScansOfItsNeighboursDoNotPassOverIt) {
  while (items_->delete_dropped_rows(500).value()) continue;
  reopen();
  EXPECT_LT(comparisons_in([&] { EXPECT_EQ(items_of(before_), "a=1"); }), kRows / 10);
  EXPECT_LT(comparisons_in([&] { EXPECT_EQ(items_of(after_, /*forward=*/false), "z=1"); }), kRows / 10);
}

TEST_P(HalfDeletedSpace, OthersApplyWhileTheDeletionReads) {
  reopen();
  std::promise<void> reads, applied;
  bool is_first = true;
  files_.set_filter([&, main = std::this_thread::get_id()](FileCall call, const std::string& name) -> const char* {
    const bool is_deletion = std::this_thread::get_id() != main && !in_background_thread();
    if (!is_deletion || call != FileCall::kRead || !name.starts_with("/items-4/") || !std::exchange(is_first, false))
      return nullptr;
    reads.set_value();
    EXPECT_EQ(applied.get_future().wait_for(std::chrono::seconds(60)), std::future_status::ready);
    return nullptr;
  });
  auto deletion = std::async(std::launch::async, [&] { return items_->delete_dropped_rows(500); });
  reads.get_future().wait();
  put_into(before_, 2, {RowKind::kItem, "b", "2"});
  applied.set_value();
  EXPECT_TRUE(deletion.get().value());
  files_.set_filter(nullptr);
}

}  // namespace
}  // namespace stator::storage
