// Goal: wildcards match what their definition says, whichever search a pattern's pieces take.
#include "api/access/policy/pattern.h"

#include <gtest/gtest.h>

#include <random>
#include <span>

#include "model/text.h"

namespace stator::policy {
namespace {

using Characters = std::vector<std::string_view>;

class NoKeys final : public Context {
 public:
  ContextValues find(std::string_view /*key*/) const override { return {}; }
};

std::string joined_characters(const Characters& characters) {
  std::string text;
  for (const std::string_view character : characters) text += character;
  return text;
}

bool matches_by_definition(std::span<const std::string_view> pattern, std::span<const std::string_view> text, bool ignore_case) {
  if (pattern.empty()) return text.empty();
  if (pattern[0] == "*" && matches_by_definition(pattern.subspan(1), text, ignore_case)) return true;
  if (text.empty()) return false;
  if (pattern[0] == "*") return matches_by_definition(pattern, text.subspan(1), ignore_case);
  const bool same =
      pattern[0] == "?" || pattern[0] == text[0] || (ignore_case && model::lower_case(pattern[0]) == model::lower_case(text[0]));
  return same && matches_by_definition(pattern.subspan(1), text.subspan(1), ignore_case);
}

TEST(PatternTest, RandomPatternsMatchAsDefined) {
  constexpr std::string_view kAlphabet[] = {"a", "a", "a", "A", "b", "é", "€"};
  std::mt19937 random(1);
  int matched = 0;
  for (int round = 0; round < 5000; ++round) {
    Characters text(random() % (round % 2 == 0 ? 6 : 150));
    for (std::string_view& character : text) character = kAlphabet[random() % std::size(kAlphabet)];
    // A pattern is made of the text, so that many match.
    Characters pattern = text;
    for (std::string_view& character : pattern) character = random() % 8 == 0 ? "?" : character;
    for (auto stars = random() % 4; stars > 0; --stars) {
      const auto at = pattern.begin() + static_cast<ptrdiff_t>(random() % (pattern.size() + 1));
      pattern.insert(pattern.erase(at, at + std::min(pattern.end() - at, static_cast<ptrdiff_t>(random() % 4))), "*");
    }
    if (!text.empty() && random() % 2 == 0) text[random() % text.size()] = kAlphabet[random() % std::size(kAlphabet)];
    if (random() % 4 == 0) text.emplace_back("é");
    const bool ignore_case = random() % 2 == 0;
    const bool expected = matches_by_definition(pattern, text, ignore_case);
    const auto parsed = Pattern::parse(joined_characters(pattern), {true, false, ignore_case});
    ASSERT_EQ(parsed->matches(joined_characters(text), NoKeys()), expected)
        << joined_characters(pattern) << " on " << joined_characters(text);
    matched += expected ? 1 : 0;
  }
  EXPECT_GT(matched, 1000);
  EXPECT_LT(matched, 4000);
}

}  // namespace
}  // namespace stator::policy
