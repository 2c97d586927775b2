// The options of `stator diff`.
#include <CLI/CLI.hpp>

#include "cli/copy/copy_flags.h"
#include "cli/diff/diff_command.h"
#include "cli/options/parse_options.h"
#include "cli/options/time_option.h"

namespace stator::cli {

model::Result<DiffCommand, Message> read_diff_command(const std::vector<std::string>& arguments, std::string_view program) {
  DiffCommand command;
  std::string time;
  CLI::App app{"Print the items that differ between two tables, or since an earlier time"};
  app.name(std::string(program) + " diff");
  app.add_option("table", command.table, "The first table")->required()->check(refuse_empty_value);
  app.add_option("other", command.other, "The second table [the same name]")->check(refuse_empty_value);
  const CLI::Option* at = app.add_option("--at", time, "Take the first table as it was then: 2026-12-24T06:00:00Z or 5m (ago)");
  app.add_option("--read-capacity", command.read_capacity, "Read units per second to use of each table [no limit]")
      ->check(CLI::Range(int64_t{1}, int64_t{1'000'000'000}));
  app.add_option("--parallel", command.parallel, "Scan segments to read at once [4]")->check(CLI::Range(1, 128));
  add_output_option(app, command.json);
  add_service_options(app, command.service);
  const CLI::Option* to = add_copy_side_options(app, "--to", "Second server", command.to);
  app.footer(
      "The exit code is 0 if the items are equal, 1 if they differ, and 2 after an error.\n\n"
      "Examples:\n  stator diff Music MusicCopy\n  stator diff Music --at 10m\n  stator diff Music --to http://localhost:8400");
  if (auto stopped = parse_options(app, arguments, "diff: ")) return model::Failure(std::move(*stopped));
  if (to->count() == 0 && !(command.to.profile + command.to.region + command.to.ca_file).empty())
    return usage_error("diff: --to-profile, --to-region and --to-ca-bundle need --to");
  if (command.other.empty() && to->count() == 0 && at->count() == 0)
    return usage_error("diff: say what to compare the table with: a second table, --to URL or --at TIME");
  if (command.other.empty()) command.other = command.table;
  if (command.table.starts_with("arn:") || command.other.starts_with("arn:"))
    return usage_error("diff: give the name of the table instead of its ARN");
  if (at->count() == 0) return command;
  const auto stamp = read_time(time, "diff: --at");
  if (!stamp) return model::Failure(stamp.error());
  command.at = *stamp;
  return command;
}

}  // namespace stator::cli
