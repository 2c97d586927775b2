// Goal: of several states of a row the last one is found, and written; rows are found while they are on their way to LevelDB.
#include "storage/items/applied_rows.h"

#include <map>
#include <random>

#include "tests/unit/storage/fixtures.h"

namespace stator::storage {
namespace {

// "k=v" of a put, "-k" of a deletion.
class Text final : public leveldb::WriteBatch::Handler {
 public:
  void Put(const leveldb::Slice& key, const leveldb::Slice& value) override {
    text += key.ToString() + "=" + value.ToString() + " ";
  }
  void Delete(const leveldb::Slice& key) override { text += "-" + key.ToString() + " "; }
  std::string text;
};

std::string text_of(const leveldb::WriteBatch& batch) {
  Text text;
  EXPECT_TRUE(batch.Iterate(&text).ok());
  return text.text;
}

leveldb::WriteBatch take(AppliedRows& rows) {
  StripedBatch batch(1);
  rows.take(batch);
  return batch.part(0);
}

TEST(AppliedRows, AreWrittenInOrderAndOnce) {
  AppliedRows rows;
  rows.add({{"b", "1"}, {"a", "1"}, {"c", "1"}});
  rows.add({{"b", "2"}, {"c", std::nullopt}});
  EXPECT_EQ("a=1 b=2 -c ", text_of(take(rows)));
  EXPECT_EQ(0U, rows.bytes());
  rows.written();
  EXPECT_FALSE(rows.find("b"));
  EXPECT_EQ("", text_of(take(rows)));
}

TEST(AppliedRows, AreFoundUntilTheyAreWritten) {
  AppliedRows rows;
  EXPECT_FALSE(rows.find("a"));
  rows.add({{"a", "1"}, {"b", std::nullopt}});
  EXPECT_EQ("1", rows.find("a").value().value());
  EXPECT_FALSE(rows.find("b").value().has_value()) << "deleted, whatever LevelDB holds";
  take(rows);
  rows.add({{"a", "2"}});
  EXPECT_EQ("2", rows.find("a").value().value()) << "the newer one";
  EXPECT_FALSE(rows.find("b").value().has_value());
  rows.written();
  EXPECT_EQ("2", rows.find("a").value().value());
  EXPECT_FALSE(rows.find("b"));
}

std::string text_of(const AppliedRows::Generations& generations, std::string_view key) {
  const auto* row = find_row(generations, key);
  return row == nullptr ? "none" : std::string(row->value_or("deleted"));
}

TEST(AppliedRows, WhatIsFrozenStaysAsItIs) {
  AppliedRows rows;
  std::vector<AppliedRows::Generations> seen;
  for (int i = 0; i < 30; ++i) {  // more than are kept apart
    rows.add({{"a", std::to_string(i)}, {"b" + std::to_string(i), std::nullopt}});
    seen.push_back(rows.freeze([] {}));
  }
  for (int i = 0; i < 30; ++i) {
    EXPECT_EQ(std::to_string(i), text_of(seen[i], "a"));
    EXPECT_EQ("deleted", text_of(seen[i], "b" + std::to_string(i)));
    EXPECT_EQ("none", text_of(seen[i], "b" + std::to_string(i + 1)));
  }
  EXPECT_LE(seen.back().size(), 9U);
  take(rows);
  rows.add({{"a", "new"}});
  EXPECT_EQ("new", text_of(rows.freeze([] {}), "a"));
  rows.written();
  EXPECT_EQ("new", text_of(rows.freeze([] {}), "a"));
  EXPECT_EQ("none", text_of(rows.freeze([] {}), "b3")) << "LevelDB has it";
  EXPECT_EQ("29", text_of(seen.back(), "a"));
}

TEST(AppliedRows, CountTheirBytes) {
  AppliedRows rows;
  rows.add({{"a", std::string(10'000, 'x')}});
  const size_t one = rows.bytes();
  EXPECT_GE(one, 10'000U);
  rows.add({{"a", std::string(5'000, 'x')}});
  EXPECT_EQ(one - 5'000, rows.bytes());
  rows.add({{"a", std::nullopt}});
  EXPECT_EQ(one - 10'000, rows.bytes());
}

TEST(AppliedRows, ReuseTheRoomOfASmallValueAndCountRoomThatIsGivenUp) {
  AppliedRows rows;
  rows.add({{"a", std::string(100, 'x')}});
  const size_t one = rows.bytes();
  rows.add({{"a", std::string(50, 'y')}, {"a", std::nullopt}, {"a", std::string(100, 'z')}});
  EXPECT_EQ(one, rows.bytes());
  rows.add({{"a", std::string(101, 'x')}});
  EXPECT_EQ(one + 101, rows.bytes());
}

TEST(AppliedRows, KeepValuesOfAllSizesApartFromDeletions) {
  AppliedRows rows;
  std::map<std::string, std::optional<std::string>> expected;
  std::vector<std::pair<AppliedRows::Generations, decltype(expected)>> moments;
  std::mt19937 random(1);
  for (int step = 0; step < 2'000; ++step) {
    constexpr size_t kSizes[] = {0, 1, 15, 16, 300, 2'048, 2'049, 9'000};
    const std::string key = "key " + std::to_string(random() % 10);
    std::optional<std::string> value;
    if (random() % 5 != 0) value.emplace(kSizes[random() % std::size(kSizes)], static_cast<char>('a' + step % 26));
    rows.add({{key, expected[key] = value}});
    ASSERT_EQ(std::make_optional(value), rows.find(key));
    if (step % 50 == 0) moments.emplace_back(rows.freeze([] {}), expected);
  }
  for (const auto& [generations, values] : moments) {
    for (const auto& [key, value] : values) ASSERT_EQ(value.value_or("deleted"), text_of(generations, key));
  }
}

}  // namespace
}  // namespace stator::storage
