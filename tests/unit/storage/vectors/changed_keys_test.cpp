// The lists of changed keys of a node have a common bound.
#include "storage/vectors/changed_keys.h"

#include <gtest/gtest.h>

namespace stator::storage {
namespace {

TEST(ChangedKeys, OnlyALongListEndsAtTheBoundOfTheNode) {
  std::atomic<uint64_t> total = 0;
  const auto holds = [](ChangedKeys& keys, int count) {
    keys.start();
    for (int i = 0; i < count; ++i) keys.add(std::string(1000, 'k') + std::to_string(i));
    return keys.is_complete();
  };
  {
    ChangedKeys first(total, 0), second(total, 0), third(total, 0);
    EXPECT_TRUE(holds(first, 5000));
    EXPECT_FALSE(holds(second, 5000));
    EXPECT_TRUE(holds(third, 10));
    first.remove(first.first(1).front());
  }
  EXPECT_EQ(total, 0U);
}

}  // namespace
}  // namespace stator::storage
