// One batch at a time, so that of two items with the same key the later one stays.
#include "cli/init/table_loader.h"

#include <algorithm>
#include <filesystem>

#include "api/json.h"
#include "archive/import_file.h"
#include "cli/client/terminal.h"
#include "cli/data/import_files.h"
#include "cli/init/init_plan.h"
#include "monitoring/log.h"

namespace stator::cli {
namespace {

constexpr size_t kLoadBatchItems = 25;  // of BatchWriteItem

struct LoadedItem {
  uint64_t line = 0;
  std::string request;  // an element of RequestItems
};

LoadedItem loaded_item(const imports::Record& record) {
  LoadedItem item{record.line, {}};
  api::json::Writer out(item.request);
  out.begin_object().key(record.deletes ? "DeleteRequest" : "PutRequest").begin_object();
  out.key(record.deletes ? "Key" : "Item").item(record.item).end_object().end_object();
  return item;
}

// A batch that is not written whole is sent again item by item: that finds the line of a refused item, keeps the order of items
// with equal keys, and waits for throttling.
imports::Result<void> write_loaded(consumers::ClusterApi& api, const std::string& table, std::span<const LoadedItem> items) {
  std::string body;
  api::json::Writer out(body);
  out.begin_object().key("RequestItems").begin_object().key(table).begin_array();
  for (const LoadedItem& item : items) out.raw(item.request);
  out.end_array().end_object().end_object();
  const auto answer = api.call("BatchWriteItem", body);
  if (answer && answer->starts_with(R"({"UnprocessedItems":{})")) return {};
  if (items.size() == 1)
    return imports::problem(items[0].line, answer ? "a transaction holds this item" : answer.error().message);
  for (const LoadedItem& item : items) {
    if (auto written = write_loaded(api, table, {&item, 1}); !written) return written;
  }
  return {};
}

imports::Result<uint64_t> load_items(consumers::ClusterApi& api, const std::string& table, const TableDescription& description,
                                     const std::string& file, const std::stop_token& stop) {
  std::error_code error;
  auto bytes = open_import_bytes(file, std::filesystem::temp_directory_path(error).string());
  if (!bytes) return imports::problem(0, bytes.error());
  auto content = archive::open_import_file(std::move(*bytes), {.any_window = true, .cancelled = {}});
  if (!content) return model::Failure(content.error());
  if (const auto& doubt = content->encoding.doubt) {
    if (content->encoding.implausible) return imports::problem(doubt->line, doubt->text + ". Save the file as UTF-8");
    spdlog::warn("init: {}", printable(located(file, *doubt)));
  }
  if (content->encoding.bytes == 0) return uint64_t{0};
  imports::ReadOptions options;
  options.keys = description.keys;
  options.index_keys = description.index_keys;
  options.table = table;
  imports::TextWindow start(content->text());
  start.fill(imports::kInputPieceBytes);
  auto source = imports::open_items(content->text, imports::find_format(start.text(), file), options);
  if (!source) return model::Failure(source.error());
  std::vector<LoadedItem> batch;
  uint64_t count = 0;
  for (imports::Record record;;) {
    if (stop.stop_requested()) return imports::problem(0, "the server is stopping");
    const auto more = (*source)->next(record);
    if (!more) return model::Failure(more.error());
    if (*more) batch.push_back(loaded_item(record));
    if (batch.size() == kLoadBatchItems || (!*more && !batch.empty())) {
      if (const auto written = write_loaded(api, table, batch); !written) return model::Failure(written.error());
      count += batch.size();
      batch.clear();
    }
    if (!*more) break;
  }
  for (const std::string& note : (*source)->summary().notes) spdlog::info("init: {}", printable(file + ": " + note));
  return count;
}

}  // namespace

model::Result<uint64_t, std::string> load_data_file(consumers::ClusterApi& api, const std::string& table,
                                                    const TableDescription& description, const std::string& file,
                                                    const std::stop_token& stop) {
  const auto count = load_items(api, table, description, file, stop);
  if (!count) return model::Failure(located(file, count.error()));
  return *count;
}

}  // namespace stator::cli
