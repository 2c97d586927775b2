// What the end of a backup changes in its table. Pure.
#pragma once

#include "api/operations/shared/backup_record.h"

namespace stator::api {

// The table's partitions keep what they write only while somebody reads it.
inline void stop_archiving(const TableView& tables, const BackupRecord& backup, Effects& effects) {
  const model::Table* table = tables.find(backup.table.name);
  // A table that was deleted stays for its last backup.
  if (table == nullptr || table->uuid != backup.table.uuid)
    table = tables.find(model::deleted_table_name(backup.table.name, backup.table.id));
  if (table == nullptr || !table->archived) return;
  if (find_recovery(tables, *table) || is_being_backed_up(tables, *table, backup.id)) return;
  effects.tables.push_back({TableChange::Kind::kUpdate, *table});
  effects.tables.back().table.archived = false;
}

}  // namespace stator::api
