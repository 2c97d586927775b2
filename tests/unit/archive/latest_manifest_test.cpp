// Versions of a manifest that reach the store out of order.
#include "archive/latest_manifest.h"

#include <gtest/gtest.h>

#include "tests/unit/archive/archive_testing.h"

namespace stator::archive {
namespace {

class LatestManifestTest : public ::testing::Test {
 protected:
  bool put(uint64_t token, uint64_t serial) { return *put_latest(*store_, name_, Claim{token, 0, serial}); }
  uint64_t latest_token() const { return find_latest<Claim>(*store_, name_)->value_or(Claim{}).token; }

  const std::shared_ptr<ObjectStore> store_ = samples::memory_store();
  const std::string name_ = claim_name(7);
};

TEST_F(LatestManifestTest, ALateWriteDoesNotCount) {
  EXPECT_TRUE(put(2, 20));
  EXPECT_FALSE(put(1, 10));
  EXPECT_EQ(latest_token(), 2U);
  EXPECT_TRUE(put(3, 30));
  EXPECT_EQ(latest_token(), 3U);
  EXPECT_EQ(store_->list("")->size(), 2U);
}

TEST_F(LatestManifestTest, AVersionOfAnEarlierReleaseCounts) {
  put(2, 20);
  ASSERT_TRUE(put_manifest(*store_, name_, Claim{3}));
  EXPECT_EQ(latest_token(), 3U);
}

TEST_F(LatestManifestTest, AVersionWhoseCopyWasNotWrittenCounts) {
  put(2, 20);
  ASSERT_TRUE(put_manifest(*store_, name_, Claim{3, 0, 30}));
  EXPECT_EQ(latest_token(), 3U);
}

TEST(NextSerial, RisesAlthoughTheClockGoesBack) { EXPECT_EQ(next_serial(20, model::Stamp{10}), 21U); }

}  // namespace
}  // namespace stator::archive
