// A table of a running server, made from its definition in the archive by requests of DynamoDB's API.
#include "cli/data/restore_sink.h"

#include <algorithm>
#include <chrono>
#include <cstdio>

#include "api/json.h"
#include "api/operations/shared/encryption_keys.h"
#include "archive/table_definition.h"
#include "cli/server_names.h"
#include "client/table_description.h"
#include "model/index.h"
#include "server/output/terminal.h"

namespace stator::cli {
namespace {

using SinkResult = model::Result<void, std::string>;

// A partition puts all writes that wait into one log entry, so more of them at once cost less each.
constexpr size_t kRestoreConnections = 32;
// From this many items on, global indexes are built afterwards. That spares each item a mark, which every replica writes and
// deletes again; for fewer items, waiting for each index takes longer than that.
constexpr uint64_t kBuildIndexesFromItems = 10'000;

std::string json_string(std::string_view text) {
  std::string out;
  api::json::Writer(out).string(text);
  return out;
}

std::vector<imports::KeyColumn> key_columns_of(const model::KeySchema& key) {
  std::vector<imports::KeyColumn> keys{{key.partition_key.name, key.partition_key.type}};
  if (key.sort_key) keys.push_back({key.sort_key->name, key.sort_key->type});
  return keys;
}

class TableSink final : public ItemSink {
 public:
  TableSink(const Server& server, const model::Table& table, uint64_t items, uint32_t recovery_days)
      : client_(server, Retries::kRejected),
        bulk_client_(server, Retries::kBulk),
        table_(table),
        filled_(table),
        recovery_days_(recovery_days),
        writer_(server, table.name, key_columns_of(table.key), kRestoreConnections) {
    if (items >= kBuildIndexesFromItems) filled_.global_indexes.clear();
  }
  ~TableSink() override {
    writer_.finish();
    if (!incomplete_) return;
    // This fails while an index is being built, and the table would then look whole.
    const auto deleted = client_.call("DeleteTable", body({}));
    if (deleted || deleted.error().type == "ResourceNotFoundException") return;
    std::fprintf(stderr, "stator: restore: table '%s' is incomplete; delete it before you restore it again. DeleteTable: %s\n",
                 printable(table_.name).c_str(), printable(deleted.error().message).c_str());
  }
  TableSink(const TableSink&) = delete;
  TableSink& operator=(const TableSink&) = delete;

  SinkResult create() {
    // A key that is not found is not replaced, because CreateTable does not tell a foreign key from one that was removed here.
    if (auto created = call("CreateTable", archive::create_table_body(filled_)); !created) return created;
    incomplete_ = true;
    tell_what_stays_behind(table_.name, table_, /*key_replaced=*/false);
    // A server that has no keys at all accepts any name, and DynamoDB's API cannot list keys.
    if (api::is_key_id(filled_.kms_key))
      tell_about_table(table_.name, "its key " + filled_.kms_key + " locks it only if `stator kms list` shows that key");
    return wait_until_active();
  }

  SinkResult add(std::string_view /*json*/, archive::KeyedItem read) override {
    if (auto postponed = postpone_indexes(read.item); !postponed) return postponed;
    return writer_.add({std::move(read.item), ++items_}) ? SinkResult() : flush();
  }

  SinkResult finish() override {
    if (auto flushed = flush(); !flushed) return flushed;
    for (const model::GlobalIndex& index : table_.global_indexes) {
      if (filled_.find_global(index.name) != nullptr) continue;
      if (auto added = add_index(index); !added) return added;
    }
    incomplete_ = false;
    auto done = turn_on_settings();
    return done ? done : model::Failure("it has all its items and indexes, but not all its settings: " + done.error());
  }

 private:
  // `members`: JSON, each with a comma before it.
  std::string body(const std::string& members) const { return R"({"TableName":)" + json_string(table_.name) + members + "}"; }

  SinkResult call(std::string_view operation, const std::string& request) {
    const auto answer = client_.call(operation, request);
    return answer ? SinkResult() : model::Failure(std::string(operation) + ": " + answer.error().message);
  }
  SinkResult change(std::string_view operation, const std::string& request) {
    auto done = call(operation, request);
    return done ? wait_until_active() : done;
  }
  SinkResult wait_until_active() {
    const auto description = active_description();
    return description ? SinkResult() : model::Failure(description.error());
  }
  // Without a deadline: building an index takes as long as its table is large. Nodes may restart in that time.
  model::Result<client::TableDescription, std::string> active_description() {
    const auto has_ended = [](const DescribedTable& table) {
      const auto is_built = [](const auto& index) { return index.second == "ACTIVE"; };
      return !table || (is_active(table) && std::ranges::all_of(table->index_statuses, is_built));
    };
    auto table = client::await_table(bulk_client_, table_.name, os::Retry(client::kStatusPolls), has_ended);
    if (!table) return model::Failure("DescribeTable: " + table.error().message);
    return std::move(*table);
  }

  // The table's description decides: a request whose answer was lost may have been carried out.
  SinkResult add_index(const model::GlobalIndex& index) {
    const auto response = bulk_client_.call("UpdateTable", archive::create_index_body(table_, index));
    const auto description = active_description();
    if (!description) return model::Failure(description.error());
    if (description->index_statuses.contains(index.name)) return {};
    if (response) return model::Failure("its index " + index.name + " was deleted while it was being built");
    return model::Failure("UpdateTable: " + response.error().message);
  }

  // An item from before an index was made may not fit its key. PutItem refuses such an item, so that index comes after the items.
  SinkResult postpone_indexes(const model::Item& item) {
    while (const auto failure = model::check_index_keys(filled_, item)) {
      if (std::erase_if(filled_.global_indexes, [&](const auto& index) { return index.name == failure->index; }) == 0) break;
      const std::string update = archive::delete_index_body(table_, *table_.find_global(failure->index));
      if (auto deleted = change("UpdateTable", update); !deleted) return deleted;
    }
    return {};
  }

  SinkResult flush() {
    writer_.finish();
    if (!writer_.failure().empty()) return model::Failure(writer_.failure());
    if (writer_.refused().empty()) return {};
    return model::Failure("the server refused items, the first one because: " + writer_.refused().front().text);
  }

  SinkResult turn_on_settings() {
    std::vector<std::pair<std::string_view, std::string>> changes;
    if (const model::Stream* stream = table_.client_stream(); stream != nullptr && stream->on()) {
      changes.emplace_back("UpdateTable", R"(,"StreamSpecification":{"StreamEnabled":true,"StreamViewType":)" +
                                              json_string(model::stream_view_name(stream->view)) + "}");
    }
    if (table_.time_to_live.enabled) {
      changes.emplace_back("UpdateTimeToLive", R"(,"TimeToLiveSpecification":{"Enabled":true,"AttributeName":)" +
                                                   json_string(table_.time_to_live.attribute) + "}");
    }
    if (table_.deletion_protection) changes.emplace_back("UpdateTable", R"(,"DeletionProtectionEnabled":true)");
    for (const auto& [operation, members] : changes) {
      if (auto changed = change(operation, body(members)); !changed) return changed;
    }
    return recovery_days_ == 0 ? SinkResult()
                               : change("UpdateContinuousBackups", enable_recovery_body(table_.name, recovery_days_));
  }

  ServiceClient client_;
  ServiceClient bulk_client_;  // for requests that may be repeated
  const model::Table table_;
  model::Table filled_;  // with the indexes that it has while the items are written
  const uint32_t recovery_days_;
  ImportWriter writer_;
  uint64_t items_ = 0;
  bool incomplete_ = false;  // the table exists, and is not whole
};

}  // namespace

void print_restore_error(std::string_view text) {
  std::string lines = "stator: restore: ";
  for (size_t end = 0; end != std::string_view::npos; text.remove_prefix(end + 1)) {
    end = text.find('\n');
    lines += printable(text.substr(0, end)) + "\n";
  }
  std::fputs(lines.c_str(), stderr);
}

void tell_about_table(const std::string& table, const std::string& text) {
  print_restore_error(printable("table '" + table + "': " + text));
}

void tell_key_is_replaced(const std::string& table, const std::string& key) {
  tell_about_table(table, "its key " + key + " does not exist on this server, so it gets " + std::string(api::kManagedKeyAlias) +
                              ", which cannot lock it; UpdateTable sets another key");
}

void tell_what_stays_behind(const std::string& table, const model::Table& stored, bool key_replaced) {
  if (key_replaced) tell_key_is_replaced(table, stored.kms_key);
  if (stored.global()) tell_about_table(table, "its replicas in other regions are not restored");
  if (stored.delivered) tell_about_table(table, "its Kinesis destination is not restored");
}

std::string enable_recovery_body(std::string_view table, uint32_t days) {
  return R"({"TableName":)" + json_string(table) +
         R"(,"PointInTimeRecoverySpecification":{"PointInTimeRecoveryEnabled":true,"RecoveryPeriodInDays":)" +
         std::to_string(days) + "}}";
}

model::Result<std::unique_ptr<ItemSink>, std::string> open_table_sink(const Server& server, const model::Table& table,
                                                                      uint64_t items, uint32_t recovery_days) {
  auto sink = std::make_unique<TableSink>(server, table, items, recovery_days);
  if (auto created = sink->create(); !created) return model::Failure(created.error());
  return std::unique_ptr<ItemSink>(std::move(sink));
}

}  // namespace stator::cli
