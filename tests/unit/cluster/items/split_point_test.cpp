// Goal: a partition is split where both halves have items, between item collections where there are several.
#include "cluster/items/split_point.h"

#include <gtest/gtest.h>

namespace stator::cluster {
namespace {

// A key of an item collection: its hash is 16 of that character.
std::string key(char collection, const std::string& rest = "") { return std::string(16, collection) + rest; }

TEST(SplitPoint, IsBetweenItemCollections) {
  EXPECT_EQ(split_point({key('a', "1"), key('m', "5"), key('z', "9")}, true), key('m'));
  EXPECT_EQ(split_point({key('m', "1"), key('m', "5"), key('z', "9")}, true), std::string(15, 'm') + 'n')
      << "behind the first collection, which has more than half";
}

TEST(SplitPoint, IsWithinACollectionWhereThereIsNoOther) {
  const SpreadItems items{key('m', "1"), key('m', "5"), key('m', "9")};
  EXPECT_EQ(split_point(items, true), key('m', "5"));
  EXPECT_EQ(split_point(items, false), std::nullopt) << "local indexes lie beside all of it";
  EXPECT_EQ(split_point({key('m'), key('m'), key('m')}, true), std::nullopt) << "a single item";
}

TEST(SplitPoint, OfNothingIsTheMiddleOfTheHashes) {
  const std::string zeros(15, '\0');
  EXPECT_EQ(middle_of({}), "\x80" + zeros);
  EXPECT_EQ(middle_of({"\x80" + zeros, ""}), "\xc0" + zeros);
  EXPECT_EQ(middle_of({"\x40", "\x80" + zeros}), "\x60" + zeros);
  EXPECT_EQ(middle_of({key('a'), key('a', "1")}), std::nullopt);
  EXPECT_EQ(middle_of({std::string(16, '\xff'), ""}), std::nullopt);
}

TEST(SplitPoint, AKeyBetweenTwoIsAboveTheFirstAndNotAboveTheSecond) {
  EXPECT_EQ(key_between("xa9", "xe"), "xc");
  EXPECT_EQ(key_between("xa9", "xb1"), "xb");
  EXPECT_EQ(key_between("x", std::string("x\0y", 3)), std::string("x\0", 2));
  EXPECT_EQ(key_between("\x01", "\xff"), "\x80");
}

}  // namespace
}  // namespace stator::cluster
