// Each key allows some spans of time; a state needs one moment that all keys allow.
#include "tests/simulation/node/jobs/history.h"

#include <algorithm>

#include "api/json_fields.h"
#include "os/wall_clock.h"

namespace stator::simulated::jobs {
namespace {

std::string attribute_text(const api::json::Value& item, std::string_view name, std::string_view type) {
  const auto value = api::json::member(item, name);
  return value ? api::json::text_field(*value, type).value_or("") : std::string();
}

std::vector<Span> common_spans(const std::vector<Span>& some, const std::vector<Span>& others) {
  std::vector<Span> common;
  for (const Span& one : some) {
    for (const Span& other : others) {
      if (one.overlaps(other)) common.push_back({std::max(one.from, other.from), std::min(one.to, other.to)});
    }
  }
  // Joined, or their number could double with each key.
  std::ranges::sort(common, {}, &Span::from);
  std::vector<Span> joined;
  for (const Span& span : common) {
    if (joined.empty() || !joined.back().overlaps(span)) joined.push_back(span);
    joined.back().to = std::max(joined.back().to, span.to);
  }
  return joined;
}

std::string spans_text(const std::vector<Span>& spans) {
  std::string text;
  for (const Span& span : spans) text += " [" + std::to_string(span.from) + ", " + std::to_string(span.to) + "]";
  return text.empty() ? " never" : text;
}

}  // namespace

Micros wall_time() { return static_cast<Micros>(os::system_clock_micros()); }

std::string key_of(const api::json::Value& item) { return attribute_text(item, "k", "S"); }

Version version_of(const api::json::Value& item) { return std::stoull("0" + attribute_text(item, "v", "N")); }

Version History::begin(Write write) {
  write.under_way = {wall_time(), kForever};
  writes_.push_back(std::move(write));
  for (const std::string& key : writes_.back().keys) keys_[key].push_back(writes_.size());
  return writes_.size();
}

// When the key can have had that version; 0: no item.
std::vector<Span> History::moments_of(const std::string& key, Version seen) const {
  const std::vector<Version>& versions = keys_.at(key);
  std::vector<Span> spans;
  if (seen == 0) spans.push_back({0, write(versions.front()).under_way.to + clock_error});
  for (size_t i = 0; i < versions.size(); ++i) {
    const Write& one = write(versions[i]);
    const Micros replaced = i + 1 < versions.size() ? write(versions[i + 1]).under_way.to + clock_error : kForever;
    if (seen == (one.deletes ? 0 : versions[i])) spans.push_back({one.under_way.from - clock_error, replaced});
    if (seen == 0 && one.expires != 0 && one.expires - clock_error <= replaced)
      spans.push_back({one.expires - clock_error, replaced});
  }
  return spans;
}

std::optional<std::string> History::torn_transaction(const State& seen) const {
  for (Version version = 1; version <= writes_.size(); ++version) {
    if (write(version).keys.size() < 2) continue;
    std::string with, without;
    for (const std::string& key : write(version).keys) {
      if (const auto found = seen.find(key); found != seen.end()) (found->second >= version ? with : without) = key;
    }
    if (!with.empty() && !without.empty())
      return "half a transaction: version " + std::to_string(version) + " is in " + with + " and not in " + without;
  }
  return std::nullopt;
}

std::optional<std::string> History::contradiction(const std::vector<std::string>& prefixes, const State& state,
                                                  Span moment) const {
  State seen;
  for (const std::string& prefix : prefixes) {
    for (auto key = keys_.lower_bound(prefix); key != keys_.end() && key->first.starts_with(prefix); ++key) seen[key->first] = 0;
  }
  for (const auto& [key, version] : state) {
    if (!seen.contains(key)) return "an item that the table never had: " + key;
    seen[key] = version;
  }
  if (auto torn = torn_transaction(seen)) return torn;
  std::vector<Span> possible{{moment.from - clock_error, moment.to + clock_error}};
  for (const auto& [key, version] : seen) {
    const std::vector<Span> allowed = moments_of(key, version);
    std::vector<Span> left = common_spans(possible, allowed);
    if (left.empty()) {
      return key + (version == 0 ? " is missing" : " has version " + std::to_string(version)) + ", as in" + spans_text(allowed) +
             ", but the rest is as in" + spans_text(possible);
    }
    possible = std::move(left);
  }
  return std::nullopt;
}

}  // namespace stator::simulated::jobs
