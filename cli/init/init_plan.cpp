// A JSON file may define tables or hold items, so its content decides. Other files go by their extension.
#include "cli/init/init_plan.h"

#include <algorithm>
#include <filesystem>

#include "api/imports/encoding.h"
#include "cli/settings/aws_settings.h"

namespace stator::cli {
namespace {

using InitPath = std::filesystem::path;

bool has_extension(const InitPath& file, std::initializer_list<std::string_view> extensions) {
  std::string extension = file.extension().string();
  std::ranges::transform(extension, extension.begin(), [](unsigned char c) { return static_cast<char>(std::tolower(c)); });
  return std::ranges::find(extensions, extension) != extensions.end();
}

// The table that a data file is named after; empty if it has no extension of one.
std::string table_of_data_file(InitPath file) {
  if (has_extension(file, {".gz", ".zst"})) file.replace_extension();
  return has_extension(file, {".json", ".jsonl", ".ndjson", ".csv", ".tsv", ".ion"}) ? file.stem().string() : "";
}

model::Result<std::vector<InitPath>, std::string> files_of_init_folder(const InitPath& folder) {
  std::error_code error;
  // What `cdk synth` wrote has other JSON files beside its templates.
  const bool of_cdk = std::filesystem::exists(folder / "cdk.out", error);
  std::vector<InitPath> files;
  for (std::filesystem::directory_iterator entry(folder, error), end; !error && entry != end; entry.increment(error)) {
    const std::string name = entry->path().filename().string();
    std::error_code unreadable;
    if (name.starts_with('.') || entry->is_directory(unreadable) || (of_cdk && !name.ends_with(".template.json"))) continue;
    files.push_back(entry->path());
  }
  if (error) return model::Failure(folder.string() + ": " + error.message());
  std::ranges::sort(files);
  return files;
}

// A null node if it is a JSON file that defines no tables.
imports::Result<TemplateNode> read_definition_file(const InitPath& file, bool may_hold_items) {
  std::error_code error;
  const auto size = std::filesystem::file_size(file, error);
  if (error) return imports::problem(0, error.message());
  if (size > kTemplateBytesMax) {
    if (may_hold_items) return TemplateNode{};
    return imports::problem(0, "a file that defines tables may have at most 4 MiB");
  }
  const auto bytes = read_text_file(file.string());
  if (!bytes) return imports::problem(0, "cannot be read");
  const auto text = imports::unicode_text(*bytes);
  const auto mentions = [&](std::string_view word) { return text && text->find(word) != std::string::npos; };
  if (may_hold_items && !mentions("\"KeySchema\"") && !mentions("\"Resources\"")) return TemplateNode{};
  if (!text) return model::Failure(text.error());
  auto document = parse_template(*text);
  if (!document || defines_tables(*document)) return document;
  if (may_hold_items) return TemplateNode{};
  return imports::problem(0, "neither a request of CreateTable, with a KeySchema, nor a template, with Resources");
}

InitTable* find_planned(InitPlan& plan, std::string_view name) {
  const auto found =
      std::ranges::find(plan, name, [](const InitTable& table) -> std::string_view { return table.definition.name; });
  return found == plan.end() ? nullptr : &*found;
}

model::Result<void, std::string> add_tables(InitPlan& plan, const std::string& file, const TemplateNode& document) {
  auto tables = read_table_definitions(document);
  if (!tables) return model::Failure(located(file, tables.error()));
  for (TableDefinition& table : *tables) {
    if (const InitTable* first = find_planned(plan, table.name))
      return model::Failure(located(file, {table.line, "the table " + table.name + " is defined in " + first->file + " too"}));
    plan.push_back({file, std::move(table), {}});
  }
  return {};
}

}  // namespace

std::string located(const std::string& file, const imports::Problem& problem) {
  return file + (problem.line == 0 ? "" : ":" + std::to_string(problem.line)) + ": " + problem.text;
}

model::Result<InitPlan, std::string> read_init_plan(const std::string& path) {
  std::error_code error;
  const bool is_folder = std::filesystem::is_directory(path, error);
  const auto files = is_folder ? files_of_init_folder(path) : std::vector<InitPath>{path};
  if (!files) return model::Failure(files.error());
  InitPlan plan;
  struct DataFile {
    InitPath path;
    imports::Problem unless_named;  // the error if no table has its name
  };
  std::vector<DataFile> data;
  for (const InitPath& file : *files) {
    const std::string table = is_folder ? table_of_data_file(file) : "";
    imports::Problem problem{0, "no file beside it defines a table named " + imports::excerpt(table)};
    if (!is_folder || has_extension(file, {".json", ".yaml", ".yml", ".template"})) {
      const auto document = read_definition_file(file, !table.empty());
      if (!document && table.empty()) return model::Failure(located(file.string(), document.error()));
      if (!document) problem = document.error();
      if (document && !document->is(TemplateNode::Kind::kNull)) {
        if (auto added = add_tables(plan, file.string(), *document); !added) return model::Failure(added.error());
        continue;
      }
    }
    if (!table.empty()) data.push_back({file, std::move(problem)});
  }
  // A definition with a syntax error is the cause if its table's data file is left over too.
  std::ranges::stable_partition(data, [](const DataFile& file) { return file.unless_named.line != 0; });
  for (const DataFile& file : data) {
    InitTable* table = find_planned(plan, table_of_data_file(file.path));
    if (table == nullptr) return model::Failure(located(file.path.string(), file.unless_named));
    table->data_files.push_back(file.path.string());
  }
  for (const InitPath& file : *files) {
    const InitTable* table = find_planned(plan, file.stem().string());
    if (table != nullptr && table->data_files.empty() &&
        has_extension(file, {".txt", ".xls", ".xlsx", ".ods", ".parquet", ".zip"}))
      return model::Failure(file.string() + ": items are read from .csv, .tsv, .json, .jsonl, .ndjson and .ion: save it as one");
  }
  if (plan.empty()) return model::Failure(path + ": no table is defined there, by a request of CreateTable or by a template");
  return plan;
}

}  // namespace stator::cli
