// Keeps a table closed to clients while --init or `stator init` loads it (server/init/initializer.h). Pure.
//
// The loader picks a random id, creates the table with a mark of that id in model::kLoadingTag, and removes the tag at the end.
// Its requests name the table by an ARN that has the id as its account. They reach only the table with that mark, so a loader
// that was paused and replaced can neither write to the next table of that name, nor open or delete it.
//
// Restores have another mechanism (load_state.h), which writes no stream records and allows no settings during the load.
#pragma once

#include <algorithm>
#include <chrono>
#include <string>
#include <string_view>

#include "api/arn.h"
#include "api/operation.h"
#include "api/operations/shared/table_state.h"
#include "model/server_tags.h"
#include "model/table.h"

namespace stator::api {

inline constexpr std::string_view kInitLoadPrefix = "load-";
// The loader changes its mark this often. A table whose mark stays the same for the timeout is deleted.
inline constexpr std::chrono::seconds kInitHeartbeatInterval{3}, kInitLoadTimeout{15};

// A mark is "ID@LOADER HEARTBEAT". The heartbeat has eight hex digits, which makes nodes of 0.2.0 wait for the table.
// Returns the id, or an empty text for any other value.
inline std::string_view init_load_of_mark(std::string_view mark) {
  const size_t end = mark.find('@');
  return mark.starts_with(kInitLoadPrefix) && end != std::string_view::npos ? mark.substr(0, end) : std::string_view();
}

// Empty unless the table is being loaded.
inline std::string_view init_mark_of(const model::Table& table) {
  const auto tag = std::ranges::find_if(table.tags, [](const auto& one) { return one.first == model::kLoadingTag; });
  const bool is_loading = tag != table.tags.end() && !init_load_of_mark(tag->second).empty() && !table.hidden() && !table.restore;
  return is_loading ? std::string_view(tag->second) : std::string_view();
}

inline std::string init_load_arn(std::string_view region, std::string_view load, std::string_view table) {
  return std::string("arn:aws:dynamodb:").append(region).append(":").append(load).append(":table/").append(table);
}

// The load that a request belongs to, or an empty text. A loader's batch has only one table.
inline std::string_view init_load_of(const Request& request) {
  const Request* named = &request;
  if (request.operation != nullptr && request.operation->kind() == OperationKind::kBatch) {
    const auto& parts = static_cast<const BatchOperation&>(*request.operation).parts(request);
    if (!parts.empty()) named = parts.front().get();
  }
  const auto arn = parse_arn(named->table_given);
  return arn && arn->account.starts_with(kInitLoadPrefix) ? arn->account : std::string_view();
}

// If this is false, the table counts as absent. Clients may describe and delete a table that is being loaded, and read its
// settings and streams.
inline bool passes_init_load(const model::Table& table, TableUse use, const Request& request) {
  const std::string_view load = init_load_of_mark(init_mark_of(table));
  if (const std::string_view own = init_load_of(request); !own.empty()) return own == load;
  if (load.empty()) return true;
  if (use != TableUse::kSettings) return use != TableUse::kItems;
  return request.operation->kind() == OperationKind::kTables && !static_cast<const TableOperation&>(*request.operation).writes();
}

}  // namespace stator::api
