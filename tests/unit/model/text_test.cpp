// The helpers for text, at the edges that their callers rely on.
#include "model/text.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "model/digest.h"

namespace stator::model {
namespace {

TEST(TextHelpers, OnlyAsciiLettersHaveACase) {
  EXPECT_EQ(model::lower_case("@AZ[`az{Ä"), "@az[`az{Ä");
  EXPECT_EQ(upper_case("@AZ[`az{ä"), "@AZ[`AZ{ä");
  EXPECT_TRUE(model::equals_ignoring_case("Content-Type", "content-TYPE"));
  EXPECT_FALSE(model::equals_ignoring_case("host", "hosts"));
  EXPECT_FALSE(model::equals_ignoring_case("[", "{"));
}

TEST(TextHelpers, TrimsOnlyTheGivenCharacters) {
  EXPECT_EQ(trimmed("\t a b\r \t"), "a b\r");
  EXPECT_EQ(trimmed(" \ta ", " "), "\ta");
  EXPECT_EQ(trimmed("  "), "");
  EXPECT_EQ(trimmed_end(" a; ", "; "), " a");
}

TEST(TextHelpers, JoiningUndoesSplitting) {
  EXPECT_THAT(split(",a,", ','), testing::ElementsAre("", "a", ""));
  for (const char* text : {"", ",", "a", ",a,,b"}) EXPECT_EQ(joined(split(text, ','), ","), text);
  EXPECT_EQ(joined(std::vector{1, 2}, ", ", [](int number) { return std::to_string(number); }), "1, 2");
}

TEST(TextHelpers, AListLosesSpacesAndEmptyElements) {
  EXPECT_THAT(comma_separated(" a b, ,c ,"), testing::ElementsAre("a b", "c"));
  EXPECT_TRUE(comma_separated("").empty());
}

TEST(TextHelpers, ANumberIsTheWholeTextAndFitsItsType) {
  EXPECT_EQ(to_number<uint16_t>("065535"), 65535);
  EXPECT_EQ(to_number<int>("-fF", 16), -255);
  EXPECT_EQ(to_number<double>("1.5e1"), 15.0);
  for (const char* text : {"", "65536", "-1", "+1", " 1", "1 ", "1.0", "0x1"}) EXPECT_FALSE(to_number<uint16_t>(text)) << text;
}

TEST(TextHelpers, TakesANumberOnlyIfItIsValid) {
  std::string_view text = "300ms";
  EXPECT_FALSE(take_number<uint8_t>(text));
  EXPECT_EQ(leading_number<int>(text), 300);
  EXPECT_EQ(take_number<int>(text), 300);
  EXPECT_EQ(text, "ms");
}

TEST(TextHelpers, DecodesHexOfEitherCase) {
  std::string bytes;
  for (int byte = 0; byte < 256; ++byte) bytes.push_back(static_cast<char>(byte));
  EXPECT_EQ(from_hex(hex_of(bytes)), bytes);
  EXPECT_EQ(from_hex(upper_case(hex_of(bytes))), bytes);
  for (const char* text : {"a", "0g", "G0", "-1", "0:", "@0"}) EXPECT_FALSE(from_hex(text)) << text;
}

}  // namespace
}  // namespace stator::model
