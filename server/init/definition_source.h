// DefinitionSource: what one file contributes to the plan of --init, before the files are weighed against each other. Pure.
#pragma once

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "server/init/table_definitions.h"

namespace stator::server {

// A file that has been read, or that would be if the user chose it.
struct DefinitionSource {
  std::string file;
  std::string choice;  // the option that chooses it among the stacks of the CDK
  std::vector<TableDefinition> tables;
  std::vector<StreamFunction> foreign_functions;
  std::string error;
  std::vector<std::string> warnings;
  bool is_definition = false;  // else it may be a data file
  bool is_service = false;     // the main file of a service of the Serverless Framework
  bool is_terraform = false;
  bool is_supplement = false;  // it only adds tables to those of other plans, and takes no data file from them
};

constexpr size_t kAmbiguousTable = SIZE_MAX;

// The names that data files may have, with the positions of their tables in the plan.
struct DataFileNames {
  // `addresses` are the aliases that come from Terraform's modules. Files of other kinds have such names too.
  std::map<std::string, size_t> names, aliases, addresses;

  void add(const TableDefinition& table, size_t position, bool is_terraform) {
    names[table.name] = position;
    for (size_t i = 0; i < table.aliases.size(); ++i) {
      const auto known = (is_terraform && i != 0 ? addresses : aliases).emplace(table.aliases[i], position).first;
      if (known->second != position) known->second = kAmbiguousTable;
    }
  }
  [[nodiscard]] std::optional<size_t> find(const std::string& name) const {
    for (const auto* known : {&names, &aliases, &addresses}) {
      if (const auto found = known->find(name); found != known->end()) return found->second;
    }
    return std::nullopt;
  }
};

// A file that another one refers to counts only as a part of that one. A service that lends a value is still a service.
inline std::vector<DefinitionSource> take_included_sources(std::vector<DefinitionSource>& sources,
                                                           const std::set<std::string>& included) {
  const auto rest = std::ranges::stable_partition(
      sources, [&](const DefinitionSource& source) { return source.is_service || !included.contains(source.file); });
  std::vector<DefinitionSource> parts(std::make_move_iterator(rest.begin()), std::make_move_iterator(rest.end()));
  sources.erase(rest.begin(), rest.end());
  return parts;
}

// Drops the last source's error, and those of its tables that another source has. Returns a warning for each.
inline std::vector<std::string> make_last_source_yield(std::vector<DefinitionSource>& sources) {
  DefinitionSource& last = sources.back();
  std::vector<std::string> warnings;
  if (!last.error.empty()) warnings.push_back(std::exchange(last.error, {}) + "; the file is skipped");
  std::map<std::string_view, std::string> origins;
  for (size_t i = 0; i + 1 < sources.size(); ++i) {
    for (const TableDefinition& table : sources[i].tables) origins.emplace(table.name, table.origin);
  }
  std::erase_if(last.tables, [&](const TableDefinition& table) {
    const auto first = origins.find(table.name);
    if (first == origins.end()) return false;
    warnings.push_back(table.origin + ": the table " + table.name + " is defined in " + first->second +
                       " too, and that definition is used");
    return true;
  });
  return warnings;
}

}  // namespace stator::server
