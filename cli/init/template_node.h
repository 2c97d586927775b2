// TemplateNode: a value of a JSON or YAML file with its line. YAML's short forms of CloudFormation's functions, such as !Ref,
// have their long form here. Plain values.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "api/imports/problem.h"

namespace stator::cli {

// CloudFormation's own limit is 1 MB.
inline constexpr size_t kTemplateBytesMax = 4 * 1024 * 1024;

struct TemplateNode {
  enum class Kind : uint8_t { kNull, kText, kList, kMap };
  Kind kind = Kind::kNull;
  uint64_t line = 0;
  std::string text = {};                    // numbers and booleans too: CloudFormation accepts them quoted
  std::vector<std::string> names = {};      // of a map's elements
  std::vector<TemplateNode> elements = {};  // of a list or a map

  static TemplateNode of_text(std::string text, uint64_t line) { return {Kind::kText, line, std::move(text)}; }
  bool is(Kind other) const { return kind == other; }
  // A null node if there is no such member.
  const TemplateNode& operator[](std::string_view name) const;
  // Replaces or adds a member. A null value removes it.
  void set(std::string_view name, TemplateNode value);
};

// `text`: UTF-8, of at most kTemplateBytesMax.
imports::Result<TemplateNode> parse_template(std::string_view text);

}  // namespace stator::cli
