// Changes as rows: key: ordinal u16, big-endian; value: event u8 | flags u8 (1: expired) | 0 u16 | schema version u32 | old
#include "cluster/items/stream_change.h"

#include <algorithm>

#include "api/change_view.h"
#include "model/byte_order.h"
#include "model/item_codec.h"
#include "model/stream.h"

namespace stator::cluster {
namespace {

constexpr size_t kHeader = 8;
constexpr uint8_t kExpired = 1;

model::Item key_of(const model::KeySchema& schema, const model::Item& item) {
  model::Item key;
  key.set(schema.partition_key.name, *item.find(schema.partition_key.name));
  if (schema.sort_key) key.set(schema.sort_key->name, *item.find(schema.sort_key->name));
  return key;
}

}  // namespace

std::optional<model::RowWrite> stream_row(const model::Table& table, const api::ItemChange& change, uint16_t ordinal,
                                          bool expired, bool old_image) {
  if (!table.stream()) return std::nullopt;
  const model::Item* before = change.old_item && !change.old_item->tombstone ? &change.old_item->item : nullptr;
  if (!before && !change.item) return std::nullopt;
  if (before && change.item && *before == *change.item) return std::nullopt;
  const ChangeEvent event = !before ? ChangeEvent::kInsert : change.item ? ChangeEvent::kModify : ChangeEvent::kRemove;
  std::string value(kHeader, '\0');
  value[0] = static_cast<char>(event);
  value[1] = static_cast<char>(expired ? kExpired : 0);
  model::store_little_endian(value.data() + 4, table.schema_version);
  if (before && old_image && table.keeps_old_images()) {
    model::append_item_payload(value, *before);
  } else if (event == ChangeEvent::kRemove) {
    model::append_item_payload(value, key_of(table.key, *before));
  }
  std::string key;
  model::append_big_endian(key, ordinal);
  return model::RowWrite{model::RowKind::kStream, std::move(key), std::move(value)};
}

uint32_t first_record_ordinal(const LogHeader& entry) {
  constexpr uint32_t kTags = 33'000;  // so many that the sum with any ordinal of 16 bits still has five digits
  if (entry.active_version < kTaggedRecordFormatVersion) return 0;
  return api::kFirstTaggedOrdinal + static_cast<uint32_t>(entry.stamp.micros % kTags);
}

std::optional<model::StreamPlace> end_of_records(std::string_view entry) {
  const auto header = decode_log_header(entry);
  const auto write = decode_write_body(log_body(entry));
  if (!header.ok() || !write.ok()) return model::StreamPlace{place_of(entry).index + 1, 0};  // it may have had any records
  std::optional<model::StreamPlace> end;
  for (const model::RowWrite& row : write->rows) {
    const auto change = read_stream_row(row);
    if (!change) continue;
    const model::StreamPlace after{header->index, first_record_ordinal(*header) + change->ordinal + 1};
    if (!end || after > *end) end = after;
  }
  return end;
}

bool is_kept(std::string_view entry) {
  const auto header = decode_log_header(entry);
  if (!header.ok() || header->kind != LogKind::kWrite) return false;
  const auto write = decode_write_body(log_body(entry));
  return write.ok() &&
         std::ranges::any_of(write->rows, [](const model::RowWrite& row) { return row.kind == model::RowKind::kStream; });
}

std::optional<StreamChange> read_stream_row(const model::RowWrite& row) {
  if (row.kind != model::RowKind::kStream || row.key.size() != sizeof(uint16_t) || !row.value || row.value->size() < kHeader)
    return std::nullopt;
  const std::string_view value = *row.value;
  const auto event = static_cast<ChangeEvent>(value[0]);
  if (event < ChangeEvent::kInsert || event > ChangeEvent::kRemove) return std::nullopt;
  return StreamChange{model::load_big_endian<uint16_t>(row.key.data()), event, (value[1] & kExpired) != 0,
                      model::load_little_endian<uint32_t>(value.data() + 4), value.substr(kHeader)};
}

}  // namespace stator::cluster
