// Items are copied from the pages of a consistent Scan without being decoded, unless they become plain JSON.
#include "cli/data/export_command.h"

#include <cstdio>
#include <filesystem>

#include "api/imports/problem.h"
#include "api/json_fields.h"
#include "cli/client/server.h"
#include "cli/cluster/remote/server_search.h"
#include "cli/data/page_items.h"
#include "cli/data/plain_json.h"
#include "cli/data/table_command.h"
#include "cli/options/output_file.h"
#include "client/pager.h"
#include "client/table_description.h"
#include "server/init/table_calls.h"
#include "server/output/terminal.h"

namespace stator::cli {
namespace {

using ExportedCount = model::Result<uint64_t, std::string>;

OutputOptions export_file_options(const ExportCommand& command) {
  return {OutputFormat::kJson, os::kUsualFileMode, command.force};
}

ExportedCount append_exported_lines(const api::json::Value& page, bool plain_json, std::string& lines) {
  if (!plain_json) {
    const auto items = api::json::objects_field(page, "Items");
    for (const api::json::Value& item : items)
      lines.append(R"({"Item":)").append(printable_json(simdjson::minify(item))).append("}\n");
    return items.size();
  }
  const auto items = read_page_items(page);
  if (!items) return model::Failure(items.error());
  for (const model::Item& item : *items) {
    std::string line;
    api::json::Writer out(line);
    write_plain_json(item, out);
    lines.append(printable_json(line)).push_back('\n');
  }
  return items->size();
}

ExportedCount export_items(ServiceClient& client, const ExportCommand& command, OutputFile& file) {
  uint64_t count = 0;
  for (Pager pager(client, "Scan"); !pager.done();) {
    const auto page = pager.next(consistent_read_of(command.table));
    if (!page) return model::Failure(table_error_text(command.table, page.error()));
    std::string lines;
    const ExportedCount added = append_exported_lines(*page, command.plain_json, lines);
    if (!added) return model::Failure(added.error());
    count += *added;
    if (pager.done() && count == 0 && !command.plain_json)
      lines = "[]\n";  // import refuses an empty input, which is what a failed command leaves in a pipe
    if (const auto written = file.write(lines); !written) return model::Failure(written.error());
  }
  if (const auto committed = file.commit(); !committed) return model::Failure(committed.error());
  return count;
}

// Returns the response of DescribeTable, with the settings that it lacks as `stator init` reads them.
std::string exported_definition(const std::string& description, const TableState& state) {
  api::json::Parser parser;
  const auto body = parser.parse(description);
  const auto table = body ? api::json::member(*body, "Table") : std::nullopt;
  if (!table || !table->is_object()) return description;
  if (!state.time_to_live || !state.recovery)
    print_error("warning: the definition may lack time to live and recovery, which the server did not describe");
  std::string json;
  api::json::Writer out(json);
  out.begin_object().key("Table").begin_object();
  for (const auto field : api::json::object_of(*table)) {
    // Every table has this field, and `stator init` would warn that it ignores it.
    if (field.key != "WarmThroughput") out.key(field.key).raw(simdjson::minify(field.value));
  }
  if (const std::string attribute = state.time_to_live.value_or(""); !attribute.empty())
    out.key("TimeToLiveSpecification")
        .begin_object()
        .key("AttributeName")
        .string(attribute)
        .key("Enabled")
        .boolean(true)
        .end_object();
  if (state.recovery == true)
    out.key("PointInTimeRecoverySpecification").begin_object().key("PointInTimeRecoveryEnabled").boolean(true).end_object();
  out.end_object().end_object();
  return printable_json(json) + "\n";
}

// The definition comes last, because `stator init` would take one without items for an empty table.
ExportedCount export_to_folder(ServiceClient& client, const ExportCommand& command) {
  const auto state = read_table_state(client, command.table);
  if (!state) return model::Failure(table_error_text(command.table, state.error()));
  const auto description = describe_table(client, command.table);  // the state has lost the types of its values
  if (!description) return model::Failure(table_error_text(command.table, description.error()));
  const std::string stem = command.file / std::filesystem::path(command.table).filename();  // an ARN ends with /NAME
  const std::string definition = stem + kExportedDefinitionExtension;
  const OutputOptions options = export_file_options(command);
  if (const auto checked = check_output_file(definition, options); !checked) return model::Failure(checked.error());
  std::error_code error;
  std::filesystem::create_directories(command.file, error);
  if (error) return model::Failure(command.file + " cannot be written: " + error.message());
  auto file = open_output_file(stem + ".jsonl", options);
  if (!file) return model::Failure(file.error());
  ExportedCount count = export_items(client, command, *file);
  if (!count) return count;
  const auto written = write_output_file(definition, exported_definition(description->json, *state), options);
  return written ? count : model::Failure(written.error());
}

int export_all_tables(ServiceClient& client, ExportCommand command) {
  const auto tables = list_all_tables(client);
  if (!tables) return print_error("export: " + tables.error());
  if (tables->empty()) return print_error("export: the server has no tables");
  // A refusal must not leave a folder that mixes two exports.
  for (const std::string& table : *tables) {
    for (const char* extension : {".jsonl", kExportedDefinitionExtension}) {
      if (const auto checked = check_output_file(command.file + table + extension, export_file_options(command)); !checked)
        return print_error("export: " + checked.error());
    }
  }
  std::string json;
  api::json::Writer out(json);
  out.begin_object().key("tables").begin_array();
  for (const std::string& table : *tables) {
    command.table = table;
    const auto count = export_to_folder(client, command);
    if (!count) return print_error("export: " + count.error());
    out.begin_object().key("table").string(table).key("items").integer(*count).end_object();
    if (!command.json)
      std::puts(printable(table + ": " + imports::counted(*count, "item", "items") + " written to " + command.file).c_str());
  }
  out.end_array().end_object();
  return command.json ? print_json(json) : 0;
}

int report_export(const ExportCommand& command, const ExportedCount& count) {
  if (!count) return print_error("export: " + count.error());
  std::string json;
  api::json::Writer(json).begin_object().key("table").string(command.table).key("items").integer(*count).end_object();
  if (command.json) return print_json(json);
  std::printf("%s written to %s\n", imports::counted(*count, "item", "items").c_str(), printable(command.file).c_str());
  return 0;
}

}  // namespace

int run_export(const ExportCommand& command) {
  const auto server = find_server(command.service);
  if (!server) return print_message(server.error());
  ServiceClient client(*server, Retries::kBulk);
  if (command.table.empty()) return export_all_tables(client, command);
  std::error_code ignored;
  if (command.file != "-" && (command.file.ends_with('/') || std::filesystem::is_directory(command.file, ignored)))
    return report_export(command, export_to_folder(client, command));
  if (const auto named = check_output_name(command.file, OutputFormat::kJson); !named) {
    return print_error("export: " + named.error() +
                       "; for CSV, use `stator sql -o csv`, and to compress it, `stator export TABLE | gzip`");
  }
  auto file = open_output_file(command.file, export_file_options(command));
  if (!file) return print_error("export: " + file.error());
  const ExportedCount count = export_items(client, command, *file);
  return count && file->is_standard_output() ? 0 : report_export(command, count);
}

}  // namespace stator::cli
