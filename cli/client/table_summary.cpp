// Settings that are off are left out.
#include "cli/client/table_summary.h"

#include <fmt/format.h>

#include "server/output/terminal.h"

namespace stator::cli {

std::string summary_line(std::string_view label, const std::string& value) {
  return value.empty() ? "" : fmt::format("  {:<14}{}\n", label, printable(value));
}

std::string table_summary(const TableState& state) {
  const TemplateNode& table = state.table;
  std::string text = summary_line("key", state.keys_of(table));
  const auto add_index = [&](const char* label, const TemplateNode& index, const std::string& details) {
    const std::string& status = index["IndexStatus"].text;
    text += summary_line(label,
                         index["IndexName"].text + ": " + details + (status.empty() || status == "ACTIVE" ? "" : ", " + status));
  };
  for (const TemplateNode& index : table["GlobalSecondaryIndexes"].elements)
    add_index("global index", index, state.keys_of(index));
  for (const TemplateNode& index : table["LocalSecondaryIndexes"].elements) add_index("local index", index, state.keys_of(index));
  for (const TemplateNode& index : table["VectorIndexes"].elements) {
    add_index("vector index", index,
              fmt::format("{} ({} dimensions, {})", index["VectorAttribute"]["AttributeName"].text, index["Dimensions"].text,
                          index["DistanceFunction"].text));
  }
  text += summary_line("capacity", state.capacity());
  text += summary_line("stream", state.stream());
  text += summary_line("time to live", state.time_to_live.value_or("(unknown)"));
  text += summary_line("recovery", !state.recovery ? "(unknown)" : *state.recovery ? "to a point in time" : "");
  return text + summary_line("deletion", table["DeletionProtectionEnabled"].text == "true" ? "protected" : "");
}

}  // namespace stator::cli
