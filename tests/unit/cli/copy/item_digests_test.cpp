// ItemDigests finds the same differences in however many passes it reads its files.
#include "cli/copy/item_digests.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace stator::cli {
namespace {

TEST(ItemDigests, VisitsEachDifferenceOnce) {
  for (const uint64_t pass_bytes : {100U, 1'000'000U}) {
    ItemDigests digests(pass_bytes);
    ASSERT_TRUE(digests.open(testing::TempDir()).ok());
    for (int i = 0; i < 2000; ++i) {
      ASSERT_TRUE(digests.add(true, std::to_string(i), ItemDigest::of(i == 7 ? "new" : "old", false)).ok());
      ASSERT_TRUE(digests.add(false, std::to_string(2000 - i), ItemDigest::of("old", false)).ok());
    }
    std::vector<std::string> found;
    const auto visit = [&](const std::string& key, const ItemDigest& source, const ItemDigest& target) {
      found.push_back(key + (source.exists() ? " source" : "") + (target.exists() ? " target" : ""));
      return CopyResult<>();
    };
    ASSERT_TRUE(digests.for_each_difference({}, visit).ok());
    EXPECT_THAT(found, testing::UnorderedElementsAre("0 source", "7 source target", "2000 target"));
  }
}

}  // namespace
}  // namespace stator::cli
