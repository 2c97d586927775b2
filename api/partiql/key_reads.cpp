// A WHERE to its alternatives, at most one more than a statement may have. Recursion: one level an operator. Pure.
#include "api/partiql/key_reads.h"

#include <algorithm>

#include "model/limits.h"

namespace stator::partiql {
namespace {

using expressions::Comparator;
using expressions::ConditionNode;
using expressions::Function;
using expressions::KeyAttributes;
using expressions::KeyOperator;
using expressions::KeyPredicate;
using expressions::Operand;
using model::AttributeValue;

const std::string* attribute_of(const Operand& operand) {
  const expressions::PathOperand* path = operand.path();
  return path != nullptr && !path->path.is_nested() ? &path->path.attribute() : nullptr;
}

const AttributeValue* literal_of(const Operand& operand) {
  return operand.value() == nullptr ? nullptr : operand.value()->value.get();
}

// Each read gets its own copy of a key's value. So one that no key can have is replaced by a small one with the same defect.
AttributeValue key_operand(const AttributeValue& value) {
  constexpr size_t kTooLong = 2 * model::kPartitionKeySizeMax;
  if (const std::string* text = value.as_s()) return AttributeValue::s(text->substr(0, kTooLong));
  if (const model::Binary* binary = value.as_b()) return AttributeValue::b(binary->bytes.substr(0, kTooLong));
  return value.as_n() != nullptr ? value : AttributeValue::null();
}

std::optional<KeyOperator> key_operator(Comparator comparator, bool mirrored) {
  switch (comparator) {
    case Comparator::kEqual:
      return KeyOperator::kEqual;
    case Comparator::kLess:
      return mirrored ? KeyOperator::kGreater : KeyOperator::kLess;
    case Comparator::kLessOrEqual:
      return mirrored ? KeyOperator::kGreaterOrEqual : KeyOperator::kLessOrEqual;
    case Comparator::kGreater:
      return mirrored ? KeyOperator::kLess : KeyOperator::kGreater;
    case Comparator::kGreaterOrEqual:
      return mirrored ? KeyOperator::kLessOrEqual : KeyOperator::kGreaterOrEqual;
    case Comparator::kNotEqual:
      break;
  }
  return std::nullopt;
}

class Splitter {
 public:
  explicit Splitter(const KeyAttributes& keys) : keys_(keys) {}

  // Whether every alternative has the partition key. Known without listing them, whose number AND multiplies.
  bool has_partition_key(const ConditionNode& node) const {
    const auto has = [this](const ConditionNode& child) { return has_partition_key(child); };
    if (node.kind == ConditionNode::Kind::kAnd) return std::ranges::any_of(node.children, has);
    if (node.kind == ConditionNode::Kind::kOr) return std::ranges::all_of(node.children, has);
    if (is_key_list(node)) return *attribute_of(node.operands.front()) == keys_.partition_key.front().name;
    const auto predicate = predicate_of(node);
    return predicate && is_partition_key(*predicate);
  }

  std::vector<KeyedRead> split(const ConditionNode& node) const {
    switch (node.kind) {
      case ConditionNode::Kind::kAnd: {
        std::vector<KeyedRead> all(1);
        for (const ConditionNode& child : node.children) all = product(all, split(child));
        return all;
      }
      case ConditionNode::Kind::kOr: {
        if (!names_key(node)) break;
        std::vector<KeyedRead> all;
        for (const ConditionNode& child : node.children) {
          if (all.size() > kReadsMax) break;
          for (KeyedRead& read : split(child)) all.push_back(std::move(read));
        }
        return all;
      }
      case ConditionNode::Kind::kIn: {
        if (!is_key_list(node)) break;
        std::vector<KeyedRead> all;
        const std::string& attribute = *attribute_of(node.operands.front());
        for (size_t i = 1; i < node.operands.size(); ++i)
          all.push_back(of({attribute, KeyOperator::kEqual, key_operand(*literal_of(node.operands[i])), {}}));
        return all;
      }
      default:
        break;
    }
    if (auto predicate = predicate_of(node)) return {of(std::move(*predicate))};
    KeyedRead read;
    read.filter.push_back(&node);
    // A key beside another attribute stays in the filter, where it is refused.
    read.scan = names_key(node) && !compares_paths(node);
    return {std::move(read)};
  }

 private:
  bool is_partition_key(const KeyPredicate& predicate) const {
    return predicate.op == KeyOperator::kEqual && predicate.attribute == keys_.partition_key.front().name;
  }

  KeyedRead of(KeyPredicate predicate) const {
    KeyedRead read;
    if (predicate.attribute != keys_.partition_key.front().name) {
      read.sort_key = std::move(predicate);
    } else {
      read.scan = predicate.op != KeyOperator::kEqual;
      read.partition_key = std::move(predicate);
    }
    return read;
  }

  // `key IN [values]`
  bool is_key_list(const ConditionNode& node) const {
    if (node.kind != ConditionNode::Kind::kIn) return false;
    const std::string* attribute = attribute_of(node.operands.front());
    return attribute != nullptr && keys_.has(*attribute) &&
           std::all_of(node.operands.begin() + 1, node.operands.end(),
                       [](const Operand& operand) { return literal_of(operand) != nullptr; });
  }

  // One condition on one key attribute, of those that a read by key can have.
  std::optional<KeyPredicate> predicate_of(const ConditionNode& node) const {
    const std::vector<Operand>* operands = &node.operands;
    KeyPredicate predicate;
    bool mirrored = false;
    switch (node.kind) {
      case ConditionNode::Kind::kCompare: {
        mirrored = attribute_of(node.operands[0]) == nullptr;
        const auto op = key_operator(node.comparator, mirrored);
        if (!op) return std::nullopt;
        predicate.op = *op;
        break;
      }
      case ConditionNode::Kind::kBetween:
        predicate.op = KeyOperator::kBetween;
        break;
      case ConditionNode::Kind::kFunction:
        if (node.operands.front().function()->function != Function::kBeginsWith) return std::nullopt;
        operands = &node.operands.front().function()->arguments;
        predicate.op = KeyOperator::kBeginsWith;
        break;
      default:
        return std::nullopt;
    }
    const std::string* attribute = attribute_of((*operands)[mirrored ? 1 : 0]);
    const AttributeValue* value = literal_of((*operands)[mirrored ? 0 : 1]);
    if (attribute == nullptr || value == nullptr || !keys_.has(*attribute)) return std::nullopt;
    predicate.attribute = *attribute;
    predicate.operand = key_operand(*value);
    if (predicate.op == KeyOperator::kBetween) {
      const AttributeValue* upper = literal_of((*operands)[2]);
      if (upper == nullptr) return std::nullopt;
      predicate.upper = key_operand(*upper);
    }
    return predicate;
  }

  bool names_key(const Operand& operand) const {
    if (const std::string* attribute = attribute_of(operand)) return keys_.has(*attribute);
    const expressions::FunctionOperand* function = operand.function();
    return function != nullptr && std::ranges::any_of(function->arguments, [this](const Operand& one) { return names_key(one); });
  }
  bool names_key(const ConditionNode& node) const {
    return std::ranges::any_of(node.operands, [this](const Operand& one) { return names_key(one); }) ||
           std::ranges::any_of(node.children, [this](const ConditionNode& one) { return names_key(one); });
  }
  static bool compares_paths(const ConditionNode& node) {
    return node.kind == ConditionNode::Kind::kCompare && node.operands[0].path() != nullptr && node.operands[1].path() != nullptr;
  }

  // The same condition twice is one; two of them on one key are a scan.
  static void add(KeyedRead& read, const KeyedRead& more) {
    const auto merge = [&](std::optional<KeyPredicate>& one, const std::optional<KeyPredicate>& other) {
      if (one && other && !(*one == *other)) read.scan = true;
      if (!one) one = other;
    };
    merge(read.partition_key, more.partition_key);
    merge(read.sort_key, more.sort_key);
    read.filter.insert(read.filter.end(), more.filter.begin(), more.filter.end());
    read.scan = read.scan || more.scan;
  }

  static std::vector<KeyedRead> product(std::vector<KeyedRead>& left, const std::vector<KeyedRead>& right) {
    if (right.size() == 1) {
      for (KeyedRead& read : left) add(read, right.front());
      return std::move(left);
    }
    std::vector<KeyedRead> all;
    for (const KeyedRead& one : left) {
      for (const KeyedRead& other : right) {
        if (all.size() > kReadsMax) return all;
        add(all.emplace_back(one), other);
      }
    }
    return all;
  }

  const KeyAttributes& keys_;
};

}  // namespace

std::optional<std::vector<KeyedRead>> keyed_reads(const ConditionNode& where, const KeyAttributes& keys) {
  const Splitter splitter(keys);
  if (!splitter.has_partition_key(where)) return std::nullopt;
  std::vector<KeyedRead> reads = splitter.split(where);
  if (std::ranges::any_of(reads, [](const KeyedRead& read) { return read.scan || !read.partition_key; })) return std::nullopt;
  return reads;
}

Equality equality_of(const ConditionNode& node) {
  if (node.kind != ConditionNode::Kind::kCompare || node.comparator != Comparator::kEqual) return {};
  const size_t name = attribute_of(node.operands[0]) != nullptr ? 0 : 1;
  const Equality found{attribute_of(node.operands[name]), literal_of(node.operands[1 - name])};
  return found.attribute != nullptr && found.value != nullptr ? found : Equality{};
}

}  // namespace stator::partiql
