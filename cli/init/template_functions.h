// TemplateFunctions: evaluates CloudFormation's intrinsic functions as far as that is possible without a stack: from the
// defaults of parameters, mappings and conditions. Source: "Intrinsic function reference" of the CloudFormation guide. Pure.
#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <string_view>

#include "cli/init/template_node.h"

namespace stator::cli {

class TemplateFunctions {
 public:
  // `document` outlives it.
  explicit TemplateFunctions(const TemplateNode& document) : document_(document) {}

  // The value with all functions replaced by their results. What refers to AWS::NoValue is left out.
  imports::Result<TemplateNode> resolve(const TemplateNode& node);
  // Whether the condition of that name holds.
  imports::Result<bool> holds(const TemplateNode& name);
  // That of a table's resource: its property TableName, or else its logical id.
  imports::Result<TemplateNode> table_name(const std::string& logical_id);

 private:
  imports::Result<TemplateNode> evaluate(const TemplateNode& node);
  imports::Result<TemplateNode> call(const std::string& function, const TemplateNode& argument);
  imports::Result<TemplateNode> reference(const std::string& name, uint64_t line);
  imports::Result<TemplateNode> substitute(const std::string& pattern, const TemplateNode& variables, uint64_t line);
  imports::Result<TemplateNode> split(std::string_view text, std::string_view delimiter, uint64_t line);
  // Like map[name], but without a linear search. Requires a node of the document.
  const TemplateNode& member(const TemplateNode& map, std::string_view name);
  // Counts a result towards the limit on all of them. False if that is exceeded.
  bool charge(const TemplateNode& result);

  using Members = std::map<std::string_view, const TemplateNode*>;
  static Members members_of(const TemplateNode& map);

  std::map<const TemplateNode*, Members> indexes_;
  const TemplateNode& document_;
  int depth_ = 0;
  size_t cost_ = 0;
};

}  // namespace stator::cli
