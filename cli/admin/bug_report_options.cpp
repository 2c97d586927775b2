// The options of `stator bug-report`.
#include <CLI/CLI.hpp>

#include "cli/admin/bug_report.h"
#include "cli/options/parse_options.h"

namespace stator::cli {

model::Result<BugReportCommand, Message> read_bug_report_command(const std::vector<std::string>& arguments,
                                                                 std::string_view program) {
  BugReportCommand command;
  CLI::App app{"Collect the state and the logs of all nodes into one archive"};
  app.name(std::string(program) + " bug-report");
  app.add_option("--out", command.file, "File to write [stator-report-TIME.tar.gz]")->check(refuse_empty_value);
  add_output_option(app, command.json);
  app.footer("Examples:\n  stator bug-report\n  stator bug-report --out report.tar.gz");
  add_admin_flags(app, command.admin);
  if (auto stopped = parse_options(app, arguments, "bug-report: ")) return model::Failure(std::move(*stopped));
  return command;
}

}  // namespace stator::cli
