// Context: what a request says under the condition keys of policies ("aws:username", "dynamodb:LeadingKeys"). Asked only where a
// policy has a condition or a variable, so that finding out costs nothing else. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace stator::policy {

struct ContextValues {
  std::vector<std::string> values;  // empty: the request has no such key
  bool list = false;                // a key that may have several: a condition has to say ForAllValues or ForAnyValue
};

// Policies compare each of their patterns with each of a request's values, and clients choose both. So the work for one request
// is counted, in steps of at most about a nanosecond. Once it is over the limit, nothing matches and the request is refused.
class Work {
 public:
  static constexpr uint64_t kStepsMax = 64'000'000;

  // Returns false if the work is over the limit now.
  bool add(uint64_t steps) {
    steps_ += steps;
    return !is_over_limit();
  }
  bool is_over_limit() const { return steps_ > kStepsMax; }

 private:
  uint64_t steps_ = 0;
};

// Serves one request, on one thread.
class Context {
 public:
  virtual ~Context() = default;
  // `key`: in lower case.
  virtual ContextValues find(std::string_view key) const = 0;
  // The contexts of a request's parts return the same one.
  virtual Work& work() const { return work_; }

  // As find(), but it counts as work, and finds nothing once that is over the limit.
  ContextValues look_up(std::string_view key) const {
    constexpr uint64_t kLookUpSteps = 256;
    constexpr uint64_t kCopySteps = 32;
    Work& counted = work();
    if (!counted.add(kLookUpSteps)) return {};
    ContextValues found = find(key);
    for (const std::string& value : found.values) counted.add(kCopySteps + value.size());
    return found;
  }

 private:
  mutable Work work_;
};

}  // namespace stator::policy
