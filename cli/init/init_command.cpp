// Data files are read to their end, so that their mistakes are found too.
#include "cli/init/init_command.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cstdio>

#include "api/json.h"
#include "cli/client/table_summary.h"
#include "cli/init/init_apply.h"
#include "server/init/init_plan.h"
#include "server/init/table_loader.h"
#include "server/init/table_policies.h"
#include "server/output/terminal.h"

namespace stator::cli {
namespace {

struct PreviewedTable {
  const InitTable& planned;
  std::vector<uint64_t> items;  // of each data file
};

std::string preview_text(const PreviewedTable& previewed) {
  const TableDefinition& table = previewed.planned.definition;
  const TemplateNode& request = table.request;
  std::string text = printable(table.name + "  (" + table.origin + ")") + "\n";
  text += table_summary(state_of_definition(table));
  const auto add = [&](std::string_view label, const std::string& value) { text += summary_line(label, value); };
  for (const TemplateNode& tag : request["Tags"].elements) add("tag", tag["Key"].text + "=" + tag["Value"].text);
  add("table policy", policy_of(table, api::PolicyOwner::kTable).empty() ? "" : "yes");
  add("stream policy", table.stream_policy.empty() ? "" : "yes");
  add("also known as", fmt::format("{}", fmt::join(table.aliases, ", ")));
  add("ignored", fmt::format("{}", fmt::join(table.ignored, ", ")));
  for (size_t i = 0; i < previewed.items.size(); ++i)
    add("items", fmt::format("{} from {}", previewed.items[i], previewed.planned.data_files[i]));
  return text;
}

std::string preview_json(const std::vector<PreviewedTable>& tables, const std::vector<api::Trigger>& triggers,
                         const DataFileRemarks& remarks) {
  std::string text;
  api::json::Writer out(text);
  const auto write_texts = [&](std::string_view name, const std::vector<std::string>& texts) {
    out.key(name).begin_array();
    for (const std::string& one : texts) out.string(printable(one));
    out.end_array();
  };
  out.begin_object().key("tables").begin_array();
  for (const auto& [planned, items] : tables) {
    const TableDefinition& table = planned.definition;
    out.begin_object().key("name").string(table.name).key("defined_in").string(printable(table.origin));
    out.key("CreateTable").raw(request_json(table.request));
    if (!table.time_to_live.is_null()) out.key("UpdateTimeToLive").raw(request_json(table.time_to_live));
    if (!table.recovery.is_null()) out.key("UpdateContinuousBackups").raw(request_json(table.recovery));
    if (!table.stream_policy.empty()) out.key("stream_policy").string(table.stream_policy);
    write_texts("aliases", table.aliases);
    write_texts("ignored", table.ignored);
    out.key("data_files").begin_array();
    for (size_t i = 0; i < items.size(); ++i) {
      out.begin_object().key("path").string(printable(planned.data_files[i]));
      out.key("items").integer(items[i]).end_object();
    }
    out.end_array().end_object();
  }
  out.end_array();
  out.key("triggers").begin_array();
  for (const api::Trigger& trigger : triggers) out.raw(api::trigger_json(trigger));
  out.end_array();
  write_texts("notes", remarks.notes);
  write_texts("warnings", remarks.warnings);
  out.end_object();
  return text;
}

}  // namespace

int run_init(const InitCommand& command, const Environment& environment) {
  auto plan = read_init_plan(command.config, environment);
  if (!plan) return print_error("init: " + plan.error());
  std::vector<PreviewedTable> tables;
  DataFileRemarks remarks{{}, plan->warnings};
  std::map<std::string, DataFileRemarks> by_table;
  for (const InitTable& planned : plan->tables) {
    DataFileRemarks& own = by_table[planned.definition.name];
    auto counts = check_data_files(planned, own);
    if (!counts) return print_error("init: " + counts.error());
    remarks.notes.insert(remarks.notes.end(), own.notes.begin(), own.notes.end());
    remarks.warnings.insert(remarks.warnings.end(), own.warnings.begin(), own.warnings.end());
    tables.push_back({planned, std::move(*counts)});
  }
  if (!command.dry_run) return apply_project(command, *plan, by_table, environment);
  if (command.json) return print_json(preview_json(tables, plan->triggers, remarks));
  for (const std::string& note : remarks.notes) std::fprintf(stderr, "note: %s\n", printable(note).c_str());
  for (const std::string& warning : remarks.warnings) std::fprintf(stderr, "warning: %s\n", printable(warning).c_str());
  for (const PreviewedTable& table : tables)
    std::printf("%s%s", &table == &tables.front() ? "" : "\n", preview_text(table).c_str());
  for (const api::Trigger& trigger : plan->triggers)
    std::printf("\nThe trigger %s calls %s\n", trigger.name.c_str(), printable(trigger.webhook).c_str());
  std::fflush(stdout);
  compare_project(command, *plan, environment);
  return 0;
}

}  // namespace stator::cli
