// VerbOptions: what one verb of `stator cluster` declares its options with. Each is bound to its typed place in the command.
// CLI11 only collects texts, and they are checked afterwards, so that the errors read like those of the settings.
#pragma once

#include <CLI/CLI.hpp>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "cli/cluster/local/cluster_options.h"

namespace stator::cli {

using OptionError = std::optional<Message>;

inline OptionError option_error(std::string text) { return usage_error(std::move(text)).error; }

// Stores the number in `place`, which is an unsigned or an optional number that can hold `most`.
template <class Number>
OptionError read_option_number(const std::string& name, const std::string& text, unsigned least, unsigned most, Number& place) {
  unsigned value = 0;
  if (const SettingError error = parse_number(text, least, most, value); !error.empty()) return option_error(name + ": " + error);
  place = value;
  return std::nullopt;
}

class VerbOptions {
 public:
  // Checks run stage by stage, and within a stage in the order of their declaration. The first error is reported.
  enum Stage : uint8_t { kSettings, kOutput, kNumbers, kRules };

  explicit VerbOptions(CLI::App& app) : app_(app) {}

  CLI::App& app() { return app_; }

  // Each `place`, and whatever a check refers to, must outlive finish(). A place keeps its value if the option is not given.
  CLI::Option* flag(const char* names, bool& place, const char* help) { return app_.add_flag(names, place, help); }
  CLI::Option* text(const char* names, std::string& place, const char* help) {
    return app_.add_option(names, place, help)->take_last();
  }
  template <class Number>
  void number(const char* names, Number& place, unsigned least, unsigned most, const char* help) {
    const auto given = std::make_shared<std::string>();
    const std::string name = text(names, *given, help)->get_single_name();
    check([=, &place] { return given->empty() ? std::nullopt : read_option_number(name, *given, least, most, place); }, kNumbers);
  }
  // An option or argument that `read` converts and stores. That gets an empty value if none was given.
  template <class Value = std::string, class Read>
  CLI::Option* parsed(const char* names, const char* help, Read read, Stage stage = kRules) {
    const auto given = std::make_shared<Value>();
    check([given, read] { return read(*given); }, stage);
    return app_.add_option(names, *given, help);
  }
  void check(std::function<OptionError()> rule, Stage stage = kRules) { checks_.emplace(stage, std::move(rule)); }

  // Requires that CLI11 has parsed the arguments.
  OptionError finish() const {
    // An empty value may come from a variable that is not set, and the default would be another cluster than the intended one.
    for (const CLI::Option* option : app_.get_options()) {
      if (option->count() != 0 && option->results().back().empty())
        return option_error(option->get_name() + " is given and empty: give it a value, or leave it out");
    }
    for (const auto& [stage, rule] : checks_) {
      if (auto error = rule()) return error;
    }
    return std::nullopt;
  }

 private:
  CLI::App& app_;
  std::multimap<Stage, std::function<OptionError()>> checks_;
};

}  // namespace stator::cli
