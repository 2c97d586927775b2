// A policy is checked as the API checks it, so that a mistake is found before any table is created or reset.
#include "server/init/table_policies.h"

namespace stator::server {

void add_policy(TableDefinition& table, api::PolicyOwner owner, const TemplateNode& document, TemplateContext& context) {
  const auto leave_out = [&](TemplatePlace place, const std::string& why) {
    context.warn(place, "a resource policy is left out: " + why);
    if (table.policy_error.empty()) table.policy_error = context.message(place, why);
  };
  if (const TemplateNode* unresolved = document.find_unresolved()) return leave_out(unresolved->place, unresolved->text);
  std::string text = document.is_text() ? document.text : request_json(document);
  if (const auto valid = api::canonical_policy(text, owner); !valid) return leave_out(document.place, valid.error().message);
  if (owner == api::PolicyOwner::kTable) {
    table.request.set("ResourcePolicy", TemplateNode::of_text(std::move(text), document.place));
  } else if (!table.request["StreamSpecification"].is_null()) {
    table.stream_policy = std::move(text);
  }
}

const std::string& policy_of(const TableDefinition& table, api::PolicyOwner owner) {
  return owner == api::PolicyOwner::kTable ? table.request["ResourcePolicy"].text : table.stream_policy;
}

std::string policy_title(api::PolicyOwner owner) {
  return owner == api::PolicyOwner::kTable ? "the table's policy" : "the stream's policy";
}

}  // namespace stator::server
