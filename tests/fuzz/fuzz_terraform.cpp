// Fuzz target: the JSON of a Terraform plan or state. It must be refused with a reason, or give tables with names. Condensing it
// must keep it JSON, keep each value on its line, and change none of its tables.
#include <algorithm>

#include "api/imports/node.h"
#include "model/assert.h"
#include "server/init/terraform_output.h"
#include "server/init/terraform_tables.h"
#include "tests/fuzz/fuzz_input.h"

namespace stator::server {
namespace {

// Returns the requests for the tables, or nothing if the text is refused.
std::optional<std::string> terraform_requests(std::string_view text) {
  const InitConfig config;
  TemplateContext context(config, [&](const std::string&) { return std::optional<std::string>(text); });
  const TableDefinitions tables = read_terraform_tables(context.load("plan.json"), context);
  if (!tables) {
    STATOR_ASSERT(!tables.error().empty(), "a refusal says why");
    return std::nullopt;
  }
  std::string requests;
  for (const TableDefinition& table : *tables) {
    STATOR_ASSERT(!table.name.empty(), "a table has a name");
    requests += table.origin + request_json(table.request) + request_json(table.time_to_live) + request_json(table.recovery);
  }
  return requests;
}

void check_terraform_json(std::string_view text) {
  const auto condensed = condense_terraform_json(text);
  STATOR_ASSERT(condensed || !condensed.error().text.empty(), "a refusal says why");
  if (!condensed || !*condensed) return;
  const std::string& json = **condensed;
  STATOR_ASSERT(std::ranges::count(json, '\n') == std::ranges::count(text, '\n'), "the lines remain");
  STATOR_ASSERT(imports::check_json(json) || !imports::check_json(text), "JSON remains JSON");
  // The whole text may be refused for a part that does not concern DynamoDB.
  const auto whole = terraform_requests(text);
  const auto cut = terraform_requests(json);
  STATOR_ASSERT(!whole || whole == cut, "the tables remain");
}

}  // namespace
}  // namespace stator::server

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  stator::server::check_terraform_json(stator::fuzz::text_of_input(data, size));
  return 0;
}
