// The options of `stator copy`.
#include <CLI/CLI.hpp>
#include <algorithm>

#include "cli/copy/copy_command.h"
#include "cli/copy/copy_flags.h"
#include "cli/options/output_file.h"
#include "cli/options/parse_options.h"

namespace stator::cli {

CLI::Option* add_copy_side_options(CLI::App& app, const std::string& flag, const char* heading, ServiceOptions& options) {
  const auto add = [&](const char* suffix, std::string& value, const char* help) {
    return app.add_option(flag + suffix, value, help)->check(refuse_empty_value)->group(heading);
  };
  CLI::Option* url = add("", options.endpoint, "The server, several nodes separated by commas, or `aws` for DynamoDB");
  add("-profile", options.profile, "Profile in ~/.aws/credentials and ~/.aws/config (AWS_PROFILE)");
  add("-region", options.region, "Region to sign requests for (AWS_REGION)");
  add("-ca-bundle", options.ca_file, "Certificate authorities to trust for https:// (AWS_CA_BUNDLE)");
  return url->type_name("URL");
}

model::Result<CopyCommand, Message> read_copy_command(const std::vector<std::string>& arguments, std::string_view program) {
  CopyCommand command;
  CLI::App app{"Copy live tables from one DynamoDB endpoint to another, without writing to the source"};
  app.name(std::string(program) + " copy");
  const CLI::Range positive(int64_t{1}, int64_t{1'000'000'000});
  app.add_option("table", command.tables, "The tables")->required()->check(refuse_empty_value);
  auto* follow = app.add_flag("--follow", command.follow, "After the copy, apply the source's stream until Ctrl-C");
  auto* verify = app.add_flag("--verify", command.verify, "Only compare both sides, and exit with 1 if items differ");
  auto* repair = app.add_flag("--repair", command.repair, "Compare, and rewrite or delete the target's items that differ");
  auto* limit = app.add_option("--limit", command.limit, "Copy only this many items of each table [all]")->check(positive);
  auto* overwrite = app.add_flag("--overwrite", command.overwrite, "Allow a target that has items; those with other keys stay");
  auto* unprotected = app.add_flag("--allow-unprotected", command.allow_unprotected,
                                   "Create a table even without the source's policy, key or recovery");
  app.add_flag("--force", command.force, "Write although the state file or another copy's tag shows a mistake");
  app.add_option("--read-capacity", command.read_capacity, "Read units per second to use at the source [no limit]")
      ->check(positive);
  app.add_option("--parallel", command.parallel, "Scan segments or shards to read at once [8]")->check(CLI::Range(1, 128));
  auto* state = app.add_option("--state-file", command.state_file, "Where progress is saved [./stator-copy.json]");
  state->check(refuse_empty_value);
  verify->excludes(follow, limit, overwrite, unprotected);
  repair->excludes(follow, limit, overwrite, unprotected);
  limit->excludes(follow);
  add_copy_side_options(app, "--from", "Source", command.from)->required();
  app.add_option("--from-streams-url", command.from.streams_endpoint, "Endpoint of DynamoDB Streams [that of the server]")
      ->group("Source");
  add_copy_side_options(app, "--to", "Target", command.to)->required();
  app.footer(
      "Examples:\n  stator copy Music --from aws --from-region eu-west-1 --to http://localhost:8400 --follow\n"
      "  stator copy Music --from http://localhost:8000 --to http://localhost:8400 --verify");
  if (auto stopped = parse_options(app, arguments, "copy: ")) return model::Failure(std::move(*stopped));
  for (const std::string& table : command.tables) {
    if (std::ranges::count(command.tables, table) > 1) return usage_error("copy: the table " + table + " is given twice");
    // An ARN would name the source's account and region to the target too.
    if (table.starts_with("arn:")) return usage_error("copy: give the name of the table instead of its ARN");
  }
  if (const auto named = check_output_name(command.state_file, OutputFormat::kJson); !named)
    return usage_error("copy: --state-file " + named.error());
  command.verify = command.verify || command.repair;
  return command;
}

}  // namespace stator::cli
