// The settings --init, --init-parameter, --init-stack-name and --init-stage (docs/develop/testing.md). Pure.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <string_view>

#include "server/settings/setting_texts.h"

namespace stator::server {

// The launcher sets this variable for a node that returns to a running cluster, or joins one. A failed load is then only a
// warning.
inline constexpr char kInitIsOptionalVariable[] = "STATOR_INIT_IS_OPTIONAL";

struct InitConfig {
  std::string path;        // a file or a folder; empty: no --init
  std::string stack_name;  // empty: the project's own
  std::string stage;       // empty: the project's own
  std::map<std::string, std::string, std::less<>> parameters;
};

// `text`: NAME=VALUE pairs, separated by commas or line ends. A comma that no NAME= follows is part of the value.
SettingError set_init_parameters(InitConfig& config, std::string_view text);

}  // namespace stator::server
