// The content decides, since templates have all sorts of names.
#include "server/init/definition_file.h"

#include <algorithm>

#include "server/init/sam_config.h"
#include "server/init/serverless_service.h"
#include "server/init/stack_tables.h"
#include "server/init/terraform_tables.h"

namespace stator::server {

std::optional<TableDefinitions> read_definition_file(const std::string& path, const std::string& stack_name,
                                                     const Environment& environment, TemplateContext& context) {
  const TemplateNode& document = context.load(path);
  if (document.is_unresolved()) return TableDefinitions(model::Failure(context.message(document)));
  if (is_stack_template(document)) {
    StackSettings stack = stack_name.empty() ? read_sam_config(document.place, context) : StackSettings();
    if (const std::string& name = stack_name.empty() ? context.config().stack_name : stack_name; !name.empty())
      stack.name = TemplateNode::of_text(name);
    return read_stack_tables(document, stack, context);
  }
  if (is_terraform_json(document)) return read_terraform_tables(document, context);
  const auto is_plan = [](const TemplateNode& one) { return is_terraform_json(one) && one["planned_values"].is_map(); };
  if (document.is_list() && std::ranges::any_of(document.elements, is_plan)) {
    context.warn(document.place, kSeveralTerraformPlans);
    return std::vector<TableDefinition>();
  }
  if (lists_tables(document)) return read_listed_tables(document, context);
  if (!is_serverless_service(document)) return std::nullopt;
  return read_serverless_tables(document, environment, context);
}

}  // namespace stator::server
