// Goal: however little memory ChangedKeys has, a scan gets each key either from the table or from its first write.
#include "consumers/changed_keys.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <random>
#include <vector>

namespace stator::consumers {
namespace {

TEST(ChangedKeys, AScanLearnsOfEveryWriteAheadOfIt) {
  for (unsigned seed = 0; seed < 200; ++seed) {
    std::mt19937 draw(seed);
    ChangedKeys changed(size_t{100} * (seed % 20));
    std::vector<std::string> writes;
    std::set<std::string> announced;
    const auto note = [&](size_t write) {
      if (!changed.add(writes[write])) return;
      EXPECT_EQ(std::ranges::find(writes, writes[write]) - writes.begin(), write) << "seed " << seed;
      announced.insert(writes[write]);
    };
    for (int number = 100; number < 200; ++number) {
      for (auto more = draw() % 4; more > 0; --more) {
        writes.push_back(std::to_string(100 + draw() % 100));
        note(writes.size() - 1);
      }
      const std::string key = std::to_string(number);
      while (!changed.knows(key)) {
        changed.pass_horizon();
        for (size_t write = 0; write < writes.size(); ++write) note(write);
      }
      const bool written = std::ranges::contains(writes, key);
      ASSERT_EQ(changed.pass(key), written) << "seed " << seed;
      ASSERT_EQ(announced.contains(key), written) << "seed " << seed;
      ASSERT_FALSE(changed.add(key)) << "the scan has passed it";
    }
  }
}

}  // namespace
}  // namespace stator::consumers
