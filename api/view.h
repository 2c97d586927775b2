// View: all that an evaluation may read. The replica gives its overlay over LevelDB, a test a map in memory.
// Const, without side effects, the same answers each time within one evaluation.
#pragma once

#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>

#include "api/error.h"
#include "api/record_index.h"
#include "model/attribute_value.h"
#include "model/document.h"
#include "model/item_payload.h"
#include "model/item_record.h"
#include "model/key.h"
#include "model/limits.h"
#include "model/table.h"
#include "model/vector_query.h"

namespace stator::model {
class MasterKeys;
}

namespace stator::api {

// An item as it is stored now.
struct StoredItem {
  model::Item item;
  uint32_t size_bytes = 0;  // as the service counts (model/size.h)
  model::ItemVersion version = {};
  model::Stamp stamp = {};  // of that version
  bool tombstone = false;   // nothing is there, and it is remembered since when: only in tables that hold an index and in
                            // global tables, and only for the server's own writes
  std::string row = {};     // where a row of kind kTransaction was read: its value
  uint16_t origin = 0;      // with `stamp`, its model::WriteVersion in a global table
  // The tombstone is in a row of kind kTombstone. Those from before log format 12 are among the items.
  bool has_tombstone_row = false;
};
using StoredItemPtr = std::shared_ptr<const StoredItem>;  // null: there is none

// An item that a scan visits. The payload is valid during the visit.
struct ScannedItem {
  model::ItemPayload payload;
  uint32_t size_bytes = 0;  // as the service counts (model/size.h)
};

// Items of one table, or of the part of it that this replica holds. Reading can fail (a damaged row): the
// error is then InternalServerError and the evaluation passes it on.
class ItemView {
 public:
  virtual ~ItemView() = default;
  // `key` as model::item_key makes it.
  virtual Result<StoredItemPtr> get(std::string_view key) const = 0;
  // Like get(), but may leave out attributes that are not among the sorted `names`. The size is that of the whole item.
  virtual Result<StoredItemPtr> get_attributes(std::string_view key, std::span<const std::string> /*names*/) const {
    return get(key);
  }
  // Visits the items of `range` in key order, or from its end backwards, until `visit` returns false.
  using Visitor = std::function<bool(std::string_view key, const ScannedItem& item)>;
  virtual Result<void> scan(const model::KeyRange& range, bool forward, const Visitor& visit) const = 0;
  // The same over the entries of local indexes (model/index.h), all indexes of the table together: what is visited is the
  // entry as it was projected, with its size.
  virtual Result<void> scan_local(const model::KeyRange& range, bool forward, const Visitor& visit) const = 0;
  // Visits, once each and in any order, those entries of a vector index in `range` that may be among the best for `query`. The
  // caller filters and scores them. `range` lies within one HASH value.
  virtual Result<void> scan_nearest(const model::KeyRange& range, const model::VectorQuery& /*query*/, const Visitor& visit) const {
    return scan(range, true, visit);
  }
  // Bytes of the items of one partition key and of their entries in local indexes, as the service counts.
  // `prefix`: model::partition_prefix. 0 where the table has no local indexes: nobody counts there.
  virtual Result<uint64_t> collection_bytes(std::string_view prefix) const {
    (void)prefix;
    return 0;
  }
  // What they may come to: the service's limit, unless a test wants a lower one.
  virtual uint64_t collection_bytes_max() const { return model::kItemCollectionSizeMax; }
  // Of a global table: every write with a stamp up to this one has arrived in all regions (docs/internals/regions.md).
  virtual model::Stamp floor() const { return {}; }
};

// The tables: what group 0 holds. Pointers are valid during the evaluation.
class TableView {
 public:
  virtual ~TableView() = default;
  virtual const model::Table* find(std::string_view name) const = 0;  // null: there is none
  // Counts as its leaders reported them last.
  virtual model::TableCounts counts(const model::Table& table) const = 0;
  // The same of an index's entries. Zeros where there is no index of the number, or nothing was reported yet.
  virtual model::TableCounts index_counts(const model::Table& table, uint16_t number) const = 0;
  // For how long a stream can be read after it ended.
  virtual uint64_t stream_retention_micros() const { return model::kStreamRetentionMicros; }
  // Whether a change of time to live has to wait after the previous one, as in DynamoDB.
  virtual bool spaces_ttl_changes() const { return true; }
  // For the secrets that an operation stores. Null if the node has none.
  virtual const model::MasterKeys* master_keys() const { return nullptr; }
  // In order of name, beginning with the first above `after` (empty: from the first), until `visit` returns
  // false.
  virtual void list(std::string_view after, const std::function<bool(const model::Table&)>& visit) const = 0;
  // What group 0 keeps for other features than tables. Null: there is none.
  virtual const std::string* document(const model::DocumentId& id) const = 0;
  // Those of one kind, in order of name, as list() does it.
  using DocumentVisitor = std::function<bool(const std::string& name, const std::string& value)>;
  virtual void list_documents(model::DocumentKind kind, std::string_view after, const DocumentVisitor& visit) const = 0;

  // Reads through the indexes of record_index.h. The defaults search all records; group 0's view reads only what it returns.
  using TableVisitor = std::function<bool(const model::Table&)>;
  virtual void list_subset(TableSubset subset, std::string_view after, const TableVisitor& visit) const;
  // REQUIRES: `after` is empty unless the index is in order of name.
  virtual void list_indexed(const DocumentKey& key, std::string_view after, const DocumentVisitor& visit) const;
  virtual DocumentTotals totals(const DocumentKey& key) const;
};

}  // namespace stator::api
