// The settings that begin with --init (docs/develop/testing.md). Pure.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "api/imports/column.h"
#include "server/settings/setting_texts.h"

namespace stator::server {

// The launcher sets this variable for a node that returns to a running cluster, or joins one. A failed load is then only a
// warning.
inline constexpr char kInitIsOptionalVariable[] = "STATOR_INIT_IS_OPTIONAL";

struct InitConfig {
  std::string path;        // files or folders, one on each line; empty: no --init
  std::string stack_name;  // empty: the project's own
  std::string stage;       // empty: the project's own
  std::map<std::string, std::string, std::less<>> parameters;
  std::map<std::string, std::string, std::less<>> functions = {};  // their URLs, by name
  std::vector<std::string> text_columns = {};                      // of CSV files
  imports::SpellingOptions spelling = {};                          // likewise
};

// `text`: NAME=VALUE pairs, separated by commas or line ends. A comma that no NAME= follows is part of the value.
SettingError set_init_parameters(InitConfig& config, std::string_view text);
// The same for NAME=URL pairs.
SettingError set_init_functions(InitConfig& config, std::string_view text);
// `text`: names, separated by commas or line ends.
SettingError set_init_text_columns(InitConfig& config, std::string_view text);
// These take the words of `stator import --dates` and `--decimal`. With an empty text, each column's values decide.
SettingError set_init_dates(InitConfig& config, std::string_view text);
SettingError set_init_decimal(InitConfig& config, std::string_view text);

}  // namespace stator::server
