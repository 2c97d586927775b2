// What the records of exports, imports and bulk puts share: their status, and what a new request finds of earlier ones. Used
// inside api/operations/ only. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "api/error.h"
#include "api/operations/shared/record_fields.h"
#include "api/view.h"
#include "model/document.h"

namespace stator::api {

enum class TransferStatus : uint8_t { kInProgress, kCompleted, kFailed };

inline constexpr std::string_view kTransferStatusNames[] = {"IN_PROGRESS", "COMPLETED", "FAILED"};

inline std::string_view transfer_status_name(TransferStatus status) { return kTransferStatusNames[static_cast<size_t>(status)]; }

// As on the service: so long a token stands for the request that it came with, and a record that ended is kept.
inline constexpr uint64_t kTokenLife = 8 * 3600 * kMicrosOfSecond;
inline constexpr uint64_t kRecordLife = 90 * 86'400 * kMicrosOfSecond;
// For the records of each kind. Nobody can delete them, so without a bound of their own they could
// take the room that backups, users and policies need.
inline constexpr size_t kTransferRecordsBytesMax = model::kDocumentsBytesMax / 4;

template <class Record>
struct KnownTransfers {
  std::optional<Record> repeated;  // it had the request's token
  size_t under_way = 0;
  size_t bytes = 0;                        // of the records that stay
  std::vector<model::DocumentChange> old;  // to be forgotten
};

// `decode`: the record of a name and a document of this kind, or nothing. `token`: the request's; empty: none.
template <class Record>
KnownTransfers<Record> look_at_transfers(const TableView& tables, model::DocumentKind kind,
                                         std::optional<Record> (*decode)(std::string_view, std::string_view),
                                         const std::string& token, model::Stamp now) {
  KnownTransfers<Record> known;
  tables.list_indexed({kind, DocumentIndex::kOpen}, "", [&](const std::string& id, const std::string& document) {
    known.under_way += decode(id, document) ? 1 : 0;
    return true;
  });
  tables.list_indexed({kind, DocumentIndex::kToken, token}, "", [&](const std::string& id, const std::string& document) {
    auto record = decode(id, document);
    if (record && record->started.micros + kTokenLife > now.micros) known.repeated = std::move(record);
    return true;
  });
  known.bytes = tables.totals({kind, DocumentIndex::kListed}).bytes;
  tables.list_indexed({kind, DocumentIndex::kEnded}, "", [&](const std::string& id, const std::string& document) {
    const uint64_t ended = decode(id, document).value_or(Record{}).ended.micros;
    const bool makes_room = known.bytes >= kTransferRecordsBytesMax && ended + kTokenLife <= now.micros;
    if (!makes_room && ended + kRecordLife >= now.micros) return false;
    known.old.push_back({{kind, id}, std::nullopt});
    known.bytes -= model::document_bytes(id, document);
    return true;
  });
  return known;
}

// At most `count` records of `listing` whose ids are below `before` (empty: any), the newest first. Only these are decoded.
template <class Record>
std::vector<Record> newest_transfers(const TableView& tables, const DocumentKey& listing,
                                     std::optional<Record> (*decode)(std::string_view, std::string_view), std::string_view before,
                                     size_t count) {
  std::vector<std::pair<std::string, const std::string*>> older;
  tables.list_indexed(listing, "", [&](const std::string& id, const std::string& document) {
    if (!before.empty() && id >= before) return false;
    older.emplace_back(id, &document);
    return true;
  });
  std::vector<Record> records;
  for (; !older.empty() && records.size() < count; older.pop_back()) {
    if (auto record = decode(older.back().first, *older.back().second)) records.push_back(std::move(*record));
  }
  return records;
}

// Whether another one may begin. `plural`: such as "exports".
template <class Record>
Result<void> check_transfer_room(const KnownTransfers<Record>& known, size_t under_way_max, const std::string& plural) {
  if (known.under_way >= under_way_max)
    return limit_exceeded("There are " + std::to_string(known.under_way) + " " + plural +
                          " under way: try again once one has ended");
  if (known.bytes >= kTransferRecordsBytesMax)
    return limit_exceeded("The records of the " + plural + " of the last 8 hours have reached " +
                          std::to_string(kTransferRecordsBytesMax / 1024 / 1024) + " MB: try again later");
  return {};
}

}  // namespace stator::api
