// The definition of a table that is copied: the checks before the first write, and the creation of the target. The calls block.
#pragma once

#include <optional>
#include <string>

#include "cli/copy/copy_command.h"
#include "cli/copy/copy_state.h"
#include "client/table_description.h"
#include "server/init/table_steps.h"

namespace stator::cli {

struct CopiedTable {
  std::string name;
  TableDescription description;  // of the source
  TableState source;
  std::optional<TableState> target;  // nothing if it does not exist
};

// Returns TableDescription::identity.
std::string identity_of(const TemplateNode& table);

uint64_t estimated_items(const TableState& state);

// Fails if the side's URLs lead to different tables. `identity` is empty if it has no such table. Nodes that are down are
// skipped.
CopyResult<> check_urls_agree(const CopyClient& side, const std::string& name, const std::string& identity);

// Describes both sides. Fails if the source is missing, the keys differ, or a write to the target would reach the source.
CopyResult<CopiedTable> inspect_copied_table(CopyClients& clients, const std::string& name);

// Returns CopyProgress::target_address.
std::string copy_target_address(const CopyCommand& command);

CopyResult<bool> target_has_items(CopyClient& target, const std::string& name);

// Returns the progress to continue from: `saved`, or a new one if that is of other tables. Writes nothing.
// REQUIRES: CopyGuard::check() has passed.
CopyResult<CopyProgress> plan_table_copy(CopyClients& clients, const CopiedTable& table, const CopyCommand& command,
                                         const CopyProgress& saved);

// Creates the target if `state` says so, prints what it lacks, and records it in both arguments. It can be repeated after a kill.
CopyResult<> prepare_copy_target(CopyClients& clients, CopiedTable& table, const CopyCommand& command, CopyState& state);

// Prints the indexes and the time to live in which the target differs. REQUIRES: it exists.
void warn_of_other_definition(const CopiedTable& table);

// Fails if either table has been deleted since `progress` began, even if another has its name now.
CopyResult<> check_copied_identities(CopyClients& clients, const std::string& name, const CopyProgress& progress);

}  // namespace stator::cli
