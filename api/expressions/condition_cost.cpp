// Counts the comparisons in a condition's tree. Pure.
#include "api/expressions/condition_cost.h"

#include <algorithm>
#include <map>

#include "api/expressions/ast.h"
#include "model/size.h"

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

// The work of comparing all of the value. The recursion is as deep as values nest.
uint64_t reading_work(const model::AttributeValue& value) {
  uint64_t work = kComparisonBytes;
  if (const model::AttributeList* list = value.as_l()) {
    for (const model::AttributeValue& element : *list) work += reading_work(element);
  } else if (const model::AttributeMap* map = value.as_m()) {
    for (const auto& [name, element] : *map) work += name.size() + reading_work(element);
  } else {
    work += model::size_bytes(value);
  }
  return work;
}

class ComparisonCounter {
 public:
  // The recursion is as deep as the condition, which has at most model::kExpressionOperatorsMax levels.
  void count(const ConditionNode& node) {
    for (const ConditionNode& child : node.children) count(child);
    if (node.kind != ConditionNode::Kind::kFunction) return count(node.operands, false);
    const FunctionOperand& function = *node.operands.front().function();
    count(function.arguments, function.function == Function::kContains);
  }
  const ConditionCost& cost() const { return cost_; }

 private:
  // The first operand is compared with each of the others. `searches`: at every position, as contains() does.
  void count(const std::vector<Operand>& operands, bool searches) {
    for (const Operand& operand : operands) {
      if (const FunctionOperand* size = operand.function()) {
        ++cost_.passes;  // size() counts the characters of a string
        cost_.literal_work += literal_work(size->arguments.front());
      }
      const Operand& first = operands.front();
      if (&operand == &first) continue;
      ++cost_.comparisons;
      if (searches) {
        ++cost_.passes;
        if (!is_literal_set(first)) cost_.literal_work += literal_work(first);
      } else if (!is_short_operand(first) && !is_short_operand(operand)) {
        ++cost_.passes;
        if (first.value() != nullptr) cost_.literal_work += std::min(literal_work(first), literal_work(operand));
      }
    }
    if (operands.size() == 1) ++cost_.comparisons;
  }

  // Sets are searched by bisection.
  static bool is_literal_set(const Operand& operand) {
    if (operand.value() == nullptr) return false;
    const model::AttributeValue& value = *operand.value()->value;
    return value.as_ss() != nullptr || value.as_ns() != nullptr || value.as_bs() != nullptr;
  }

  // Zero if the operand is no literal. A value may be named a thousand times, so it is measured once.
  uint64_t literal_work(const Operand& operand) {
    if (operand.value() == nullptr) return 0;
    const auto [known, is_new] = measured_.try_emplace(operand.value()->value.get());
    if (is_new) known->second = reading_work(*known->first);
    return known->second;
  }

  ConditionCost cost_;
  std::map<const model::AttributeValue*, uint64_t> measured_;
};

}  // namespace

uint64_t ConditionCost::work(uint64_t items, uint64_t bytes) const {
  return (((kComparisonBytes * comparisons) + literal_work) * items) + (passes * bytes);
}

ConditionCost condition_cost(const Condition& condition) {
  ComparisonCounter counter;
  counter.count(condition.root());
  return counter.cost();
}

}  // namespace stator::expressions
