// Fuzz target: a file of --init. Goal: it is refused with a reason, or gives tables with names, in bounded time and memory.
#include "cli/init/table_definitions.h"
#include "model/assert.h"
#include "tests/fuzz/fuzz_input.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace stator;
  const auto document = cli::parse_template(fuzz::text_of_input(data, size));
  if (!document || !cli::defines_tables(*document)) return 0;
  const auto tables = cli::read_table_definitions(*document);
  if (!tables) {
    STATOR_ASSERT(!tables.error().text.empty(), "a refusal says why");
    return 0;
  }
  for (const cli::TableDefinition& table : *tables) STATOR_ASSERT(!table.name.empty(), "a table has a name");
  return 0;
}
