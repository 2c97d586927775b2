// Whether upkeep may use the rows of a scan that met damage.
#pragma once

#include "storage/items/item_store.h"

namespace stator::actors {

// In a single process damage stays until a repair, so there is no use in waiting.
inline bool is_lasting_damage(const storage::Error& error, const storage::ItemStore& items) {
  return error.code == storage::ErrorCode::kCorruption && !items.others_hold_it();
}

// A damaged block often holds none of the rows that are looked for. Work that is
// harmless to repeat goes on with the rows around it, or it would stop for good. The repair makes up for what was missed.
inline bool is_usable_for_upkeep(const storage::RowIterator& rows, const storage::ItemStore& items) {
  const storage::Result<void> status = rows.status();
  return status.ok() || is_lasting_damage(status.error(), items);
}

}  // namespace stator::actors
