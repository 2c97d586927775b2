// The error for a value that is not a time.
#include "cli/options/time_option.h"

#include "api/time_parser.h"
#include "cli/options/parse_options.h"
#include "os/wall_clock.h"

namespace stator::cli {

model::Result<model::Stamp, Message> read_time(const std::string& text, const std::string& option) {
  if (const auto time = api::parse_time(text, model::Stamp{os::system_clock_micros()})) return *time;
  return usage_error(option + ": '" + text + "' is not a time such as " + std::string(api::kTimeExamples));
}

}  // namespace stator::cli
