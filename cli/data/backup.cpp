// Backups made, listed, restored and checked.
#include "cli/data/backup.h"

#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <functional>
#include <memory>
#include <optional>

#include "api/access/policy/timestamps.h"
#include "api/json.h"
#include "api/json_fields.h"
#include "api/operations/shared/encryption_keys.h"
#include "archive/verify.h"
#include "cli/client/server.h"
#include "cli/cluster/remote/server_search.h"
#include "cli/data/open_archive.h"
#include "cli/data/restore_sink.h"
#include "cli/server_names.h"
#include "client/pager.h"
#include "client/table_description.h"
#include "model/text.h"
#include "os/wall_clock.h"
#include "server/output/columns.h"
#include "server/output/terminal.h"
#include "server/settings/archive_address.h"
#include "server/settings/aws_settings.h"

namespace stator::cli {
namespace {

using api::ServiceError;
using api::json::objects_field;
using api::json::text_field;

int fail_with(const ServiceError& error) { return print_error(error.message); }

std::string object_of(std::initializer_list<std::pair<std::string_view, std::string_view>> members) {
  std::string body;
  api::json::Writer out(body);
  out.begin_object();
  for (const auto& [name, value] : members) {
    if (!value.empty()) out.key(name).string(value);
  }
  out.end_object();
  return body;
}

// A text in an answer, by the names that lead to it; empty where it is not there.
std::string text_in(const std::string& answer, std::initializer_list<std::string_view> path) {
  api::json::Parser parser;
  const auto body = parser.parse(answer);
  if (!body.ok()) return {};
  api::json::Value value = *body;
  for (const std::string_view name : path) {
    if (!value.is_object()) return {};
    const auto next = api::json::member(value, name);
    if (!next) return {};
    value = *next;
  }
  return value.is_string() ? std::string(api::json::text_of(value)) : std::string();
}

std::string backup_wait_reason(const std::string& described) {
  return text_in(described, {"BackupDescription", "FailureMessage"});
}

// Only DescribeBackup has the reason. The list is still right if that call fails.
void report_waiting_backup(const std::string& arn, ServiceClient& client) {
  const auto described = client.call("DescribeBackup", object_of({{"BackupArn", arn}}));
  if (const std::string reason = described ? backup_wait_reason(*described) : ""; !reason.empty())
    print_error(arn + ": " + reason);
}

int create_backup(const BackupCommand& command, ServiceClient& client) {
  const auto answer = client.call("CreateBackup", object_of({{"TableName", command.table}, {"BackupName", command.name}}));
  if (!answer.ok()) return fail_with(answer.error());
  const std::string arn = text_in(*answer, {"BackupDetails", "BackupArn"});
  for (os::Retry poll(client::kStatusPolls);; poll.wait()) {
    const auto described = client.call("DescribeBackup", object_of({{"BackupArn", arn}}));
    if (!described.ok()) return fail_with(described.error());
    if (text_in(*described, {"BackupDescription", "BackupDetails", "BackupStatus"}) == "AVAILABLE") {
      if (command.json) return print_json(*described);
      std::printf("%s\n", arn.c_str());
      return 0;
    }
    client.report_wait(backup_wait_reason(*described));
  }
}

// In seconds since 1970.
std::optional<double> backup_time(const api::json::Value& backup) {
  double seconds = 0;
  const auto value = api::json::member(backup, "BackupCreationDateTime");
  if (!value || value->get_double().get(seconds) != simdjson::SUCCESS) return std::nullopt;
  return seconds;
}

std::string backup_time_text(std::optional<double> seconds) {
  return seconds ? policy::iso_time(static_cast<int64_t>(*seconds)) : "-";
}

int list_backups(const BackupCommand& command, ServiceClient& client) {
  std::vector<std::vector<std::string>> rows{{"STATUS", "TABLE", "NAME", "ARN", "CREATED", "BYTES"}};
  std::string summaries;
  std::string fields;
  api::json::Writer out(fields);
  out.key("BackupType").string("ALL");
  if (!command.table.empty()) out.key("TableName").string(command.table);
  for (Pager pager(client, "ListBackups"); !pager.done();) {
    const auto body = pager.next(fields);
    if (!body) return fail_with(body.error());
    for (const api::json::Value& backup : objects_field(*body, "BackupSummaries")) {
      summaries += (summaries.empty() ? "" : ",") + simdjson::minify(backup);
      auto& row = rows.emplace_back();
      for (const char* name : {"BackupStatus", "TableName", "BackupName", "BackupArn"})
        row.push_back(text_field(backup, name).value_or(""));
      row.push_back(backup_time_text(backup_time(backup)));
      row.push_back(std::to_string(api::json::number_field(backup, "BackupSizeBytes").value_or(0)));
      if (row[0] == "CREATING") report_waiting_backup(row[3], client);
    }
  }
  if (command.json) return print_json("[" + summaries + "]");
  if (command.aligned || ::isatty(STDOUT_FILENO) != 0) {
    std::fputs(columns(rows).c_str(), stdout);
    return 0;
  }
  // Scripts read these four fields, without a header.
  for (auto row = rows.begin() + 1; row != rows.end(); ++row)
    std::printf("%-9s %-20s %-20s %s\n", printable((*row)[0]).c_str(), printable((*row)[1]).c_str(), printable((*row)[2]).c_str(),
                printable((*row)[3]).c_str());
  return 0;
}

struct MatchingBackup {
  std::string arn;
  double time = 0;
  bool is_named = false;  // it has the name itself, and not only its table
  bool is_available = false;
  bool is_final = false;  // made when its table was deleted
};

// Oldest first. A backup is named after its table by default, so a user who gives a name may mean either.
std::vector<MatchingBackup> find_matching_backups(const BackupCommand& command, ServiceClient& client) {
  std::vector<MatchingBackup> found;
  for (Pager pager(client, "ListBackups"); !pager.done();) {
    const auto body = pager.next(R"("BackupType":"ALL")");
    if (!body.ok()) return {};
    for (const api::json::Value& backup : objects_field(*body, "BackupSummaries")) {
      const bool is_named = text_field(backup, "BackupName") == command.source;
      const auto time = backup_time(backup);
      if (!time || (!is_named && text_field(backup, "TableName") != command.source)) continue;
      found.push_back({text_field(backup, "BackupArn").value_or(""), *time, is_named,
                       text_field(backup, "BackupStatus") == "AVAILABLE", text_field(backup, "BackupType") == "SYSTEM"});
    }
  }
  std::ranges::stable_sort(found, {}, &MatchingBackup::time);
  return found;
}

// Continues the refusal of a point-in-time restore. A backup from after --at would bring back what the user wants to undo.
std::string backup_advice(const BackupCommand& command, std::vector<MatchingBackup> backups) {
  const auto at = model::to_number<double>(command.time);
  std::erase_if(backups, [&](const MatchingBackup& one) { return at && one.time > *at; });
  if (backups.empty()) return "; all its backups are from after that time";
  const MatchingBackup& newest = backups.back();
  return std::string("; the newest backup") + (at ? " up to that time" : "") + " is from " + backup_time_text(newest.time) +
         (newest.is_available ? ": run" : ": once `stator backup list` shows it as AVAILABLE, run") + " `stator backup restore " +
         shell_quoted(newest.arn) + " " + shell_quoted(command.table) + "`";
}

// A backup of another cluster may name a key that this one lacks. `restored` is the response of DescribeTable.
void tell_if_key_was_replaced(const BackupCommand& command, ServiceClient& client, const std::string& restored) {
  if (!text_in(restored, {"Table", "SSEDescription", "KMSMasterKeyArn"}).ends_with(api::kManagedKey)) return;
  const auto backup = client.call("DescribeBackup", object_of({{"BackupArn", command.source}}));
  if (!backup.ok()) return;
  const std::string key =
      text_in(*backup, {"BackupDescription", "SourceTableFeatureDetails", "SSEDescription", "KMSMasterKeyArn"});
  if (!key.empty() && !key.ends_with(api::kManagedKey) && !key.ends_with(api::kManagedKeyAlias))
    tell_key_is_replaced(command.table, key);
}

// The API restores only existing tables to a time, so the history of a deleted one has to be read from the archive.
std::string deleted_history_advice(const BackupCommand& command, const std::vector<MatchingBackup>& backups) {
  const auto at = model::to_number<double>(command.time);
  if (std::ranges::none_of(backups, [&](const MatchingBackup& one) { return at && one.is_final && one.time > *at; })) return {};
  return "; to restore the deleted table from its history, run `stator restore --from ARCHIVE --table " +
         shell_quoted(command.source) + " --at " + backup_time_text(at) + " --into " + shell_quoted(command.table) + "`";
}

int restore_table(const BackupCommand& command, ServiceClient& client) {
  const bool from_backup = command.source.starts_with("arn:");
  std::string body;
  api::json::Writer out(body);
  out.begin_object().key("TargetTableName").string(command.table);
  out.key(from_backup ? "BackupArn" : "SourceTableName").string(command.source);
  if (!from_backup && command.time.empty()) out.key("UseLatestRestorableTime").boolean(true);
  if (!from_backup && !command.time.empty()) out.key("RestoreDateTime").raw(command.time);
  out.end_object();
  const auto answer = client.call(from_backup ? "RestoreTableFromBackup" : "RestoreTableToPointInTime", body);
  const std::string refusal = answer.ok() ? "" : answer.error().type;
  const bool may_mean_backup = refusal == "PointInTimeRecoveryUnavailableException" || refusal == "TableNotFoundException";
  const auto backups = may_mean_backup && !from_backup ? find_matching_backups(command, client) : std::vector<MatchingBackup>();
  // A final backup has a name of its own, so it does not make the name of the user's only backup ambiguous.
  const auto named = std::ranges::find_if(backups, &MatchingBackup::is_named);
  const auto is_rival = [&](const MatchingBackup& one) { return &one != &*named && (one.is_named || !one.is_final); };
  if (command.time.empty() && named != backups.end() && named->is_available && std::ranges::none_of(backups, is_rival)) {
    print_error("restoring the backup of " + backup_time_text(named->time) + ", " + named->arn);
    BackupCommand by_arn = command;
    by_arn.source = named->arn;
    return restore_table(by_arn, client);
  }
  if (!backups.empty())
    return print_error(answer.error().message + deleted_history_advice(command, backups) + backup_advice(command, backups));
  if (!answer.ok()) return fail_with(answer.error());
  const auto has_ended = [](const client::DescribedTable& table) { return !table.ok() || client::is_active(table); };
  const auto table = client::await_table(client, command.table, os::Retry(client::kStatusPolls), has_ended);
  if (!table.ok()) return fail_with(table.error());
  if (from_backup) tell_if_key_was_replaced(command, client, table->json);
  return command.json ? print_json(table->json) : 0;
}

int delete_listed_backup(const BackupCommand& command, ServiceClient& client) {
  const auto answer = client.call("DeleteBackup", object_of({{"BackupArn", command.source}}));
  if (!answer.ok()) return fail_with(answer.error());
  return command.json ? print_json(*answer) : 0;
}

int cancel_jobs(const BackupCommand& command, ServiceClient& client) {
  const bool names_backup = command.table.starts_with("arn:") && command.table.find("/backup/") != std::string::npos;
  const auto answer = names_backup ? client.call("CancelBackup", object_of({{"BackupArn", command.table}}))
                                   : client.call("CancelJobs", object_of({{"TableName", command.table}}));
  if (!answer.ok() && answer.error().type == "UnknownOperationException")
    return print_error("the server does not know this command: it has to be Stator 0.2.0 or later");
  if (!answer.ok()) return fail_with(answer.error());
  if (command.json) return print_json(*answer);
  api::json::Parser parser;
  const auto body = parser.parse(*answer);
  const uint64_t jobs = body.ok() ? api::json::number_field(*body, "Cancelled").value_or(0) : 0;
  std::printf("jobs cancelled: %s\n", std::to_string(jobs).c_str());
  return 0;
}

int verify_archive(const BackupCommand& command) {
  const auto store = open_archive_store(command.archive, command.s3, command.master_key, environment_variable);
  if (!store) return fail_with({{}, store.error()});
  size_t sound = 0, damaged = 0;
  std::string json;
  api::json::Writer out(json);
  out.begin_array();
  const auto done = archive::verify(**store, [&](const archive::Finding& finding) {
    ++(finding.sound ? sound : damaged);
    if (command.json) {
      out.begin_object().key("ok").boolean(finding.sound).key("text").string(finding.text).end_object();
      return;
    }
    std::printf("%s %s\n", finding.sound ? "ok     " : "DAMAGED", printable(finding.text).c_str());
    std::fflush(stdout);
  });
  if (!done) return fail_with({{}, done.error().text()});
  if (sound + damaged == 0) return fail_with({{}, command.archive + " has no backups"});
  out.end_array();
  if (command.json) print_json(json);
  return damaged == 0 ? 0 : 1;
}

// It never turns encryption off.
int init_archive(const BackupCommand& command) {
  const auto store = open_archive_store(command.archive, command.s3, command.master_key, environment_variable);
  if (!store) return fail_with({{}, store.error()});
  const auto before = (*store)->label();
  const archive::Label label{command.encrypt || (before && before->value_or(archive::Label{}).encrypted),
                             model::Stamp{os::system_clock_micros()}};
  if (const auto written = (*store)->write_label(label); !written) return fail_with({{}, written.error().text()});
  const auto after = (*store)->label();
  if (!after) return fail_with({{}, after.error().text()});
  const bool encrypted = after->value_or(label).encrypted;
  if (command.json) {
    std::string json;
    api::json::Writer(json)
        .begin_object()
        .key("archive")
        .string(command.archive)
        .key("encrypted")
        .boolean(encrypted)
        .end_object();
    return print_json(json);
  }
  std::printf("%s is an archive; new objects are %s\n", command.archive.c_str(), encrypted ? "encrypted" : "not encrypted");
  return 0;
}

int print_import_errors(const BackupCommand& command) {
  const auto store = open_archive_store(command.archive, command.s3, command.master_key, environment_variable);
  if (!store) return fail_with({{}, store.error()});
  const std::string id = command.source.substr(command.source.rfind('/') + 1);
  const auto report = (*store)->get(archive::import_errors_name(id));
  if (!report && report.error().code == storage::ErrorCode::kNotFound)
    return fail_with({{}, command.archive + " has no error report of the import " + id});
  if (!report) return fail_with({{}, report.error().text()});
  std::fputs(printable_json(*report).c_str(), stdout);
  return 0;
}

}  // namespace

int run_backup(const BackupCommand& command) {
  if (command.verb == BackupVerb::kImportErrors) return print_import_errors(command);
  if (command.verb == BackupVerb::kVerify) return verify_archive(command);
  if (command.verb == BackupVerb::kInit) return init_archive(command);
  const auto server = find_server(command.service);
  if (!server) return print_message(server.error());
  ServiceClient client(*server);
  if (command.verb == BackupVerb::kCreate) return create_backup(command, client);
  if (command.verb == BackupVerb::kRestore) return restore_table(command, client);
  if (command.verb == BackupVerb::kDelete) return delete_listed_backup(command, client);
  return command.verb == BackupVerb::kCancel ? cancel_jobs(command, client) : list_backups(command, client);
}

}  // namespace stator::cli
