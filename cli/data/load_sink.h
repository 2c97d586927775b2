// Loads a table of a Stator server with BeginLoad, LoadRows and EndLoad (api/internal/load_steps.h). The table is CREATING until
// its items and indexes are whole, so an interrupted command leaves nothing that could be taken for the table.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "cli/client/server.h"
#include "cli/data/restore_sink.h"

namespace stator::cli {

struct LoadTarget {
  std::string name;
  model::Table stored;  // the definition, with the name and the UUID of the source
  model::Stamp time;    // as of which the items are
};

struct OpenedLoad {
  // Null if the server cannot load tables, or the user lacks the right to. The table can still be written through the API.
  std::unique_ptr<ItemSink> sink;
  bool finished = false;              // an earlier command has loaded it from the same source and moment
  std::optional<Server> server = {};  // on which the table is loaded, and still needs enable_recovery()
};

// Says on standard error what the table does not get back.
model::Result<OpenedLoad, std::string> open_load_sink(const Server& server, const LoadTarget& target);

model::Result<void, std::string> enable_recovery(const Server& server, const std::string& table, uint32_t days);

}  // namespace stator::cli
