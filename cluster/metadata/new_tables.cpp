// UUIDs of tables, and tables of indexes.
#include "cluster/metadata/new_tables.h"

#include <xxhash.h>

#include <array>
#include <cstdio>

#include "api/internal/load_steps.h"
#include "api/operations/shared/backup_record.h"
#include "api/operations/shared/load_state.h"
#include "cluster/metadata/disk_space.h"
#include "model/byte_order.h"
#include "model/index.h"

namespace stator::cluster {

std::string new_table_uuid(const std::string& cluster_id, const model::Table& table, model::Stamp stamp) {
  std::string seed = cluster_id;
  model::append_big_endian(seed, table.id.value);
  model::append_big_endian(seed, stamp.micros);
  const XXH128_hash_t hash = XXH3_128bits(seed.data(), seed.size());
  std::array<char, 37> text{};
  std::snprintf(text.data(), text.size(), "%08x-%04x-4%03x-%04x-%012llx", static_cast<unsigned>(hash.high64 >> 32U),
                static_cast<unsigned>(hash.high64 >> 16U & 0xffffU), static_cast<unsigned>(hash.high64 & 0xfffU),
                static_cast<unsigned>((hash.low64 >> 48U & 0x3fffU) | 0x8000U),
                static_cast<unsigned long long>(hash.low64 & 0xffffffffffffULL));
  std::string uuid = text.data();
  if (!table.restore || !api::is_loaded_by_client(table)) return uuid;
  const std::string source = api::source_digits(*table.restore);
  return uuid.substr(0, uuid.size() - source.size()) + source;
}

uint64_t expected_table_bytes(const api::TableView& tables, const model::Table& base) {
  constexpr uint64_t kSmallBytes = 1'000'000;
  constexpr uint64_t kUnknownSourceBytes = 1'000'000'000;  // enough to steer an import away from a small disk
  model::PartitionTotals totals;
  if (!base.restore) {
    totals.items = tables.counts(base);
  } else if (const auto backup = api::find_backup(tables, base.restore->backup)) {
    totals.items = backup->counts;
  } else if (const model::Table* source = tables.find(base.restore->table);
             source != nullptr && source->uuid == base.restore->uuid) {
    totals.items = tables.counts(*source);
  } else {
    return kUnknownSourceBytes;
  }
  const uint64_t bytes = replica_disk_bytes(totals);
  return bytes < kSmallBytes ? 0 : bytes;
}

model::Table index_table(const model::Table& base, const model::GlobalIndex& index) {
  model::Table table;
  table.id = index.id;
  table.name = model::index_table_name(base.name, index.name);
  table.uuid = base.uuid;
  table.created = base.created;
  table.key = base.key;
  table.attribute_definitions = base.attribute_definitions;
  table.billing_mode = base.billing_mode;
  table.global_indexes = {index};
  table.index_of = model::IndexOf{base.id, index.number};
  return table;
}

}  // namespace stator::cluster
