// The other server's flags and ours. Those that ask for what Stator does anyway are taken and do nothing.
#include "cli/options/arguments.h"

#include <algorithm>
#include <array>
#include <string_view>

namespace stator::cli {
namespace {

struct Flag {
  std::string_view theirs;
  std::string_view ours;  // empty: nothing to do
};

constexpr std::array kFlags{
    Flag{"-port", "--port"},
    Flag{"-inMemory", "--in-memory"},
    Flag{"-dbPath", "--data-dir"},
    Flag{"-cors", "--cors"},
    Flag{"-delayTransientStatuses", "--delay-transient-statuses"},
    Flag{"-sharedDb", ""},                 // every credential and region sees the same tables
    Flag{"-disableTelemetry", ""},         // there is none
    Flag{"-optimizeDbBeforeStartup", ""},  // compaction runs by itself
    Flag{"-help", "--help"},
    Flag{"-version", "--version"},
};

// Words that say by themselves what is to be done.
bool stands_alone(std::string_view word) {
  return word == "serve" || word == "--help" || word == "-h" || word == "--version";
}

// "-port=8000" is written too.
const Flag* find_local_flag(std::string_view argument) {
  const auto flag = std::ranges::find(kFlags, argument.substr(0, argument.find('=')), &Flag::theirs);
  return flag == kFlags.end() ? nullptr : &*flag;
}

}  // namespace

bool is_dynamodb_local_word(const std::string& argument) { return argument == "-jar" || find_local_flag(argument) != nullptr; }

std::vector<std::string> rewrite_arguments(const std::vector<std::string>& arguments) {
  std::vector<std::string> out;
  out.reserve(arguments.size() + 1);
  for (size_t i = 0; i < arguments.size(); ++i) {
    const std::string& argument = arguments[i];
    // Compose files give the arguments of `java` to the image.
    if (argument == "-jar" && i + 1 < arguments.size() && arguments[i + 1].ends_with(".jar")) {
      ++i;
      continue;
    }
    if (argument.starts_with("-Djava.library.path=")) continue;
    const size_t equals = argument.find('=');
    const Flag* flag = find_local_flag(argument);
    if (flag == nullptr) {
      out.push_back(argument);
    } else if (!flag->ours.empty()) {
      std::string ours(flag->ours);
      if (equals != std::string::npos) ours += argument.substr(equals);
      out.push_back(std::move(ours));
    }
  }
  if (out.empty() ? !arguments.empty() : (out.front().starts_with('-') && !stands_alone(out.front()))) {
    out.insert(out.begin(), "serve");
  }
  return out;
}

}  // namespace stator::cli
