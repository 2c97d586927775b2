// The same four lists in each node's answer, in the sum, and in what is printed.
#include "cli/admin/insights_view.h"

#include <algorithm>
#include <cmath>
#include <functional>
#include <optional>
#include <utility>
#include <vector>

#include "api/json.h"
#include "api/json_fields.h"
#include "cli/server_names.h"
#include "server/output/columns.h"

namespace stator::cli {
namespace {

using api::json::Value;

struct List {
  const char* what;  // as the answer has it, as is the next
  const char* of;
  const char* title;
  const char* unit;
};
constexpr std::array kLists{
    List{"accessed", "partition_keys", "MOST USED PARTITION KEYS", "UNITS"},
    List{"accessed", "items", "MOST USED ITEMS", "UNITS"},
    List{"throttled", "partition_keys", "MOST THROTTLED PARTITION KEYS", "TIMES"},
    List{"throttled", "items", "MOST THROTTLED ITEMS", "TIMES"},
};

double double_of(const Value& object, std::string_view name) {
  const auto value = api::json::member(object, name);
  double number = 0;
  return value && value->get_double().get(number) == simdjson::SUCCESS ? number : 0;
}

std::optional<Value> object_in(const std::optional<Value>& object, std::string_view name) {
  const auto value = object ? api::json::member(*object, name) : std::nullopt;
  return value && value->is_object() ? value : std::nullopt;
}

using Ranked = std::vector<std::pair<std::string, double>>;
Ranked ranked(const std::map<std::string, double>& counts, size_t top) {
  Ranked keys(counts.begin(), counts.end());
  std::ranges::stable_sort(keys, std::greater{}, &Ranked::value_type::second);
  keys.resize(std::min(keys.size(), top));
  return keys;
}

std::string share_text(double count, double total) {
  const auto tenths = static_cast<int64_t>(std::llround(1000 * count / total));
  return std::to_string(tenths / 10) + "." + std::to_string(tenths % 10) + " %";
}

// "id=alice at=7": values with their control characters escaped, as JSON has them.
std::string key_text(const std::string& json) {
  api::json::Parser parser;
  const auto key = parser.parse(json);
  std::string text;
  if (!key) return text;
  for (const auto [name, value] : api::json::object_of(*key)) {
    for (const auto [type, plain] : api::json::object_of(value)) {
      std::string quoted;
      api::json::Writer(quoted).string(plain.is_string() ? api::json::text_of(plain) : std::string_view());
      text.append(text.empty() ? "" : " ").append(name).append("=").append(quoted, 1, quoted.size() - 2);
    }
  }
  return text;
}

}  // namespace

bool InsightsView::add(std::string_view answer) {
  api::json::Parser parser;
  const auto body = parser.parse(answer);
  if (!body || !api::json::number_field(*body, "minutes")) return false;
  minutes_ = *api::json::number_field(*body, "minutes");
  for (size_t i = 0; i < kLists.size(); ++i) {
    const auto list = object_in(object_in(*body, kLists[i].what), kLists[i].of);
    if (!list) continue;
    counted_[i] = true;
    lists_[i].total += double_of(*list, "total");
    for (const Value& one : api::json::objects_field(*list, "keys")) {
      if (const auto key = object_in(one, "key")) lists_[i].counts[simdjson::minify(*key)] += double_of(one, "count");
    }
  }
  return true;
}

std::string InsightsView::text(size_t top) const {
  std::string text;
  for (size_t i = 0; i < kLists.size(); ++i) {
    if (!counted_[i]) continue;
    std::vector<std::vector<std::string>> rows = {{kLists[i].title, "SHARE", kLists[i].unit}};
    for (const auto& [key, count] : ranked(lists_[i].counts, top))
      rows.push_back({key_text(key), share_text(count, lists_[i].total), std::to_string(std::llround(count))});
    if (rows.size() == 1) rows = {{kLists[i].title}, {"none in the last " + std::to_string(minutes_) + " minutes"}};
    text.append(text.empty() ? "" : "\n").append(columns(rows));
  }
  return text;
}

std::string InsightsView::json(size_t top) const {
  std::string text;
  api::json::Writer out(text);
  out.begin_object().key("minutes").integer(minutes_);
  for (size_t i = 0; i < kLists.size(); ++i) {
    if (!counted_[i]) continue;
    const bool first = i == 0 || !counted_[i - 1] || kLists[i - 1].what != std::string_view(kLists[i].what);
    const bool last = i + 1 == kLists.size() || !counted_[i + 1] || kLists[i + 1].what != std::string_view(kLists[i].what);
    if (first) out.key(kLists[i].what).begin_object();
    out.key(kLists[i].of).begin_object().key("total").number(lists_[i].total).key("keys").begin_array();
    for (const auto& [key, count] : ranked(lists_[i].counts, top)) {
      out.begin_object().key("key").raw(key).key("count").number(count);
      out.key("share").number(count / lists_[i].total).end_object();
    }
    out.end_array().end_object();
    if (last) out.end_object();
  }
  out.end_object();
  return text + "\n";
}

}  // namespace stator::cli
