// Whether upkeep may use the rows of a scan that met damage.
#pragma once

#include "storage/items/item_store.h"

namespace stator::actors {

// In a single process a damaged block stays until a repair, and often holds none of the rows that are looked for. Work that is
// harmless to repeat goes on with the rows around it, or it would stop for good. The repair makes up for what was missed.
inline bool is_usable_for_upkeep(const storage::RowIterator& rows, const storage::ItemStore& items) {
  const storage::Result<void> status = rows.status();
  return status.ok() || (status.error().code == storage::ErrorCode::kCorruption && !items.others_hold_it());
}

}  // namespace stator::actors
