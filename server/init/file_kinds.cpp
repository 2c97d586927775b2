// Extensions count in any case.
#include "server/init/file_kinds.h"

#include <algorithm>

#include "model/text.h"
#include "server/init/template_context.h"

namespace stator::server {

Mention mention_in(const std::filesystem::path& file, std::string_view text) {
  const auto has = [&](std::string_view word) { return text.find(word) != std::string_view::npos; };
  const bool is_json = has_extension(file, {".json"});
  if (mentions_table_type(text) || has("\nKeySchema:") || (is_json && (has("\"KeySchema\"") || has("\"KeyAttributes\""))))
    return Mention::kTable;
  const bool may_lead =
      has("KeySchema") || mentions_nested_stack_type(text) || has("AWS::Include") || has("StartingPosition") ||
      (file.stem() == "serverless" && (has("resources") || has("constructs") || has("additionalStacks") || has("stream")));
  return may_lead ? Mention::kIndirect : Mention::kNone;
}

bool has_extension(const std::filesystem::path& file, std::initializer_list<std::string_view> extensions) {
  return std::ranges::count(extensions, model::lower_case(file.extension().string())) != 0;
}

bool has_definition_extension(const std::filesystem::path& file) {
  return has_extension(file, {".json", ".yaml", ".yml", ".template", ".tfstate"});
}

bool is_named_like_plan(const std::filesystem::path& file) {
  return has_extension(file, {".out", ".tfplan"}) || file.filename().string().starts_with("tfplan");
}

std::string table_of_data_file(std::filesystem::path file) {
  if (has_extension(file, {".gz", ".zst"})) file.replace_extension();
  return has_extension(file, {".json", ".jsonl", ".ndjson", ".csv", ".tsv", ".ion"}) ? file.stem().string() : "";
}

std::string table_of_unreadable_file(std::filesystem::path file) {
  const bool is_known = has_extension(
      file, {".txt", ".xls", ".xlsx", ".ods", ".numbers", ".parquet", ".yaml", ".yml", ".xml", ".zip", ".7z", ".xz", ".bz2"});
  const std::string inner = table_of_data_file(file.replace_extension());
  return !inner.empty() ? inner : is_known ? file.filename().string() : "";
}

bool is_tool_file(const std::filesystem::path& file) {
  const std::string name = file.filename().string();
  const auto begins = [&](std::string_view start) { return name.starts_with(start); };
  const auto starts = {"package", "tsconfig", "jsconfig", "cdk.", "composer.", "env.", "serverless", "cloudformation-template-"};
  return name.ends_with(".json") && std::ranges::any_of(starts, begins);
}

bool is_single_json_object(std::string_view text) {
  const auto has = [&](std::string_view word) { return text.find(word) != std::string_view::npos; };
  return text.starts_with('{') && !has("\n{") && !has("\"Items\"") && !has("\"items\"") && !has("\"PutRequest\"");
}

std::string loose_table_name(const std::string& name) {
  return model::lower_case(name.substr(0, name.size() - (name.ends_with('s') ? 1 : 0)));
}

bool is_default_template(const std::filesystem::path& file) {
  return (file.stem() == "template" || file.stem() == "serverless") && has_extension(file, {".yaml", ".yml"});
}

}  // namespace stator::server
