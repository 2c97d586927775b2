// What the name or the first look at a project's file says about its use for --init. Pure.
#pragma once

#include <cstdint>
#include <filesystem>
#include <initializer_list>
#include <string>
#include <string_view>

namespace stator::server {

enum class Mention : uint8_t {
  kNone,
  kIndirect,  // the file may lead to tables, so it is read; an error in it is only a warning
  kTable
};

Mention mention_in(const std::filesystem::path& file, std::string_view text);

bool has_extension(const std::filesystem::path& file, std::initializer_list<std::string_view> extensions);
bool has_definition_extension(const std::filesystem::path& file);
// Names that are commonly given to `terraform plan -out`. Other files have them too.
bool is_named_like_plan(const std::filesystem::path& file);
// The table that a data file is named after; empty if it has no extension of one.
std::string table_of_data_file(std::filesystem::path file);
// The same for a file that may have items in a form that cannot be read, such as orders.xlsx or orders.csv.txt.
std::string table_of_unreadable_file(std::filesystem::path file);
// JSON files that most projects have, and that need no warning.
bool is_tool_file(const std::filesystem::path& file);
// Whether a JSON file is one object, and not a tool's wrapper around items. Projects have many such files.
bool is_single_json_object(std::string_view text);
// The same for names that differ only in case or in a plural's s.
std::string loose_table_name(const std::string& name);
// The file that `sam` or `serverless` deploys unless it is told otherwise.
bool is_default_template(const std::filesystem::path& file);

}  // namespace stator::server
