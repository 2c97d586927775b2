// The nodes' reports of their protections decide (api/internal/requirements.h).
#include "cluster/metadata/table_encryption.h"

#include <algorithm>

#include "api/internal/requirements.h"

namespace stator::cluster {
namespace {

bool has_users_and_plain_data(const api::Requirements& stored) {
  // A node that lacks required encryption stores no items.
  if (stored.required.is_strongest(model::Protection::kEncryptData)) return false;
  return std::ranges::any_of(stored.nodes, [](const auto& node) {
    return node.second.is_strongest(model::Protection::kAuth) && !node.second.is_strongest(model::Protection::kEncryptData);
  });
}

bool gives_first_key(const api::TableView& tables, const api::Effects& effects, const api::TableChange& change) {
  if (change.kind == api::TableChange::Kind::kDelete || change.table.kms_key.empty()) return false;
  // A replica has to follow what the regions have agreed on. The client's request was checked before that.
  const model::DocumentId agreement{model::DocumentKind::kGlobalTable, change.table.name};
  if (std::ranges::count(effects.documents, agreement, &model::DocumentChange::id) != 0) return false;
  const model::Table* before = tables.find(change.table.name);
  return before == nullptr || before->kms_key.empty();
}

}  // namespace

api::Result<void> check_table_encryption(const api::TableView& tables, const api::Effects& effects) {
  for (const api::TableChange& change : effects.tables) {
    if (!gives_first_key(tables, effects, change) || !has_users_and_plain_data(api::find_requirements(tables))) continue;
    return api::validation_error(
        "Table " + change.table.name +
        " asks for encryption, but this server does not encrypt its data folder. Start all nodes with "
        "--encrypt-data on and a --master-key, or leave out SSESpecification; RestoreTableFromBackup and "
        "RestoreTableToPointInTime drop a key with SSESpecificationOverride Enabled=false");
  }
  return {};
}

}  // namespace stator::cluster
