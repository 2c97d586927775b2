// Goal: one validator finds an invalid name at any depth, and an item that an earlier version stored with one can still be
// updated.
#include "api/item_rules.h"

#include <gtest/gtest.h>

#include "model/limits.h"

namespace stator::api {
namespace {

using model::AttributeValue;

model::Item item_with_nested_name(const std::string& name) {
  const AttributeValue map = AttributeValue::m({{name, AttributeValue::n(1)}});
  return {{"pk", AttributeValue::s("a")}, {"form", AttributeValue::l({map})}};
}

TEST(ItemRules, RefusesInvalidNamesAtAnyDepth) {
  EXPECT_TRUE(check_item(item_with_nested_name("x")).ok());
  EXPECT_EQ(check_item(item_with_nested_name("")).error().message, "Empty attribute name");
  EXPECT_FALSE(check_item(item_with_nested_name(std::string(model::kAttributeNameSizeMax + 1, 'x'))).ok());
}

TEST(ItemRules, AnUpdateMayKeepAnInvalidNameButNotAddOne) {
  const model::Item valid = item_with_nested_name("x");
  const model::Item stored = item_with_nested_name("");
  EXPECT_FALSE(check_item(stored, &valid).ok());
  model::Item updated = stored;
  updated.set("more", AttributeValue::n(2));
  EXPECT_TRUE(check_item(updated, &stored).ok());
  updated.set("", AttributeValue::n(2));
  EXPECT_FALSE(check_item(updated, &stored).ok());
}

}  // namespace
}  // namespace stator::api
