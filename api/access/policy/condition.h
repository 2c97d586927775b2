// Condition: one operator on one condition key, with the values that a policy lists: {"StringLike": {"aws:username": ["a*",
// "b*"]}}. Source: IAM's "JSON policy elements: Condition operators". Immutable; pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "api/access/policy/context.h"
#include "api/access/policy/pattern.h"
#include "model/result.h"

namespace stator::policy {

class Condition {
 public:
  // `operator_name`: as written: "ForAllValues:StringLikeIfExists". Nothing where there is no such operator, or a value is none
  // that it takes: the error says what.
  static model::Result<Condition, std::string> parse(std::string_view operator_name, std::string_view key,
                                                     const std::vector<std::string>& values, bool variables);

  bool holds(const Context& context) const;
  const std::string& key() const { return key_; }  // in lower case

 private:
  enum class Kind : uint8_t { kString, kNumber, kDate, kBool, kBinary, kAddress, kArn, kNull };
  enum class Relation : uint8_t { kEqual, kLess, kLessOrEqual, kGreater, kGreaterOrEqual };
  enum class Quantifier : uint8_t { kNone, kAll, kAny };

  // A value as its operator compares it.
  struct Value {
    std::vector<Pattern> patterns;  // one; of an ARN its parts
    double number = 0;              // and dates, in seconds since 1970
    std::string bytes;              // an address; a binary value; "true"
    int prefix_bits = 0;            // of the address
  };
  struct Operator;
  static const Operator* find_operator(std::string_view name);
  static model::Result<Value, std::string> parse_value(const Operator& op, const std::string& text, bool variables);
  bool matches(const Value& expected, const std::string& given, const Context& context) const;
  bool matches_any(const std::string& given, const Context& context) const;
  bool compare(double given, double expected) const;

  Kind kind_ = Kind::kString;
  Relation relation_ = Relation::kEqual;
  Quantifier quantifier_ = Quantifier::kNone;
  bool negated_ = false;
  bool if_exists_ = false;
  std::string key_;
  std::vector<std::string> literals_;  // the strings without wildcards and variables, sorted, since lists of them may be long
  std::vector<Value> values_;          // all others
};

}  // namespace stator::policy
