// The program: the table of its commands, and the help that lists them.
#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <csignal>
#include <exception>

#include "cli/admin/access_command.h"
#include "cli/admin/bug_report.h"
#include "cli/admin/fault_command.h"
#include "cli/admin/insights.h"
#include "cli/admin/master_key_command.h"
#include "cli/admin/region_command.h"
#include "cli/admin/requests_command.h"
#include "cli/admin/reset_command.h"
#include "cli/admin/space_command.h"
#include "cli/client/json_report.h"
#include "cli/cluster/commands/background_server.h"
#include "cli/cluster/commands/cluster_commands.h"
#include "cli/cluster/local/local_server.h"
#include "cli/cluster/remote/nearby_cluster.h"
#include "cli/cluster/remote/server_search.h"
#include "cli/copy/copy_command.h"
#include "cli/data/backup.h"
#include "cli/data/export_command.h"
#include "cli/data/import.h"
#include "cli/data/restore.h"
#include "cli/data/table_command.h"
#include "cli/demo/demo.h"
#include "cli/diff/diff_command.h"
#include "cli/init/init_command.h"
#include "cli/options/serve_options.h"
#include "cli/recovery/repair_command.h"
#include "cli/undo/undo_command.h"
#include "cli/server_names.h"
#include "cli/sql/sql.h"
#include "cli/streams/stream_consume.h"
#include "cli/streams/stream_groups.h"
#include "cli/streams/stream_tail.h"
#include "cli/streams/trigger_commands.h"
#include "model/suggestions.h"
#include "os/wall_clock.h"
#include "server/output/terminal.h"
#include "server/serve/database_per_key.h"
#include "server/serve/serve.h"
#include "server/serve/stop_signals.h"
#include "server/settings/access_config.h"
#include "server/settings/aws_settings.h"
#include "server/settings/config.h"
#include "server/version.h"

namespace stator::cli {
namespace {

struct Invocation {
  std::string program;                 // argv[0]
  std::vector<std::string> words;      // all arguments
  std::vector<std::string> arguments;  // those after the command's name
};

int serve_main(const Invocation& call) {
  std::vector<std::string> words = call.words;
  const bool detaches = std::erase(words, kDetachFlag) != 0;
  const auto config = read_config(words, environment_variable, full_version());
  if (!config) return print_message(config.error());
  const auto refusal = config->in_memory ? std::nullopt : refuse_launcher_folder(config->data_dir);
  if (refusal) return print_error(*refusal);
  if (detaches) return serve_detached(*config, words);
  if (config->exits_with_parent) stop_when_parent_ends();
  return config->database_per_key ? serve_database_per_key(*config, release(), full_version()) : serve(*config, release());
}

int stop_main(const Invocation& call) {
  const auto command = read_stop_command(call.arguments, call.program);
  if (!command) return print_message(command.error());
  const auto stop = [&] { return run_stop(*command, {call.program, std::string(release())}); };
  return command->json ? run_with_json_report(stop) : stop();
}

int cluster_main(const Invocation& call) {
  const auto command = read_cluster_command(call.arguments, call.program);
  if (!command) return print_message(command.error());
  const auto run_verb = [&] { return run(with_nearby_cluster(*command), {call.program, std::string(release())}); };
  return command->json_report ? run_with_json_report(run_verb) : run_verb();
}

int demo_main(const Invocation& call) {
  const auto command = read_demo_command(call.arguments, call.program);
  return command ? run_demo(*command, {call.program, std::string(release())}) : print_message(command.error());
}

int region_main(const Invocation& call) {
  const auto command = read_region_command(call.arguments, call.program);
  return command ? run_region(*command) : print_message(command.error());
}

int repair_main(const Invocation& call) {
  const auto command = read_repair_command(call.arguments, call.program);
  return command ? run_repair(*command) : print_message(command.error());
}

int sql_main(const Invocation& call) {
  const auto command = read_sql_command(call.arguments, call.program);
  return command ? run_sql(*command, environment_variable) : print_message(command.error());
}

int import_main(const Invocation& call) {
  const auto command = read_import_command(call.arguments, call.program);
  return command ? run_import(*command, environment_variable) : print_message(command.error());
}

int export_main(const Invocation& call) {
  const auto command = read_export_command(call.arguments, call.program);
  return command ? run_export(*command) : print_message(command.error());
}

int copy_main(const Invocation& call) {
  const auto command = read_copy_command(call.arguments, call.program);
  return command ? run_copy(*command) : print_message(command.error());
}

int diff_main(const Invocation& call) {
  const auto command = read_diff_command(call.arguments, call.program);
  return command ? run_diff(*command) : print_message(command.error());
}

int table_main(const Invocation& call) {
  const auto command = read_table_command(call.arguments, call.program);
  return command ? run_table(*command) : print_message(command.error());
}

int restore_main(const Invocation& call) {
  const auto command = read_restore_command(call.arguments, environment_variable, call.program);
  return command ? run_restore(*command, environment_variable) : print_message(command.error());
}

int undo_main(const Invocation& call) {
  const auto command = read_undo_command(call.arguments, environment_variable, call.program);
  return command ? run_undo(*command, environment_variable) : print_message(command.error());
}

int backup_main(const Invocation& call) {
  const auto command = read_backup_command(call.arguments, environment_variable, call.program);
  return command ? run_backup(*command) : print_message(command.error());
}

int stream_main(const Invocation& call) {
  const auto command = read_stream_command(call.arguments, call.program);
  if (!command) return print_message(command.error());
  const auto started = os::system_clock_now();  // finding the server may wait for it
  const auto awaited = command->verb == StreamVerb::kGroups ? AwaitedServer::kStarting : AwaitedServer::kAnyThatDoesNotAnswer;
  const auto server = find_server(command->service, environment_variable, awaited);
  if (!server) return print_message(server.error());
  if (command->verb != StreamVerb::kGroups && ::isatty(STDERR_FILENO) != 0)
    print_error("waiting for changes of " + command->table + " at " + origin_url(server->endpoints.front()) + "; Ctrl-C stops");
  if (command->verb == StreamVerb::kTail) return tail_stream(*command, *server);
  return command->verb == StreamVerb::kGroups ? run_groups(*command, *server) : consume_stream(*command, *server, started);
}

int trigger_main(const Invocation& call) {
  const auto command = read_trigger_command(call.arguments, call.program);
  return command ? run(*command) : print_message(command.error());
}

int requests_main(const Invocation& call) {
  const auto command = read_requests_command(call.arguments, call.program);
  return command ? show_requests(*command) : print_message(command.error());
}

int bug_report_main(const Invocation& call) {
  const auto command = read_bug_report_command(call.arguments, call.program);
  if (!command) return print_message(command.error());
  const auto write = [&] { return write_bug_report(*command, full_version()); };
  return command->json ? run_with_json_report(write) : write();
}

int space_main(const Invocation& call) {
  const auto command = read_space_command(call.arguments, call.program);
  return command ? run_space(*command) : print_message(command.error());
}

int insights_main(const Invocation& call) {
  const auto command = read_insights_command(call.arguments, call.program);
  return command ? show_insights(*command) : print_message(command.error());
}

int fault_main(const Invocation& call) {
  const auto command = read_fault_command(call.arguments, call.program);
  return command ? run_fault(*command) : print_message(command.error());
}

int reset_main(const Invocation& call) {
  const auto command = read_reset_command(call.arguments, call.program);
  return command ? run_reset(*command) : print_message(command.error());
}

int init_main(const Invocation& call) {
  const auto command = read_init_command(call.arguments, call.program);
  return command ? run_init(*command, environment_variable) : print_message(command.error());
}

int access_main(const Invocation& call) {
  const auto command = read_access_command(call.words, call.program);
  return command ? run_access(*command) : print_message(command.error());
}

int master_key_main(const Invocation& call) {
  const auto command = read_access_command(call.words, call.program);
  return command ? run_master_key(*command) : print_message(command.error());
}

struct Command {
  std::string_view group;  // its heading in the help; the rows of a group are together
  std::string_view name;
  std::string_view help;
  int (*main)(const Invocation&);
};

constexpr std::array kCommands{
    Command{"Servers", "serve", "Serve the DynamoDB API", serve_main},
    Command{"Servers", "stop", "Stop the server or cluster of this folder", stop_main},
    Command{"Servers", "cluster", "Start, inspect and change a cluster", cluster_main},
    Command{"Servers", "demo", "Try a throwaway cluster with sample tables and a web console", demo_main},
    Command{"Servers", "region", "Pair this region with others, for global tables", region_main},
    Command{"Servers", "space", "Show and limit the disk space of tables", space_main},
    Command{"Servers", "repair", "Make a damaged data folder usable again", repair_main},
    Command{"Servers", "bug-report", "Collect the state and the logs of all nodes into one archive", bug_report_main},
    Command{"Servers", "fault", "Inject errors and delays, for tests", fault_main},
    Command{"Servers", "reset", "Return to the tables and data of --init, for tests", reset_main},
    Command{"Data", "table", "List, create, change and delete tables", table_main},
    Command{"Data", "sql", "Query and change tables with PartiQL", sql_main},
    Command{"Data", "init", "Apply a project's tables and triggers to a running server", init_main},
    Command{"Data", "import", "Load a CSV, JSON or Ion file into a table", import_main},
    Command{"Data", "export", "Write a table's items in a form that import reads back", export_main},
    Command{"Data", "copy", "Copy live tables from one DynamoDB endpoint to another", copy_main},
    Command{"Data", "diff", "Print the items that differ between two tables, or since an earlier time", diff_main},
    Command{"Data", "backup", "Back up and restore tables", backup_main},
    Command{"Data", "restore", "Read tables from an archive, without their cluster", restore_main},
    Command{"Data", "undo", "Revert the writes of a period, from a table's history", undo_main},
    Command{"Data", "insights", "Show a table's most used and most throttled keys", insights_main},
    Command{"Data", "requests", "Show recent slow and failed requests", requests_main},
    Command{"Streams", "stream", "Print or consume a table's changes", stream_main},
    Command{"Streams", "trigger", "Have the cluster call a webhook or a command on changes", trigger_main},
    Command{"Access", "user", "Manage users", access_main},
    Command{"Access", "key", "Manage access keys", access_main},
    Command{"Access", "group", "Manage groups of users", access_main},
    Command{"Access", "role", "Manage roles", access_main},
    Command{"Access", "policy", "Manage and test policies", access_main},
    Command{"Access", "kms", "Manage encryption keys for tables", access_main},
    Command{"Access", "master-key", "Show and retire master keys", master_key_main},
};

std::string program_help() {
  std::string text = "Stator: a DynamoDB-compatible, replicated database\n\nUsage: stator COMMAND [OPTIONS]\n";
  std::string_view group;
  for (const Command& command : kCommands) {
    if (std::exchange(group, command.group) != command.group) text += fmt::format("\n{}:\n", group);
    text += fmt::format("  {:<12}{}\n", command.name, command.help);
  }
  return text +
         "\nOptions:\n"
         "  --version   Show the version\n"
         "  -h, --help  Show this help; `stator COMMAND --help` shows a command's\n"
         "\nExamples:\n"
         "  stator serve --in-memory\n"
         "  stator cluster start\n"
         "  stator sql 'SELECT * FROM Music' --endpoint-url http://localhost:8000\n";
}

// People also leave out the word `cluster`, as in `stator status`.
int refuse_unknown_command(const std::string& word) {
  std::vector<std::string> names;
  for (const Command& command : kCommands) names.emplace_back(command.name);
  names.insert(names.end(), {"--version", "--help"});
  const std::vector<std::string> verbs = cluster_verb_names();
  std::string meant = std::ranges::count(verbs, word) != 0 ? "" : model::closest_word(word, names);
  if (const std::string verb = model::closest_word(word, verbs); meant.empty() && !verb.empty()) meant = "cluster " + verb;
  const std::string suggestion = model::did_you_mean(meant.empty() ? "" : "`stator " + meant + "`");
  return print_message({"stator: there is no command '" + word + "'" + suggestion + "; `stator --help` lists them", 2});
}

int run_program(const std::string& program, std::vector<std::string> words) {
  if (words.empty()) return print_message({program_help(), 2});
  if (words.front() == "help") {
    words.erase(words.begin());
    words.emplace_back("--help");
  }
  const std::string& first = words.front();
  if (first == "--help" || first == "-h" || first == "-help") return print_message({program_help(), 0});
  const Invocation call{program, words, {words.begin() + 1, words.end()}};
  for (const Command& command : kCommands) {
    if (command.name == first) return command.main(call);
  }
  if (!first.starts_with('-')) return refuse_unknown_command(first);
  return serve_main(call);  // options without a command, as DynamoDB Local takes them
}

// Process 1 of a container gets only the signals that it handles (pid_namespaces(7)). Commands that stop in an orderly way block
// these signals and wait for them, so the handler does not run there.
void exit_on_signals_as_first_process() {
  if (::getpid() != 1) return;
  for (const int number : {SIGINT, SIGTERM}) {
    if (std::signal(number, [](int received) { ::_exit(128 + received); }) == SIG_IGN) std::signal(number, SIG_IGN);
  }
}

}  // namespace
}  // namespace stator::cli

int main(int argc, char** argv) {
  // Whoever reads what it prints may go, as in `| head`: a node serves on, and a launcher does not leave its nodes alone.
  std::signal(SIGPIPE, SIG_IGN);
  stator::cli::exit_on_signals_as_first_process();
  try {
    return stator::cli::run_program(argv[0], {argv + 1, argv + argc});
  } catch (const std::exception& error) {
    return stator::server::print_error(error.what());
  }
}
