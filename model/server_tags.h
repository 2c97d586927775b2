// The tags of tables that mean something to the server. All other tags only mean something to policies. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace stator::model {

// Marks a table that --init has not filled yet (api/operations/shared/init_load.h). Nobody can add it to an existing table.
inline constexpr std::string_view kLoadingTag = "stator:loading";
// "off", "on" or "strict", whatever the server's setting is.
inline constexpr std::string_view kThrottlingTag = "stator:throttling";
// "on" or "off": whether item collections may split. Without it they may, unless the table has a stream.
inline constexpr std::string_view kSplitCollectionsTag = "stator:split-collections";

// Such a tag is a setting of its table, so the right to tag does not suffice for it.
inline bool is_server_tag(std::string_view key) {
  return key == kLoadingTag || key == kThrottlingTag || key == kSplitCollectionsTag;
}

// Returns nothing if the tag is missing, or is neither "on" nor "off".
inline std::optional<bool> switch_tag(const std::vector<std::pair<std::string, std::string>>& tags, std::string_view name) {
  for (const auto& [key, value] : tags) {
    if (key == name && (value == "on" || value == "off")) return value == "on";
  }
  return std::nullopt;
}

// The tags for a table that is restored. While --init loads a table, the tags for loading and throttling are its own, and it
// removes them at the end.
inline std::vector<std::pair<std::string, std::string>> without_loader_tags(
    std::vector<std::pair<std::string, std::string>> tags) {
  if (std::erase_if(tags, [](const auto& tag) { return tag.first == kLoadingTag; }) != 0)
    std::erase_if(tags, [](const auto& tag) { return tag.first == kThrottlingTag; });
  return tags;
}

}  // namespace stator::model
