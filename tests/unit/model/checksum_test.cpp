// Goal: stored checksums are plain XXH3 at every length, whichever of the library's variants computes them.
#include "model/checksum.h"

#include <gtest/gtest.h>
#include <xxhash.h>

#include <cstddef>
#include <string>
#include <string_view>

#include "tests/unit/model/model_testing.h"

namespace stator::model {
namespace {

TEST(Checksum, IsXxh3OfTheJoinedParts) {
  SeededRandom random;
  for (std::string bytes; bytes.size() < 10'000; bytes.push_back(static_cast<char>(random.below(256)))) {
    const std::string_view whole = bytes;
    const size_t cut = random.below(whole.size() + 1);
    ASSERT_EQ(checksum_of({whole.substr(0, cut), whole.substr(cut)}), XXH3_64bits(whole.data(), whole.size())) << whole.size();
  }
}

}  // namespace
}  // namespace stator::model
