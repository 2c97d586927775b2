// A statement applies where its action, resource, principal and all its conditions fit. The cheap ones are looked at first.
#include "api/access/policy/policy.h"

#include <algorithm>

#include "model/text.h"

namespace stator::policy {
namespace {

bool fits(const std::vector<Pattern>& patterns, bool except, std::string_view value, const Context& context, bool denies) {
  const bool named = std::ranges::any_of(patterns, [&](const Pattern& one) { return one.matches(value, context); });
  if (!except) return named;
  // "All but ${...}" without that variable would be all: nothing is allowed by that.
  if (!denies && std::ranges::any_of(patterns, [&](const Pattern& one) { return !one.is_resolved(context); })) return false;
  return !named;
}

// Resource patterns match every region. For a resource in another region, one that gives access must also name that region.
bool names_other_region(const Statement& statement, const Question& question) {
  for (size_t i = 0; i < statement.resources.size(); ++i) {
    const Context& context = question.context;
    if (statement.regions[i].matches(question.other_region, context) &&
        statement.resources[i].matches(question.resource, context))
      return true;
  }
  return false;
}

bool covers_resource(const Statement& statement, const Question& question) {
  if (statement.resources.empty()) return true;
  if (!question.other_region.empty() && statement.denies == statement.except_resources)
    return names_other_region(statement, question) != statement.except_resources;
  return fits(statement.resources, statement.except_resources, question.resource, question.context, statement.denies);
}

Naming naming_of(const Statement& statement, const Caller* caller) {
  if (statement.principals.empty()) return Naming::kItself;
  if (caller == nullptr) return Naming::kNot;
  Naming closest = Naming::kNot;
  for (const Principal& principal : statement.principals) closest = std::max(closest, principal.matches(*caller));
  if (!statement.except_principals) return closest;
  return closest == Naming::kNot ? Naming::kEveryone : Naming::kNot;
}

// A search or a bulk put may touch any item, but has none of DynamoDB's condition keys, and ForAllValues holds for a missing key.
// So a grant with such a condition does not cover them (Developer Guide, vector indexes, "Security and access control"), and a
// denial of some keys or attributes does. A SELECT that scans may read any key too.
bool condition_holds(const Condition& condition, const Statement& statement, const Question& question) {
  const std::string_view key = condition.key();
  const bool tests_item_keys =
      key == "dynamodb:leadingkeys" || (key.starts_with("dynamodb:") && key.ends_with("partitionkeyvalues"));
  const auto is_action = [&](std::string_view action) { return model::equals_ignoring_case(question.action, action); };
  if (key.starts_with("dynamodb:") && (is_action("dynamodb:SearchVectors") || is_action("dynamodb:BulkPutItems"))) {
    if (!statement.denies) return false;
    if (tests_item_keys || key == "dynamodb:attributes") return true;
    if (key == "dynamodb:select" && is_action("dynamodb:SearchVectors")) return true;
  }
  if (tests_item_keys && is_action("dynamodb:PartiQLSelect")) {
    const ContextValues scans = question.context.look_up("dynamodb:fulltablescan");
    if (std::ranges::count(scans.values, "true") != 0) return statement.denies;
  }
  return condition.holds(question.context);
}

}  // namespace

Naming Principal::matches(const Caller& caller) const {
  switch (naming) {
    case Naming::kEveryone:
      return Naming::kEveryone;
    case Naming::kAccount:
      return text == caller.account ? Naming::kAccount : Naming::kNot;
    case Naming::kItself:
    case Naming::kRole:
      if (text == caller.arn) return Naming::kItself;
      return !caller.role.empty() && text == caller.role ? Naming::kRole : Naming::kNot;
    case Naming::kNot:
      break;
  }
  return Naming::kNot;
}

Finding Policy::examine(const Question& question) const {
  Finding finding;
  Work& work = question.context.work();
  for (const Statement& statement : statements_) {
    if (!work.add(4 * (1 + statement.principals.size()))) break;
    if (!statement.denies && finding.naming == Naming::kItself) continue;  // no other one can say more
    if (!fits(statement.actions, statement.except_actions, question.action, question.context, statement.denies)) continue;
    if (!covers_resource(statement, question)) continue;
    const Naming naming = naming_of(statement, question.caller);
    if (naming == Naming::kNot || (!statement.denies && naming <= finding.naming)) continue;
    const bool holds = std::ranges::all_of(statement.conditions,
                                           [&](const Condition& one) { return condition_holds(one, statement, question); });
    if (!holds || work.is_over_limit()) continue;
    if (statement.denies) {
      finding.denied = &statement;
      return finding;
    }
    finding.allowed = &statement;
    finding.naming = naming;
  }
  return work.is_over_limit() ? Finding() : finding;
}

}  // namespace stator::policy
