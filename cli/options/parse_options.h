// How every command gives its arguments to CLI11.
#pragma once

#include <CLI/CLI.hpp>
#include <optional>
#include <string>
#include <vector>

#include "cli/server_names.h"
#include "server/settings/config.h"
#include "server/settings/setting.h"

namespace stator::cli {

// Fills what `app` was set up with. Otherwise what to print instead: the help that was asked for, or the fault that CLI11 found
// between `before` and `after`. An empty `after` points to the help.
std::optional<Message> parse_options(CLI::App& app, std::vector<std::string> arguments, const std::string& before = "",
                                     const std::string& after = "");

// -o, --output text|json. `json` must outlive the parsing.
CLI::Option* add_output_option(CLI::App& app, bool& json);

// The flag of a setting that takes a value. `text` must outlive the parsing.
CLI::Option* add_setting_option(CLI::App& app, const Setting& setting, std::string& text);

// A check for options whose default must not be chosen by an unset shell variable.
std::string refuse_empty_value(const std::string& value);

}  // namespace stator::cli
