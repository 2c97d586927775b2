// How a partition's leader evaluates a batch of loaded rows (api/internal/load_rows.h).
#include "api/internal/load_rows.h"
#include "cluster/items/build_place.h"
#include "cluster/items/item_machine.h"

namespace stator::cluster {

api::Evaluation ItemMachine::evaluate_load(const Command& command, const api::ItemView& view) const {
  const model::Table& table = *this->table();
  api::Evaluation evaluation =
      api::evaluate_load(table, view, static_cast<const api::LoadRowsRequest&>(*command.request), command.keys->size());
  auto* effects = std::get_if<api::Effects>(&evaluation);
  if (effects == nullptr || table.index_of) return evaluation;
  // Only the first row can be too large. No table has ever held such an item with these indexes.
  if (is_too_large({effects->items.data(), 1}, nullptr, false))
    return api::validation_error("An item and its entries in local indexes do not fit into one log entry").error;
  // A leader of an earlier release builds indexes while items are loaded. Its progress would skip these rows.
  for (const model::GlobalIndex& index : table.global_indexes)
    effects->rows.push_back({model::RowKind::kBuild, build_key(index.number), std::nullopt});
  return evaluation;
}

}  // namespace stator::cluster
