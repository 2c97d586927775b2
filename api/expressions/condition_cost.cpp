// Counts the comparisons in a condition's tree. Pure.
#include "api/expressions/condition_cost.h"

#include "api/expressions/ast.h"

namespace stator::expressions {
namespace {

// Comparing a short value takes about as long as searching this many bytes.
constexpr uint64_t kComparisonBytes = 16;
constexpr size_t kShortLiteralBytes = 1024;

// Whether a comparison with the operand is quick, however large the other side is.
bool is_short_operand(const Operand& operand) {
  if (operand.function() != nullptr) return true;  // size() gives a number
  if (operand.value() == nullptr) return false;
  const model::AttributeValue& value = *operand.value()->value;
  if (const std::string* text = value.as_s()) return text->size() <= kShortLiteralBytes;
  if (const model::Binary* binary = value.as_b()) return binary->bytes.size() <= kShortLiteralBytes;
  return value.as_n() != nullptr || value.as_bool() != nullptr || value.is_null();
}

// The first operand is compared with each of the others. `searches`: at every position, as contains() does.
void count_comparisons(const std::vector<Operand>& operands, bool searches, ConditionCost& cost) {
  for (const Operand& operand : operands) {
    if (operand.function() != nullptr) ++cost.passes;  // size() counts the characters of a string
    if (&operand == &operands.front()) continue;
    ++cost.comparisons;
    if (searches || (!is_short_operand(operands.front()) && !is_short_operand(operand))) ++cost.passes;
  }
  if (operands.size() == 1) ++cost.comparisons;
}

// The recursion is as deep as the condition, which has at most model::kExpressionOperatorsMax levels.
void count_node(const ConditionNode& node, ConditionCost& cost) {
  for (const ConditionNode& child : node.children) count_node(child, cost);
  if (node.kind != ConditionNode::Kind::kFunction) return count_comparisons(node.operands, false, cost);
  const FunctionOperand& function = *node.operands.front().function();
  count_comparisons(function.arguments, function.function == Function::kContains, cost);
}

}  // namespace

uint64_t ConditionCost::work(uint64_t items, uint64_t bytes) const {
  return (kComparisonBytes * comparisons * items) + (passes * bytes);
}

ConditionCost condition_cost(const Condition& condition) {
  ConditionCost cost;
  count_node(condition.root(), cost);
  return cost;
}

}  // namespace stator::expressions
