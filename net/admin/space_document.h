// SpaceDocument: the response to GET /space, which says what each table takes on disk. GET /cluster has its largest rows. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "api/json.h"

namespace stator::api::json {
class Fields;
}

namespace stator::net {

// The sizes are those of one replica of each partition, before compression.
struct TableSpace {
  std::string table;
  bool deleted = false;  // the row adds up all deleted tables of that name
  uint64_t item_bytes = 0;
  uint64_t index_bytes = 0;
  uint64_t stream_bytes = 0;      // also the changes that a global table keeps for its other regions
  uint64_t unarchived_bytes = 0;  // changes that are kept for the archive
  std::optional<uint64_t> limit_bytes = {};

  uint64_t bytes() const { return item_bytes + index_bytes + stream_bytes + unarchived_bytes; }
  bool is_over_limit() const { return !deleted && limit_bytes && bytes() > *limit_bytes; }
};

struct SpaceDocument {
  std::optional<uint64_t> default_limit_bytes;
  std::vector<TableSpace> tables;  // the largest first
};

void table_space_fields(api::json::Fields& field, TableSpace& space);
std::string encode_space_document(const SpaceDocument& document);
std::optional<SpaceDocument> decode_space_document(std::string_view json);

// Names the three largest parts of at least `bytes_min`, as in "stream of Orders (2.1 GB), items of Music (300 MB)". Returns an
// empty string if there is none.
std::string largest_users_text(std::span<const TableSpace> tables, uint64_t bytes_min, uint64_t raft_log_bytes = 0);

}  // namespace stator::net
