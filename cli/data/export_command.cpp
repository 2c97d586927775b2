// Items are copied from the pages of a consistent Scan without being decoded.
#include "cli/data/export_command.h"

#include <unistd.h>

#include <cstdio>

#include "api/imports/problem.h"
#include "api/json_fields.h"
#include "cli/client/server.h"
#include "cli/cluster/remote/server_search.h"
#include "cli/data/table_command.h"
#include "client/pager.h"
#include "os/durable_file.h"
#include "server/output/terminal.h"

namespace stator::cli {
namespace {

using ExportedCount = model::Result<uint64_t, std::string>;

model::Failure<std::string> export_write_failure(const std::string& what, std::error_code error) {
  return model::Failure(what + " cannot be written: " + error.message());
}

ExportedCount export_to_stream(ServiceClient& client, const std::string& table, int descriptor) {
  uint64_t count = 0;
  for (Pager pager(client, "Scan"); !pager.done();) {
    const auto page = pager.next(consistent_read_of(table));
    if (!page) return model::Failure(table_error_text(table, page.error()));
    std::string lines;
    for (const api::json::Value& item : api::json::objects_field(*page, "Items")) {
      lines.append(R"({"Item":)").append(printable_json(simdjson::minify(item))).append("}\n");
      ++count;
    }
    if (pager.done() && count == 0)
      lines = "[]\n";  // import refuses an empty input, which is what a failed command leaves in a pipe
    if (const auto error = os::write_all(descriptor, lines)) return export_write_failure("the items", error);
  }
  return count;
}

// The file gets its name last, because a part of an export looks like a whole one.
ExportedCount export_to_file(ServiceClient& client, const std::string& table, const std::string& path) {
  for (const char* extension : {".csv", ".tsv", ".ion", ".gz", ".zst"}) {
    if (path.ends_with(extension))
      return model::Failure(path + ": the file is uncompressed JSON, so name it .jsonl; for CSV, use `stator sql -o csv`");
  }
  if (::access(path.c_str(), F_OK) == 0) return model::Failure(path + " exists: remove it, or give another name");
  os::FileReplacement file(path);
  if (const auto error = file.open(os::kUsualFileMode)) return export_write_failure(path, error);
  ExportedCount count = export_to_stream(client, table, file.descriptor());
  if (!count) return count;
  if (const auto error = file.commit()) return export_write_failure(path, error);
  return count;
}

}  // namespace

int run_export(const ExportCommand& command) {
  const auto server = find_server(command.service);
  if (!server) return print_message(server.error());
  ServiceClient client(*server, Retries::kBulk);
  const bool to_file = command.file != "-";
  const auto count =
      to_file ? export_to_file(client, command.table, command.file) : export_to_stream(client, command.table, STDOUT_FILENO);
  if (!count) return print_error("export: " + count.error());
  if (!to_file) return 0;
  std::string json;
  api::json::Writer(json).begin_object().key("table").string(command.table).key("items").integer(*count).end_object();
  if (command.json) return print_json(json);
  std::printf("%s written to %s\n", imports::counted(*count, "item", "items").c_str(), printable(command.file).c_str());
  return 0;
}

}  // namespace stator::cli
