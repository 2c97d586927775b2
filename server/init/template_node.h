// TemplateNode: a value of a JSON or YAML file, with its place. YAML's short forms of CloudFormation's functions, such as !Ref,
// have their long form here. Plain values.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "api/imports/problem.h"

namespace stator::server {

// CloudFormation's own limit is 1 MB.
inline constexpr size_t kTemplateBytesMax = 4 * 1024 * 1024;
// Aliases, loops and references can multiply a value without end, so all values that one template leads to share a limit.
inline constexpr size_t kTemplateCostMax = 16 * kTemplateBytesMax;
inline constexpr int kTemplateDepthMax = 100;

struct TemplatePlace {
  uint32_t file = 0;  // its number in the TemplateContext
  uint32_t line = 0;  // 0: the file as a whole
};

struct TemplateNode {
  enum class Kind : uint8_t {
    kNull,
    kText,  // numbers and booleans too, since CloudFormation accepts them quoted
    kList,
    kMap,
    kLiteral,    // a number or a boolean of a finished request, as JSON
    kUnresolved  // `text` says why there is no value. It is an error only where a table needs the value
  };
  Kind kind = Kind::kNull;
  TemplatePlace place = {};
  std::string text = {};
  std::vector<std::string> names = {};      // of a map's elements
  std::vector<TemplateNode> elements = {};  // of a list or a map; of an unresolved value, what is known of its content
  bool unquoted = false;                    // YAML text, which may be a boolean or a number in another spelling

  static TemplateNode of_text(std::string text, TemplatePlace place = {}) { return {Kind::kText, place, std::move(text)}; }
  static TemplateNode unresolved(std::string why, TemplatePlace place) { return {Kind::kUnresolved, place, std::move(why)}; }
  static TemplateNode of_members(std::initializer_list<std::pair<std::string_view, TemplateNode>> members);

  bool is(Kind other) const { return kind == other; }
  bool is_null() const { return is(Kind::kNull); }
  bool is_text() const { return is(Kind::kText); }
  bool is_list() const { return is(Kind::kList); }
  bool is_map() const { return is(Kind::kMap); }
  bool is_unresolved() const { return is(Kind::kUnresolved); }

  // A null node if there is no such member. The members of an unresolved value are that value.
  const TemplateNode& operator[](std::string_view name) const;
  // Replaces or adds a member. A null value removes it.
  void set(std::string_view name, TemplateNode value);
  // Adds a member without looking for one of that name.
  void append(std::string name, TemplateNode value);
  // The first unresolved value in it, at any depth; null if there is none.
  const TemplateNode* find_unresolved() const;
  // The bytes that it takes, with all its elements.
  size_t cost() const;
};

TemplateNode list_of_one(TemplateNode element);

// `text`: UTF-8, of at most kTemplateBytesMax. A member that is given twice is unresolved.
imports::Result<TemplateNode> parse_template(std::string_view text, uint32_t file = 0);

}  // namespace stator::server
