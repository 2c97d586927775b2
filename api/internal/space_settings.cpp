// The operation only writes documents. Each node acts on them by itself.
#include "api/internal/space_settings.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "api/operations/shared/common.h"
#include "model/future_stamp.h"
#include "model/text.h"

namespace stator::api {
namespace {

constexpr Shape kSpaceText = string_of("Text", {0, 255});
constexpr Shape kSpaceNumber = long_of("Number", {.min = 0});
constexpr Shape kSpaceFlag = boolean_of("Flag");
constexpr Member kSpaceMembers[] = {{"command", &kSpaceText},
                                    {"name", &kSpaceText},
                                    {"limit_bytes", &kSpaceNumber},
                                    {"before_micros", &kSpaceNumber},
                                    {"deleted", &kSpaceFlag}};
constexpr Shape kSpaceInput = structure_of("ChangeSpaceInput", kSpaceMembers);

Result<std::shared_ptr<Request>> read_space_change(const json::Value& body) {
  auto request = std::make_shared<ChangeSpaceRequest>();
  request->command = read_text(body, "command").value_or("");
  request->name = read_text(body, "name").value_or("");
  const auto limit = read_integer(body, "limit_bytes"), before = read_integer(body, "before_micros");
  if (request->command == kSetLimitCommand && !limit) return validation_error("The field limit_bytes is missing");
  if (request->command == kDiscardCommand && !before) return validation_error("The field before_micros is missing");
  request->limit_bytes = static_cast<uint64_t>(limit.value_or(0));
  request->before_micros = static_cast<uint64_t>(before.value_or(0));
  request->deleted = read_boolean(body, "deleted", false);
  return std::shared_ptr<Request>(std::move(request));
}

using SpaceChanges = Result<std::vector<model::DocumentChange>>;

const model::Table* find_client_table(const TableView& tables, const std::string& name) {
  const model::Table* table = tables.find(name);
  return table == nullptr || table->hidden() ? nullptr : table;
}

SpaceChanges change_space_limit(const TableView& tables, const ChangeSpaceRequest& request) {
  model::DocumentChange change{space_limit_document(request.name), std::nullopt};
  if (!request.name.empty() && find_client_table(tables, request.name) == nullptr && tables.document(change.id) == nullptr)
    return table_not_found(request.name);
  const bool is_no_default = request.name.empty() && request.limit_bytes == 0;
  if (request.command == kSetLimitCommand && !is_no_default) change.value = std::to_string(request.limit_bytes);
  return std::vector{std::move(change)};
}

SpaceChanges discard_changes(const TableView& tables, const ChangeSpaceRequest& request, model::Stamp now) {
  std::vector<model::TableId> chosen;
  tables.list_subset(TableSubset::kDeleted, {}, [&](const model::Table& table) {
    if (model::client_name(table) == request.name && (!table.streams.empty() || table.archived)) chosen.push_back(table.id);
    return true;
  });
  if (request.deleted && chosen.empty()) return validation_error("No deleted table named " + request.name + " has a stream");
  if (!request.deleted) {
    const model::Table* table = find_client_table(tables, request.name);
    const std::string hint = chosen.empty() ? "" : ". Add --deleted for the stream of the deleted table";
    if (table == nullptr) return validation_error("There is no table " + request.name + hint);
    // Any table may still have the changes that a finished backup has needed.
    if (!hint.empty() && table->streams.empty() && !table->archived && !table->global())
      return validation_error("Table " + request.name + " has no stream" + hint);
    chosen = {table->id};
  }
  std::vector<model::DocumentChange> changes;
  for (const model::TableId table : chosen) {
    // A node that is down must still learn of an earlier command that went further.
    const uint64_t earlier = read_space_document(tables.document(discard_document(table))).value_or(0);
    changes.push_back({discard_document(table), std::to_string(std::max(earlier, std::min(request.before_micros, now.micros)))});
  }
  return changes;
}

std::vector<model::DocumentChange> withdraw_future_discards(const TableView& tables, model::Stamp clock) {
  constexpr auto kKind = model::DocumentKind::kRequirements;
  std::vector<model::DocumentChange> changes;
  tables.list_documents(kKind, {}, [&](const std::string& name, const std::string& value) {
    if (is_discard_document(name) && model::is_future({read_space_document(&value).value_or(0)}, clock))
      changes.push_back({{kKind, name}, std::nullopt});
    return true;
  });
  return changes;
}

Evaluation evaluate_space_change(const TableView& tables, const Request& given, model::Stamp now) {
  const auto& request = static_cast<const ChangeSpaceRequest&>(given);
  if (request.command == kWithdrawCommand)
    return Effects{{}, {}, {}, StaticAnswer{"{}"}, withdraw_future_discards(tables, {request.before_micros})};
  const bool limits = request.command == kSetLimitCommand || request.command == kClearLimitCommand;
  if (!limits && request.command != kDiscardCommand)
    return validation_error("The command must be limit, clear-limit or discard").error;
  SpaceChanges changes = limits ? change_space_limit(tables, request) : discard_changes(tables, request, now);
  if (!changes.ok()) return changes.error();
  return Effects{{}, {}, {}, StaticAnswer{"{}"}, std::move(*changes)};
}

}  // namespace

constinit const RecordOperation kChangeSpace("ChangeSpace", kSpaceInput, true, read_space_change, evaluate_space_change);

model::DocumentId space_limit_document(std::string_view table) {
  return {model::DocumentKind::kRequirements, std::string(kSpaceDocumentPrefix).append("limit/").append(table)};
}

model::DocumentId discard_document(model::TableId table) {
  return {model::DocumentKind::kRequirements, std::string(kSpaceDocumentPrefix) + "discard/" + std::to_string(table.value)};
}

bool is_discard_document(std::string_view name) {
  return name.starts_with(kSpaceDocumentPrefix) && name.substr(kSpaceDocumentPrefix.size()).starts_with("discard/");
}

std::optional<uint64_t> read_space_document(const std::string* document) {
  return document == nullptr ? std::nullopt : model::to_number<uint64_t>(*document);
}

}  // namespace stator::api
