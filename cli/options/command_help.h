// The layout of --help, and the wording of usage errors, for all commands. parse_options() applies both.
#pragma once

#include <CLI/CLI.hpp>
#include <string>

namespace stator::cli {

// Gives `app` and its subcommands our layout.
void use_help_layout(CLI::App& app);

// What is wrong with the arguments that `app` has refused with `error`, in one line.
std::string usage_problem(const CLI::App& app, const CLI::ParseError& error);

// The command that the arguments have selected so far, as in "stator backup create".
std::string selected_command(const CLI::App& app);

}  // namespace stator::cli
