// Random values are filled to their last byte.
#include "os/random.h"

#include <gtest/gtest.h>

#include <array>

namespace stator::os {
namespace {

TEST(SystemRandom, EveryBitOfAnArrayVaries) {
  using Words = std::array<uint64_t, 3>;
  const auto first = random<Words>();
  Words changed{};
  for (int draw = 0; draw < 100; ++draw) {
    const auto words = random<Words>();
    for (size_t i = 0; i < words.size(); ++i) changed[i] |= words[i] ^ first[i];
  }
  EXPECT_EQ(changed, (Words{UINT64_MAX, UINT64_MAX, UINT64_MAX}));
}

TEST(SystemRandom, FillsAnyLength) {
  EXPECT_EQ(random_bytes(0), "");
  const std::string bytes = random_bytes(100'000);
  EXPECT_EQ(bytes.size(), 100'000U);
  EXPECT_EQ(bytes.find(std::string(16, '\0')), std::string::npos);
}

}  // namespace
}  // namespace stator::os
