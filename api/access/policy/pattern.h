// Pattern: a text of a policy that others are compared with: `*` stands for any characters, `?` for one, and ${aws:username} for
// what the request has under that key. Immutable; pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "api/access/policy/context.h"
#include "model/result.h"

namespace stator::policy {

class Pattern {
 public:
  struct Reading {
    bool wildcards = true;  // else `*` and `?` stand for themselves
    bool variables = true;  // else `${` stands for itself: policies before 2012-10-17
    bool ignore_case = false;
  };
  // The error says what is wrong with a variable.
  static model::Result<Pattern, std::string> parse(std::string_view text, Reading reading);

  // False also where the context's work is over its limit.
  bool matches(std::string_view value, const Context& context) const;
  // The text that it matches, if that is a single one in every request.
  std::optional<std::string_view> literal() const;
  // Whether the request has all that its variables name; without, it matches nothing.
  bool is_resolved(const Context& context) const;
  // Its parts between colons, the last one with all that is left.
  std::vector<Pattern> arn_parts() const;

 private:
  struct Variable {
    size_t at = 0;    // where in text_ its value goes
    std::string key;  // in lower case
    std::optional<std::string> fallback;
  };
  // Nothing if a variable has no value, or their values together are longer than `values_bytes_max`.
  std::optional<std::string> resolved(const Context& context, size_t values_bytes_max) const;

  std::string text_;  // wildcards are bytes that no text has (pattern.cpp)
  std::vector<Variable> variables_;
  bool ignore_case_ = false;
};

}  // namespace stator::policy
