// Goal: one list of operations, sound in itself, and each of its entries documented.
#include "api/registry/registry.h"
#include "tests/test_data.h"

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <set>
#include <sstream>

namespace stator::api {
namespace {

std::string compatibility_page() {
  std::ifstream file(std::filesystem::path(test_data()) / "../../docs/reference/compatibility.md");
  std::stringstream text;
  text << file.rdbuf();
  return text.str();
}

TEST(Registry, IsSortedAndFindsEachOperation) {
  EXPECT_TRUE(std::ranges::is_sorted(operations(), {}, &Operation::name));
  for (const Operation* operation : operations()) EXPECT_EQ(find_operation(operation->name()), operation);
  EXPECT_EQ(find_operation(""), nullptr);
  EXPECT_EQ(find_operation("putItem"), nullptr);
  EXPECT_EQ(find_operation("PutItem2"), nullptr);
  EXPECT_EQ(find_operation("ZZZ"), nullptr);
}

// docs/reference/compatibility.md ends with a table in which the row of each operation names each member of its input.
TEST(Registry, EachOperationAndMemberIsDocumented) {
  const std::string page = compatibility_page();
  const size_t table = page.find("\n## Operations\n");
  ASSERT_NE(table, std::string::npos);
  for (const Operation* operation : operations()) {
    const std::string name(operation->name());
    const size_t from = std::min(page.find("| " + name + " |", table), page.find("| [" + name + "]", table));
    ASSERT_NE(from, std::string::npos) << name;
    const std::string row = page.substr(from, page.find('\n', from) - from);
    for (const Member& member : operation->input().members())
      EXPECT_NE(row.find("`" + std::string(member.name) + "`"), std::string::npos)
          << operation->name() << " " << member.name;
  }
}

void check_shape(const Shape& shape, std::set<const Shape*>& seen) {
  if (!seen.insert(&shape).second) return;
  EXPECT_FALSE(shape.name.empty());
  EXPECT_LE(shape.bounds.min, shape.bounds.max) << shape.name;
  EXPECT_TRUE(shape.pattern.empty() || shape.pattern == kNamePattern) << shape.name;
  EXPECT_EQ(shape.type == ShapeType::kList || shape.type == ShapeType::kMap, shape.element != nullptr)
      << shape.name;
  EXPECT_EQ(shape.type == ShapeType::kMap, shape.key != nullptr) << shape.name;
  if (shape.element != nullptr) check_shape(*shape.element, seen);
  if (shape.key != nullptr) check_shape(*shape.key, seen);
  std::set<std::string_view> names;
  for (const Member& member : shape.members()) {
    EXPECT_TRUE(names.insert(member.name).second) << shape.name << " " << member.name;
    ASSERT_NE(member.shape, nullptr);
    EXPECT_FALSE(member.presence == kRequired && member.support == Support::kRefused) << member.name;
    check_shape(*member.shape, seen);
  }
  EXPECT_LE(names.size(), 64u) << shape.name;  // the validator's bit mask
}

TEST(Registry, ShapesAreWellFormed) {
  std::set<const Shape*> seen;
  for (const Operation* operation : operations()) {
    EXPECT_EQ(operation->input().type, ShapeType::kStructure);
    check_shape(operation->input(), seen);
  }
  EXPECT_GT(seen.size(), 80u);
}

}  // namespace
}  // namespace stator::api
