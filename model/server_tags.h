// The tags of tables that mean something to the server. All other tags only mean something to policies. Pure.
#pragma once

#include <string_view>

namespace stator::model {

// Marks a table that --init has not filled yet (cli/init/initializer.h). Clients can remove it, but never set it.
inline constexpr std::string_view kLoadingTag = "stator:loading";
// "on" or "off", whatever the server's setting is.
inline constexpr std::string_view kThrottlingTag = "stator:throttling";

// Such a tag is a setting of its table, so the right to tag does not suffice for it.
inline bool is_server_tag(std::string_view key) { return key == kLoadingTag || key == kThrottlingTag; }

}  // namespace stator::model
