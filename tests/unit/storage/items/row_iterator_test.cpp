// Goal: a partition finds all its expiry rows in a shared space, and reads few of the others.
#include "storage/items/row_iterator.h"

#include <random>
#include <set>

#include "model/expiry.h"
#include "storage/engine/internals/counting_comparator.h"
#include "tests/seed.h"
#include "tests/unit/storage/fixtures.h"

namespace stator::storage {
namespace {

class ExpiryRows : public testing::Test {
 protected:
  void SetUp() override {
    ASSERT_TRUE(files_.CreateDir("/items").ok());
    auto engine = StripedEngine::open(files_, "/items", {}, {.count = 2});
    ASSERT_OK(engine);
    items_ = std::move(ItemStore::open(std::move(*engine)).value());
    space_ = items_->allocate_space().value();
  }

  static std::string item_key(unsigned hash) {
    return std::string{static_cast<char>(hash >> 8U), static_cast<char>(hash)} + std::string(model::kHashSize, '.');
  }

  void apply(std::vector<RowChange> rows) {
    for (const RowChange& row : rows) row.value ? (void)stored_.insert(row.key) : (void)stored_.erase(row.key);
    const ApplyBatch batch{state_of(address(1, 1), space_, 1), std::move(rows)};
    ASSERT_OK(items_->apply(std::span(&batch, 1)));
  }

  // Returns the comparisons of keys that LevelDB needed.
  uint64_t expect_all_rows_of(const std::vector<model::KeyRange>& items) const {
    const auto is_wanted = [&](std::string_view key) {
      return std::ranges::any_of(items, [&](const auto& range) { return range.contains(key.substr(sizeof(uint32_t))); });
    };
    const uint64_t before = comparisons_of_this_thread().all;
    std::vector<std::string> found;
    auto rows = items_->scan(space_, RowKind::kTtl, {});
    for (; rows.valid(); rows.next_for(items)) {
      if (is_wanted(rows.key())) found.emplace_back(rows.key());
    }
    EXPECT_TRUE(rows.status().ok());
    std::vector<std::string> expected;
    std::ranges::copy_if(stored_, std::back_inserter(expected), is_wanted);
    EXPECT_EQ(found, expected);
    return comparisons_of_this_thread().all - before;
  }

  FaultyFileSystem files_{1};
  std::unique_ptr<ItemStore> items_;
  SpaceId space_;
  std::set<std::string> stored_;
};

TEST_F(ExpiryRows, ThoseOfOtherPartitionsAreNotRead) {
  for (uint32_t seconds = 1; seconds <= 4; ++seconds) {
    std::vector<RowChange> rows;
    for (unsigned hash = 0; hash < 0x10000; hash += 16)
      rows.push_back({RowKind::kTtl, model::encode_expiry_key(seconds, item_key(hash)), ""});
    apply(std::move(rows));
  }
  ASSERT_OK(items_->flush());
  const uint64_t of_all = expect_all_rows_of({{}});
  EXPECT_LT(expect_all_rows_of({{item_key(0x8000), item_key(0x8400)}}), of_all / 8);
}

TEST_F(ExpiryRows, NoneOfItsOwnIsMissedOnTheDiskOrInMemory) {
  std::mt19937_64 random(chosen_seed().value_or(1));
  for (int round = 0; round < 40; ++round) {
    std::vector<RowChange> rows(300);
    for (RowChange& row : rows) {
      const uint32_t seconds = UINT32_MAX - random() % 6;
      row = {RowKind::kTtl, model::encode_expiry_key(seconds, item_key(random() % 512 * 128)), ""};
      if (random() % 4 == 0) row.value.reset();
    }
    apply(std::move(rows));
    if (round % 3 == 0) ASSERT_OK(round % 2 == 0 ? items_->flush() : items_->write_back());
    std::set<std::string> bounds;
    while (bounds.size() < 4) bounds.insert(item_key(random() % 512 * 128));
    const std::vector<std::string> at(bounds.begin(), bounds.end());
    expect_all_rows_of({{at[1], at[2]}});
    expect_all_rows_of({{at[0], at[1]}, {at[2], at[3]}});
    expect_all_rows_of({{"", at[0]}, {at[3], ""}});
  }
}

}  // namespace
}  // namespace stator::storage
