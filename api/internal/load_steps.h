// What group 0 does for the load of a table (api/operations/shared/load_state.h). The server's jobs send LoadStep. `stator
// restore` sends BeginLoad and EndLoad, which are Stator's own operations. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "api/operations/shared/record_operation.h"
#include "api/operations/tables/create_table.h"
#include "api/typed_call.h"

namespace stator::api {

// Between nodes; never reuse a number.
enum class LoadStep : uint8_t {
  kClaim = 1,    // of an empty table
  kRestart = 2,  // replaces a table that may have rows by an empty one
  kLoaded = 3,   // all items are stored, so the global indexes can be built
  kRetry = 4,    // as kRestart, and counts a failure
};
// The answer is {"Attempt": N} with the new Restore::attempt, or {} unless the table is still as the sender saw it.
extern const RecordOperation kLoadStep;
TypedCall load_step_call(LoadStep step, const model::Table& table, uint32_t attempt);

bool has_built_indexes(const model::Table& table);

// `table` is the stored definition.
struct BeginLoadRequest : CreateTableRequest {
  model::Stamp time;  // as of which the items are
  std::string owner;  // load_owner()

  TagChanges tag_changes() const override { return {.added = table.tags, .stored = true}; }
};

// Creates a table from a stored definition, for a client to load. An unfinished load from the same source starts again.
// The answer has "Load", which names the load in later requests; "Finished", if an earlier load has made the table from this
// source and moment; and "KeyReplaced", if the definition's encryption key does not exist here.
extern const RecordOperation kBeginLoad;
std::string begin_load_body(std::string_view target, const model::Table& stored, model::Stamp time, std::string_view secret);

// Says that all items were loaded. It is repeated until its answer has "Finished": then the global indexes are built, and the
// table is ACTIVE. With "Abandon" it deletes the unfinished table instead.
extern const RecordOperation kEndLoad;
std::string end_load_body(std::string_view table, model::TableId load, std::string_view secret, bool abandon);

// The last 12 digits of the UUID of a table that a client loads. They tell a finished load from another table of that name.
std::string source_digits(const model::Restore& restore);

struct LoadStepRequest : Request {
  model::TableId load;
  LoadStep step = LoadStep::kClaim;
  uint32_t attempt = 0;
  std::string owner;  // of EndLoad: load_owner()
  bool abandon = false;
};

}  // namespace stator::api
