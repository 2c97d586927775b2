// Secondary indexes over group 0's tables and documents, so that an operation on one record does not read all the others. Each
// node derives them from the records (cluster/metadata/directory.h), so they are neither stored nor sent. Pure.
#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "model/document.h"
#include "model/table.h"

namespace stator::api {

enum class TableSubset : uint8_t {
  kVisible,    // clients see them
  kRestoring,  // a restore or an import is filling them
  kDeleted,    // they are kept for their streams, transactions or last backup
};
inline constexpr size_t kTableSubsets = 3;
bool is_in_subset(const model::Table& table, TableSubset subset);

// Documents are in order of name unless another order is given. Transfers are exports, imports and bulk puts.
enum class DocumentIndex : uint8_t {
  kOpen,       // backups, recoveries, transfers and restore grants that may still cause work, and those that cannot be read
  kCreating,   // unfinished backups, by the uuid of their table
  kListed,     // backups by backup_listing(), exports by the table's uuid, imports by its name; all transfers by ""
  kAutomatic,  // last backups of deleted tables, in any state
  kExpiring,   // those of them that are available, in order of expiry
  kToken,      // transfers by client token
  kEnded,      // finished transfers and past streams, in the order in which they ended
};

struct DocumentKey {
  model::DocumentKind kind{};
  DocumentIndex index{};
  std::string value = {};
  auto operator<=>(const DocumentKey&) const = default;
};

struct DocumentEntry {
  DocumentKey key;
  uint64_t order = 0;
  std::string name;
  auto operator<=>(const DocumentEntry&) const = default;
};

struct DocumentTotals {
  size_t count = 0;
  size_t bytes = 0;
};

std::vector<DocumentEntry> index_entries(const model::DocumentId& id, const std::string& document);

// The backups of a type ("USER", "SYSTEM" or "ALL") and of a table name. An empty name selects all tables.
DocumentKey backup_listing(std::string_view type, std::string_view table);

// Users cannot delete automatic backups, so their records do not count towards model::kDocumentsBytesMax. When the available
// ones exceed this limit, the oldest expire early.
inline constexpr size_t kAutomaticBackupsBytesMax = model::kDocumentsBytesMax;

}  // namespace stator::api
