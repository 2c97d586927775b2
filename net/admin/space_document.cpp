// The list of fields, and the summary for people.
#include "net/admin/space_document.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "api/record_codec.h"
#include "model/size_text.h"

namespace stator::net {
namespace {

void space_document_fields(api::json::Fields& field, SpaceDocument& document) {
  field("default_limit_bytes", document.default_limit_bytes);
  field.objects("tables", document.tables, table_space_fields);
}

}  // namespace

void table_space_fields(api::json::Fields& field, TableSpace& space) {
  field("table", space.table);
  field("deleted", space.deleted);
  field("item_bytes", space.item_bytes);
  field("index_bytes", space.index_bytes);
  field("stream_bytes", space.stream_bytes);
  field("unarchived_bytes", space.unarchived_bytes);
  field("limit_bytes", space.limit_bytes);
}

std::string encode_space_document(const SpaceDocument& document) { return api::json::encode(document, space_document_fields); }

std::optional<SpaceDocument> decode_space_document(std::string_view json) {
  return api::json::decode(json, space_document_fields);
}

std::string largest_users_text(std::span<const TableSpace> tables, uint64_t bytes_min, uint64_t raft_log_bytes) {
  constexpr size_t kNamed = 3;
  std::vector<std::pair<uint64_t, std::string>> parts{{raft_log_bytes, "Raft logs"}};
  for (const TableSpace& space : tables) {
    if (space.bytes() < bytes_min) continue;
    const std::string owner = (space.deleted ? " of the deleted table " : " of ") + space.table;
    parts.emplace_back(space.item_bytes, "items" + owner);
    parts.emplace_back(space.index_bytes, "indexes" + owner);
    parts.emplace_back(space.stream_bytes, "stream" + owner);
    parts.emplace_back(space.unarchived_bytes, "unarchived changes" + owner);
  }
  std::ranges::sort(parts, std::greater());
  std::string text;
  for (size_t i = 0; i < std::min(parts.size(), kNamed) && parts[i].first >= bytes_min; ++i)
    text += (i == 0 ? "" : ", ") + parts[i].second + " (" + model::size_with_unit(parts[i].first) + ")";
  return text;
}

}  // namespace stator::net
