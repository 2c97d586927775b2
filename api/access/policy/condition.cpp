// A condition is true where one of its values matches; a negated one, where none does. Pure.
#include "api/access/policy/condition.h"

#include <algorithm>
#include <array>
#include <bit>
#include <optional>

#include "api/access/policy/timestamps.h"
#include "api/json.h"
#include "model/ip_address.h"
#include "model/text.h"

namespace stator::policy {

struct Condition::Operator {
  std::string_view name;
  Kind kind;
  Relation relation = Relation::kEqual;
  bool negated = false;
  bool wildcards = false;
  bool ignore_case = false;
};

namespace {

std::optional<double> read_number(std::string_view text) {
  if (text.starts_with('+')) text.remove_prefix(1);
  const bool plain = text.find_first_not_of("0123456789+-.eE") == std::string_view::npos;  // no "nan", no "inf"
  return plain ? model::to_number<double>(text) : std::nullopt;
}

// ISO 8601, or seconds since 1970.
std::optional<double> read_date(std::string_view text) {
  const auto time = read_iso_time(text);
  const bool is_day_or_year = text.size() <= 4 || text.find_first_not_of("0123456789") == std::string_view::npos;
  return time && !is_day_or_year ? time : read_number(text);
}

bool take_prefix(std::string_view& text, std::string_view prefix) {
  if (!text.starts_with(prefix)) return false;
  text.remove_prefix(prefix.size());
  return true;
}

}  // namespace

const Condition::Operator* Condition::find_operator(std::string_view name) {
  using enum Kind;
  using enum Relation;
  static constexpr std::array kOperators{
      Operator{.name = "StringEquals", .kind = kString},
      Operator{.name = "StringNotEquals", .kind = kString, .negated = true},
      Operator{.name = "StringEqualsIgnoreCase", .kind = kString, .ignore_case = true},
      Operator{.name = "StringNotEqualsIgnoreCase", .kind = kString, .negated = true, .ignore_case = true},
      Operator{.name = "StringLike", .kind = kString, .wildcards = true},
      Operator{.name = "StringNotLike", .kind = kString, .negated = true, .wildcards = true},
      Operator{.name = "NumericEquals", .kind = kNumber},
      Operator{.name = "NumericNotEquals", .kind = kNumber, .negated = true},
      Operator{.name = "NumericLessThan", .kind = kNumber, .relation = kLess},
      Operator{.name = "NumericLessThanEquals", .kind = kNumber, .relation = kLessOrEqual},
      Operator{.name = "NumericGreaterThan", .kind = kNumber, .relation = kGreater},
      Operator{.name = "NumericGreaterThanEquals", .kind = kNumber, .relation = kGreaterOrEqual},
      Operator{.name = "DateEquals", .kind = kDate},
      Operator{.name = "DateNotEquals", .kind = kDate, .negated = true},
      Operator{.name = "DateLessThan", .kind = kDate, .relation = kLess},
      Operator{.name = "DateLessThanEquals", .kind = kDate, .relation = kLessOrEqual},
      Operator{.name = "DateGreaterThan", .kind = kDate, .relation = kGreater},
      Operator{.name = "DateGreaterThanEquals", .kind = kDate, .relation = kGreaterOrEqual},
      Operator{.name = "Bool", .kind = kBool},
      Operator{.name = "BinaryEquals", .kind = kBinary},
      Operator{.name = "IpAddress", .kind = kAddress},
      Operator{.name = "NotIpAddress", .kind = kAddress, .negated = true},
      Operator{.name = "ArnEquals", .kind = kArn, .wildcards = true},
      Operator{.name = "ArnLike", .kind = kArn, .wildcards = true},
      Operator{.name = "ArnNotEquals", .kind = kArn, .negated = true, .wildcards = true},
      Operator{.name = "ArnNotLike", .kind = kArn, .negated = true, .wildcards = true},
      Operator{.name = "Null", .kind = kNull},
  };
  const auto* found = std::ranges::find(kOperators, name, &Operator::name);
  return found == kOperators.end() ? nullptr : found;
}

model::Result<Condition::Value, std::string> Condition::parse_value(const Operator& op, const std::string& text, bool variables) {
  const auto wrong = [&](const char* what) { return model::Failure("'" + text + "' is no " + what); };
  Value value;
  switch (op.kind) {
    case Kind::kString:
    case Kind::kArn: {
      auto pattern = Pattern::parse(text, {op.wildcards, variables, op.ignore_case});
      if (!pattern) return model::Failure(pattern.error());
      if (op.kind == Kind::kArn) {
        value.patterns = pattern->arn_parts();
      } else {
        value.patterns.push_back(std::move(*pattern));
      }
      return value;
    }
    case Kind::kNumber:
    case Kind::kDate: {
      const auto number = op.kind == Kind::kNumber ? read_number(text) : read_date(text);
      if (!number) return wrong(op.kind == Kind::kNumber ? "number" : "date");
      value.number = *number;
      return value;
    }
    case Kind::kBool:
    case Kind::kNull:
      value.bytes = model::lower_case(text);
      if (value.bytes != "true" && value.bytes != "false") return wrong("boolean");
      return value;
    case Kind::kBinary:
      if (!api::json::is_base64(text)) return wrong("base64");
      value.bytes = text;
      return value;
    case Kind::kAddress: {
      const size_t slash = std::min(text.find('/'), text.size());
      const auto address = model::parse_ip_address(std::string_view(text).substr(0, slash));
      if (!address) return wrong("IP address");
      value.bytes = *address;
      const int most = static_cast<int>(address->size()) * 8;
      value.prefix_bits = most;
      if (slash == text.size()) return value;
      const auto bits = read_number(std::string_view(text).substr(slash + 1));
      if (!bits || *bits < 0 || *bits > most || *bits != static_cast<int>(*bits)) return wrong("range of IP addresses");
      value.prefix_bits = static_cast<int>(*bits);
      return value;
    }
  }
  return wrong("value");
}

model::Result<Condition, std::string> Condition::parse(std::string_view operator_name, std::string_view key,
                                                       const std::vector<std::string>& values, bool variables) {
  Condition out;
  std::string_view name = operator_name;
  if (take_prefix(name, "ForAllValues:")) {
    out.quantifier_ = Quantifier::kAll;
  } else if (take_prefix(name, "ForAnyValue:")) {
    out.quantifier_ = Quantifier::kAny;
  }
  if (name.ends_with("IfExists")) {
    out.if_exists_ = true;
    name.remove_suffix(8);
  }
  const Operator* op = find_operator(name);
  if (op == nullptr || (op->kind == Kind::kNull && name != operator_name))
    return model::Failure("there is no condition operator " + std::string(operator_name));
  out.kind_ = op->kind;
  out.relation_ = op->relation;
  out.negated_ = op->negated;
  out.key_ = model::lower_case(key);
  if (out.key_.find(':') == std::string::npos) return model::Failure("'" + std::string(key) + "' is no condition key");
  for (const std::string& text : values) {
    auto value = parse_value(*op, text, variables);
    if (!value) return model::Failure(std::string(operator_name) + " on " + std::string(key) + ": " + value.error());
    if (const auto literal = op->kind == Kind::kString ? value->patterns.front().literal() : std::nullopt) {
      out.literals_.emplace_back(*literal);
    } else {
      out.values_.push_back(std::move(*value));
    }
  }
  std::ranges::sort(out.literals_);
  return out;
}

bool Condition::compare(double given, double expected) const {
  switch (relation_) {
    case Relation::kEqual:
      return given == expected;
    case Relation::kLess:
      return given < expected;
    case Relation::kLessOrEqual:
      return given <= expected;
    case Relation::kGreater:
      return given > expected;
    case Relation::kGreaterOrEqual:
      return given >= expected;
  }
  return false;
}

bool Condition::matches(const Value& expected, const std::string& given, const Context& context) const {
  switch (kind_) {
    case Kind::kString:
      return expected.patterns.front().matches(given, context);
    case Kind::kArn: {
      std::string_view rest = given;
      for (size_t i = 0; i < expected.patterns.size(); ++i) {
        const bool last = i + 1 == expected.patterns.size();
        const size_t colon = last ? std::string_view::npos : rest.find(':');
        if (!last && colon == std::string_view::npos) return false;
        if (!expected.patterns[i].matches(rest.substr(0, colon), context)) return false;
        if (!last) rest.remove_prefix(colon + 1);
      }
      return true;
    }
    case Kind::kNumber: {
      const auto number = read_number(given);
      return number && compare(*number, expected.number);
    }
    case Kind::kDate: {
      const auto date = read_date(given);
      return date && compare(*date, expected.number);
    }
    case Kind::kBool:
      return model::lower_case(given) == expected.bytes;
    case Kind::kBinary:
      return given == expected.bytes;
    case Kind::kAddress: {
      const auto address = model::parse_ip_address(given);
      return address && model::is_same_network(*address, expected.bytes, expected.prefix_bits);
    }
    case Kind::kNull:
      return false;
  }
  return false;
}

bool Condition::matches_any(const std::string& given, const Context& context) const {
  Work& work = context.work();
  if (!work.add((8 + (given.size() / 16)) * std::bit_width(literals_.size()))) return false;
  if (std::ranges::binary_search(literals_, given)) return true;
  // Patterns count their own work. The other kinds parse the given text for each comparison.
  const bool has_patterns = kind_ == Kind::kString || kind_ == Kind::kArn;
  const uint64_t steps = has_patterns ? given.size() / 16 : 64 + (8 * given.size());
  for (const Value& value : values_) {
    if (!work.add(steps)) return false;
    if (matches(value, given, context)) return true;
  }
  return false;
}

bool Condition::holds(const Context& context) const {
  if (!context.work().add(values_.size())) return false;
  const ContextValues found = context.look_up(key_);
  const bool absent = found.values.empty();
  if (kind_ == Kind::kNull)
    return std::ranges::any_of(values_, [&](const Value& value) { return (value.bytes == "true") == absent; });
  if (absent) return if_exists_ || quantifier_ == Quantifier::kAll || (quantifier_ == Quantifier::kNone && negated_);
  // As the service does it: a key with several values needs a quantifier.
  if (quantifier_ == Quantifier::kNone && (found.list || found.values.size() != 1)) return false;
  const auto fits = [&](const std::string& given) { return matches_any(given, context) != negated_; };
  return quantifier_ == Quantifier::kAny ? std::ranges::any_of(found.values, fits) : std::ranges::all_of(found.values, fits);
}

}  // namespace stator::policy
