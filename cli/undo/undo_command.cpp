// The steps: find the history, wait until it has the period, show the plan, ask, and write.
#include "cli/undo/undo_command.h"

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <filesystem>
#include <thread>

#include "api/imports/problem.h"
#include "api/json_fields.h"
#include "api/partiql/nodes.h"
#include "api/partiql/parser.h"
#include "archive/find.h"
#include "cli/cluster/local/cluster_options.h"
#include "cli/cluster/remote/server_search.h"
#include "cli/data/open_archive.h"
#include "cli/data/table_command.h"
#include "cli/data/temporary_files.h"
#include "cli/recovery/recovery_prompt.h"
#include "cli/undo/undo_writer.h"
#include "client/table_description.h"
#include "model/text.h"
#include "os/wall_clock.h"
#include "server/output/terminal.h"
#include "server/settings/archive_address.h"

namespace stator::cli {
namespace {

constexpr uint64_t kUndoShownWritesMax = 20;
constexpr int kUndoConflictsExitCode = 3;
constexpr std::chrono::milliseconds kUndoHistoryPoll{250};
// A table whose archiving has stalled must not hold up the repair of another one.
constexpr std::chrono::seconds kOtherHistoriesTimeout{75};

model::Result<std::optional<expressions::Condition>, Message> read_undo_condition(const std::string& text) {
  if (text.empty()) return std::optional<expressions::Condition>();
  const auto statement = partiql::parse_statement("SELECT * FROM items WHERE " + text, {});
  if (!statement) return usage_error("undo: --where: " + statement.error());
  if (!statement->where || !statement->order.empty()) return usage_error("undo: --where takes only a condition");
  return std::optional(partiql::condition(statement->where));
}

// A wrong guess is harmless, since a history is found by the table's id.
std::string default_undo_archive(const ServiceOptions& options, const Environment& environment) {
  const auto settings = find_aws_settings(environment, read_text_file, options.profile);
  const ServerQuery query{options, settings ? *settings : AwsSettings{}};
  const std::vector<LocalServer> locals = local_servers_for(query);
  const auto choice = search_server(query, locals);
  return (choice && choice->local != nullptr ? choice->local->folder : std::string(kClusterFolderDefault)) + "/archive";
}

void print_undo_counts(const UndoPlan::Counts& counts, uint64_t shown_max) {
  std::string text;
  if (counts.writes() > shown_max)
    text += "... and " + std::to_string(counts.writes() - shown_max) + " more; --dry-run lists all\n";
  const auto add_line = [&](uint64_t count, std::string_view what) {
    if (count != 0) text += imports::counted(count, "item", "items") + " " + std::string(what) + "\n";
  };
  add_line(counts.changes, "to change");
  add_line(counts.deletions, "to delete");
  add_line(counts.puts, "to put back");
  add_line(counts.conflicts, "with a conflict");
  add_line(counts.undone_before, "already undone");
  add_line(counts.expired, "expired, and left alone");
  add_line(counts.out_of_scope, "left out by --attribute or --where");
  std::fputs(text.c_str(), stdout);
}

class Undo {
 public:
  Undo(const UndoCommand& command, Server server)
      : command_(command), server_{"the server", std::move(server), !command.dry_run} {}

  // Returns the number of conflicts.
  CopyResult<uint64_t> run(std::optional<expressions::Condition> where, const Environment& environment) {
    const auto id = read_table_id();
    if (!id) return model::Failure(id.error());
    const auto source = open_history(*id, environment);
    if (!source) return model::Failure(source.error());
    const model::Stamp from = std::max(command_.from, source->earliest);
    const auto snapshot = archive::open_recovery(*store_, source->recovery, command_.to, from);
    const auto keys = store_->list(std::string(archive::kKeysFolder));
    if (!snapshot || !keys) return model::Failure((snapshot ? keys.error() : snapshot.error()).text());
    const auto folder = temporary_.make_folder();
    if (!folder) return model::Failure(folder.error());
    const auto scratch = archive::ScratchTable::open({storage::disk_file_system(), *folder + "/changes", !keys->empty()});
    if (!scratch) return model::Failure(scratch.error().text());

    const UndoScope scope{source->table, command_.attributes, std::move(where), {os::system_clock_micros()}};
    const uint64_t shown_max = command_.dry_run ? UINT64_MAX : kUndoShownWritesMax;
    std::printf("To undo the writes to %s from %s to %s (UTC):\n", printable(scope.table.name).c_str(),
                archive::text_of(from).c_str(), archive::text_of(command_.to).c_str());
    UndoPlan plan(scope, client_, **scratch, shown_max);
    if (auto read = plan.read(*store_, *snapshot, from); !read) return model::Failure(read.error());
    if (const auto unknown = plan.unknown_attributes(); !unknown.empty()) {
      return model::Failure("no item of the period has the attribute '" + unknown.front() +
                            "', so nothing was changed; give each top-level attribute with an --attribute of its own");
    }
    print_undo_counts(plan.counts(), shown_max);
    if (plan.counts().writes() == 0) {
      std::puts("nothing to write");
      return plan.counts().conflicts;
    }
    std::fflush(stdout);
    compare_other_tables(*source, plan.splits());
    std::fputs(plan.splits().lines().c_str(), stdout);
    std::fflush(stdout);
    if (command_.dry_run) return plan.counts().conflicts;
    if (!command_.yes && model::lower_case(ask_operator("Type yes to undo: ")) != "yes")
      return model::Failure(std::string("not confirmed, so nothing was changed; --yes answers for a script"));
    const auto id_now = read_table_id();
    if (!id_now || *id_now != *id) return model::Failure(id_now ? "another table has that name by now" : id_now.error());
    return write(scope, plan);
  }

 private:
  CopyResult<std::string> read_table_id() {
    ServiceClient client(server_.server);
    const auto table = describe_table(client, command_.table);
    if (!table) return model::Failure(table_error_text(command_.table, table.error()));
    return table->identity.substr(0, table->identity.find('@'));
  }

  // Whether the archive has the table's writes up to the end of the period. Nothing if its recovery is off.
  CopyResult<std::optional<bool>> is_archived(const std::string& table) {
    std::string body;
    api::json::Writer(body).begin_object().key("TableName").string(table).end_object();
    const auto response = client_.call("DescribeContinuousBackups", body);
    if (!response && response.error().type == "TableNotFoundException") return std::optional<bool>();
    if (!response) return client_.failure(response.error());
    api::json::Parser parser;
    const auto parsed = parser.parse(*response);
    double latest = 0;
    if (!parsed ||
        parsed->at_pointer("/ContinuousBackupsDescription/PointInTimeRecoveryDescription/LatestRestorableDateTime").get(latest) !=
            simdjson::SUCCESS)
      return std::optional<bool>();
    return std::optional(latest * 1e6 >= static_cast<double>(command_.to.micros));
  }

  CopyResult<std::optional<bool>> await_archive(const std::string& table, std::chrono::steady_clock::time_point deadline) {
    for (bool told = false;; told = true) {
      auto archived = is_archived(table);
      if (!archived || archived->value_or(true) || std::chrono::steady_clock::now() >= deadline) return archived;
      if (!told) print_error("waiting until the archive has the last writes to " + table + ", usually for less than a minute");
      std::this_thread::sleep_for(kUndoHistoryPoll);
    }
  }

  CopyResult<archive::Source> open_history(const std::string& id, const Environment& environment) {
    const auto archived = is_archived(command_.table);
    if (!archived) return model::Failure(archived.error());
    if (!*archived)
      return model::Failure("table " + command_.table + " has no history, because its point-in-time recovery is off");
    const std::string address = command_.archive.empty() ? default_undo_archive(command_.service, environment) : command_.archive;
    if (!address.starts_with(archive::kS3Scheme) && !std::filesystem::is_directory(address))
      return model::Failure("there is no folder " + address + ": give the server's archive with --archive");
    auto store = open_archive_store(address, command_.s3, command_.master_key, environment);
    if (!store) return model::Failure(store.error());
    store_ = std::move(*store);
    const auto awaited = await_archive(command_.table, std::chrono::steady_clock::time_point::max());
    if (!awaited) return model::Failure(awaited.error());
    auto timelines = archive::list_timelines(*store_);
    if (!timelines) return model::Failure(timelines.error().text());
    timelines_ = std::move(*timelines);
    auto source = archive::choose_period(timelines_, {id, command_.from, command_.to, command_.id});
    if (!source) return model::Failure(source.error().text());
    return std::move(*source);
  }

  archive::Result<void> compare_timeline(const archive::Source& other, SplitWrites& splits) {
    const auto found = archive::read_progress(*store_, other.recovery);
    if (!found) return archive::Failure(found.error());
    const std::optional<archive::Progress>& progress = *found;
    if (!progress || progress->last_moment() <= command_.from) return {};
    auto snapshot = archive::open_timeline(*store_, other.recovery, *progress, std::min(command_.to, progress->last_moment()),
                                           std::max(command_.from, progress->earliest));
    if (!snapshot) return archive::Failure(snapshot.error());
    archive::skip_changes_before(*snapshot, command_.from);
    return archive::read_changes(*store_, *snapshot, [&](const archive::Line& line) {
      return line.stamp > command_.from ? splits.add_foreign(line.stamp, printable(other.table.name)) : archive::Result<void>();
    });
  }

  // Transactions may span tables.
  void compare_other_tables(const archive::Source& own, SplitWrites& splits) {
    const auto warn = [](const std::string& why) { print_error("warning: not all transactions could be checked: " + why); };
    for (const std::string& problem : timelines_.problems) warn(problem);
    const auto deadline = std::chrono::steady_clock::now() + kOtherHistoriesTimeout;
    for (const archive::Source& other : timelines_.sources) {
      if (other.table.uuid == own.table.uuid || other.owner != own.owner || other.earliest > command_.to) continue;
      const auto archived = other.latest < command_.to ? await_archive(other.table.name, deadline) : std::optional(true);
      if (!archived || !archived->value_or(true))
        warn(archived ? "the archive lacks the last writes to " + other.table.name : archived.error());
      if (const auto compared = compare_timeline(other, splits); !compared) warn(compared.error().text());
    }
  }

  CopyResult<uint64_t> write(const UndoScope& scope, const UndoPlan& plan) {
    UndoProgress progress;
    const auto done = write_undo_plan(scope, plan, server_, progress);
    std::printf("%s undone\n", imports::counted(progress.written, "item", "items").c_str());
    if (progress.conflicts != 0) {
      std::printf("warning: %s arose meanwhile, so transactions with those items are undone only in part\n",
                  imports::counted(progress.conflicts, "conflict", "conflicts").c_str());
    }
    if (!done) return model::Failure(done.error() + "; to finish, run the command again with the times above");
    return plan.counts().conflicts + progress.conflicts;
  }

  TemporaryFiles temporary_;
  const UndoCommand& command_;
  CopySide server_;
  CopyClient client_{server_, {}};
  std::shared_ptr<archive::ArchiveStore> store_;
  archive::Chosen timelines_;
};

}  // namespace

int run_undo(const UndoCommand& command, const Environment& environment) {
  auto where = read_undo_condition(command.where);
  if (!where) return print_message(where.error());
  auto server = find_server(command.service, environment);
  if (!server) return print_message(server.error());
  const auto conflicts = Undo(command, std::move(*server)).run(std::move(*where), environment);
  std::fflush(stdout);
  if (!conflicts) return print_message({"stator: undo: " + printable_lines(conflicts.error()), 1});
  return *conflicts == 0 ? 0 : kUndoConflictsExitCode;
}

}  // namespace stator::cli
