// The options of `stator restore`.
#include "cli/data/restore_options.h"

#include <CLI/CLI.hpp>

#include "cli/options/archive_flags.h"
#include "cli/options/parse_options.h"
#include "cli/options/time_option.h"

namespace stator::cli {

model::Result<RestoreCommand, Message> read_restore_command(const std::vector<std::string>& arguments,
                                                            const Environment& environment, std::string_view program) {
  RestoreCommand command;
  ArchiveFlags archive(environment);
  std::string time;
  std::string format = "text";
  CLI::App app{"Read tables from an archive, without their cluster: as lines of DynamoDB JSON, or into a running server"};
  app.name(std::string(program) + " restore");
  app.option_defaults()->group("Source");
  app.add_option("--from", archive.address, "The archive: the value of --archive, or archive/ in a data folder")
      ->type_name("ARCHIVE")
      ->required();
  app.add_option("-t,--table", command.table, "Restore the table that had this name");
  app.add_option("--backup", command.backup, "Restore this backup")->type_name("ID|ARN");
  app.add_flag("--all", command.all, "Restore all tables, with their indexes and settings, into the server");
  app.add_option("--id", command.ids,
                 "The backup or timeline to use, if several have the table's name; repeat it for each such table");
  app.add_option("--at", time, "Time to restore to: 2026-12-24T06:00:00Z, 5m (ago) or seconds since 1970 [the latest]");
  add_archive_flags(app, archive);
  app.option_defaults()->group("Destination");
  app.add_option("-o,--output", command.output, "Write the items to this file; NAME.gz is compressed [standard output]")
      ->type_name("PATH");
  app.add_option("--into", command.into, "Create this table on the server, with its original keys and indexes")
      ->type_name("NAME");
  app.add_flag("--allow-unencrypted", command.allow_unencrypted,
               "Restore an encrypted archive even into a server that does not encrypt its data");
  app.add_option("--format", format, "Format of the summary of each table [text]")->check(CLI::IsMember({"text", "json"}));
  add_service_options(app, command.service);
  app.footer(
      "`stator import` reads the lines back. To restore within a cluster, use `stator backup restore`.\n\nExamples:\n"
      "  stator restore --from stator-data/archive --table Music --output music.json.gz\n"
      "  stator restore --from s3://backups/music --all");
  if (auto stopped = parse_options(app, arguments, "restore: ")) return model::Failure(std::move(*stopped));
  auto address = read_archive_flags(archive, command.s3, command.master_key);
  if (!address) return usage_error("restore: " + std::move(address).error());
  command.archive = std::move(*address);
  if (command.all ? !command.table.empty() || !command.backup.empty() : command.table.empty() == command.backup.empty())
    return usage_error("restore: say what to restore: --table or --backup, or --all");
  if (command.all && (!command.into.empty() || !command.output.empty()))
    return usage_error("restore: --all restores tables under their own names: leave out --into and --output");
  if (!command.backup.empty() && !command.ids.empty()) return usage_error("restore: --id goes with --table or --all");
  if (!command.into.empty() && !command.output.empty())
    return usage_error("restore: the items go to --output or --into, not to both");
  command.json = format == "json";
  if (command.json && !command.all && command.into.empty() && command.output.empty())
    return usage_error("restore: --format json needs --output, --into or --all: the items would go to standard output too");
  if (app.count("--at") == 0) return command;
  if (!command.backup.empty()) return usage_error("restore: --at: a backup has a fixed time; --at needs --table or --all");
  const auto at = read_time(time, "restore: --at");
  if (!at) return model::Failure(at.error());
  command.time = *at;
  return command;
}

}  // namespace stator::cli
