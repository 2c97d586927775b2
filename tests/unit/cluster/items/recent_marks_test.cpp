// Goal: what the feed takes from memory is what it would find in the rows: no mark is left out, whatever was forgotten between.
#include "cluster/items/recent_marks.h"

#include <gtest/gtest.h>

#include <map>
#include <random>

namespace stator::cluster {
namespace {

std::vector<std::string> keys(const std::vector<MarkRow>& rows) {
  std::vector<std::string> keys;
  for (const MarkRow& row : rows) keys.push_back(row.key);
  return keys;
}

using Keys = std::vector<std::string>;

TEST(RecentMarks, AreGivenByWholeEntriesInOrderOfTheirKeys) {
  RecentMarks marks;
  marks.entry(5);
  marks.add("c", "");
  marks.add("a", "");
  marks.entry(6);
  marks.entry(7);
  marks.add("b", "old");
  raft::Index through = 100;
  std::vector<MarkRow> rows;
  EXPECT_FALSE(marks.next(3, 1, through, rows));  // entry 4 may have left some
  ASSERT_TRUE(marks.next(4, 1, through, rows));
  EXPECT_EQ(keys(rows), (Keys{"a", "c"}));
  EXPECT_EQ(through, 5u);
  through = 6;
  rows.clear();
  ASSERT_TRUE(marks.next(5, 1, through, rows));
  EXPECT_TRUE(rows.empty());  // entry 7 is not to be looked at yet
  EXPECT_EQ(through, 6u);
  through = 100;
  ASSERT_TRUE(marks.next(6, 1, through, rows));
  EXPECT_EQ(rows.front().value, "old");
  EXPECT_EQ(through, 7u);
}

TEST(RecentMarks, WhoOpenedNothingKnowsNothing) {
  RecentMarks marks;
  RecentMarks follower;
  follower.follow(marks);
  raft::Index through = 100;
  std::vector<MarkRow> rows;
  EXPECT_FALSE(follower.next(0, 10, through, rows));
  EXPECT_FALSE(follower.next(99, 10, through, rows));
}

TEST(RecentMarks, AfterForgettingTheRowsAreRead) {
  RecentMarks marks;
  marks.entry(1);
  marks.add("a", "");
  marks.forget();
  raft::Index through = 100;
  std::vector<MarkRow> rows;
  EXPECT_FALSE(marks.next(0, 10, through, rows));
  EXPECT_FALSE(marks.next(1, 10, through, rows));
  marks.entry(2);
  marks.entry(3);
  marks.add("b", "");
  EXPECT_TRUE(marks.next(2, 10, through, rows));
  EXPECT_EQ(keys(rows), Keys{"b"});
}

// A feed that reads the rows where it has to, and memory where it may, against all marks that there ever were.
TEST(RecentMarks, NothingIsLeftOut) {
  for (uint32_t seed = 1; seed <= 20; ++seed) {
    std::mt19937 random(seed);
    const auto chance = [&](uint32_t of) { return random() % of == 0; };
    RecentMarks machine;
    RecentMarks feed;
    std::map<std::string, raft::Index> unsettled;
    raft::Index index = random() % 50;
    raft::Index settled = 0;
    int from_memory = 0;
    for (int step = 0; step < 400; ++step) {
      index += chance(100) ? 10 : 1;  // a snapshot was installed
      machine.entry(index);
      for (uint32_t mark = random() % (chance(100) ? 3000 : 4); mark > 0; --mark) {
        const std::string key = std::to_string(random()) + "-" + std::to_string(mark) + "-" + std::to_string(index);
        machine.add(key, "");
        unsettled[key] = index;
      }
      if (chance(3)) feed.follow(machine);
      if (chance(50)) feed.forget();
      if (!chance(3)) continue;
      raft::Index through = index - std::min<raft::Index>(index, random() % 3);
      std::vector<MarkRow> rows;
      if (feed.next(settled, 8, through, rows)) {
        ++from_memory;
        for (const MarkRow& row : rows) unsettled.erase(row.key);
      } else {
        std::erase_if(unsettled, [&](const auto& mark) { return mark.second <= through; });
      }
      settled = std::max(settled, through);
      for (const auto& [key, left_by] : unsettled) ASSERT_GT(left_by, settled) << "seed " << seed << " step " << step;
    }
    EXPECT_GT(from_memory, 10) << seed;
  }
}

TEST(RecentMarks, LargeMarksAreLeftToTheRowsSooner) {
  RecentMarks marks;
  for (const raft::Index index : {1U, 2U}) {
    marks.entry(index);
    marks.add("key", std::string(kRecentMarkBytesMax / 2, 'v'));
  }
  raft::Index through = 2;
  std::vector<MarkRow> rows;
  EXPECT_FALSE(marks.next(0, 8, through, rows));
  EXPECT_TRUE(marks.next(1, 8, through, rows));
  EXPECT_EQ(rows.size(), 1U);
}

}  // namespace
}  // namespace stator::cluster
