// The options of `stator undo`.
#include <CLI/CLI.hpp>
#include <utility>

#include "cli/options/archive_flags.h"
#include "cli/options/parse_options.h"
#include "cli/options/time_option.h"
#include "cli/undo/undo_command.h"
#include "os/wall_clock.h"

namespace stator::cli {

model::Result<UndoCommand, Message> read_undo_command(const std::vector<std::string>& arguments, const Environment& environment,
                                                      std::string_view program) {
  constexpr uint64_t kClockLeadMicrosMax = 60'000'000;  // of the server's clock, by which a time may have been taken
  UndoCommand command;
  ArchiveFlags archive(environment);
  archive.address = environment("STATOR_ARCHIVE").value_or("");
  std::string from;
  std::string to;
  CLI::App app{"Revert the writes of a period in place, from the table's point-in-time history"};
  app.name(std::string(program) + " undo");
  app.add_option("TABLE", command.table, "The table")->required()->check(refuse_empty_value);
  app.add_option("--from", from, "Start of the period: 2026-12-24T06:00:00Z, 5m (ago) or seconds since 1970")
      ->type_name("TIME")
      ->required();
  app.add_option("--to", to, "End of the period, or now")->type_name("TIME")->required();
  app.add_option("--attribute", command.attributes, "Revert only this top-level attribute; can be repeated")
      ->type_name("NAME")
      ->allow_extra_args(false)
      ->check(refuse_empty_value);
  app.add_option("--where", command.where, "Revert only items that match this PartiQL condition")
      ->type_name("CONDITION")
      ->check(refuse_empty_value);
  CLI::Option* dry_run = app.add_flag("--dry-run", command.dry_run, "List all changes, and write nothing");
  app.add_flag("-y,--yes", command.yes, "Do not ask for confirmation")->excludes(dry_run);
  app.option_defaults()->group("History");
  app.add_option("--archive", archive.address, "The server's archive (STATOR_ARCHIVE) [the data folder's]")
      ->type_name("ARCHIVE")
      ->check(refuse_empty_value);
  app.add_option("--id", command.id, "The timeline to use, if several have the period");
  add_archive_flags(app, archive);
  add_service_options(app, command.service);
  app.footer(
      "Exits with 3 if conflicts remain.\n\nExamples:\n"
      "  stator undo Shop --from 2026-12-24T06:00:00Z --to 2026-12-24T06:20:00Z --attribute price\n"
      "  stator undo Shop --from 10m --to now --where \"kind = 'product'\" --dry-run");
  if (auto stopped = parse_options(app, arguments, "undo: ")) return model::Failure(std::move(*stopped));
  const bool names_archive = !archive.address.empty();
  if (!names_archive) archive.address = ".";  // the other flags have to be read all the same
  auto address = read_archive_flags(archive, command.s3, command.master_key);
  if (!address) return usage_error("undo: " + std::move(address).error());
  if (names_archive) command.archive = std::move(*address);
  // In this order, equal ages make no period.
  const auto end = read_time(to, "undo: --to");
  const auto start = read_time(from, "undo: --from");
  if (!start || !end) return model::Failure((start ? end : start).error());
  if (*start >= *end) return usage_error("undo: --from must be earlier than --to");
  if (end->micros > os::system_clock_micros() + kClockLeadMicrosMax)
    return usage_error("undo: --to is in the future; times without an offset are in UTC");
  command.from = *start;
  command.to = *end;
  return command;
}

}  // namespace stator::cli
