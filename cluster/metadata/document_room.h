// What group 0 keeps of documents (model/document.h) has a bound: all nodes have them in memory. Pure.
#pragma once

#include <algorithm>
#include <array>
#include <string>
#include <vector>

#include "api/error.h"
#include "api/operation.h"
#include "api/operations/shared/archive_record.h"
#include "cluster/metadata/cluster_state.h"
#include "model/document.h"

namespace stator::cluster {

// The bytes that count towards model::kDocumentsBytesMax. Automatic backups have api::kAutomaticBackupsBytesMax instead.
inline size_t limited_bytes(const DocumentSet& documents) {
  return documents.bytes() - documents.totals({model::DocumentKind::kBackup, api::DocumentIndex::kAutomatic}).bytes;
}

inline constexpr size_t kJobOutcomeBytesMax = size_t{16} * 1024;

// An accepted job that could not store its progress would never end, so such a change may exceed both limits. The excess is
// bounded, because no new job is accepted meanwhile.
inline bool continues_job(const ClusterState& state, const model::DocumentChange& change) {
  using Kind = model::DocumentKind;
  constexpr std::array kJobKinds{Kind::kBackup, Kind::kRecovery, Kind::kExport, Kind::kImport, Kind::kBulkPut};
  if (!change.value || std::ranges::count(kJobKinds, change.id.kind) == 0) return false;
  // Jobs also create the archive's record and the reasons why they wait or fail. Those have bounds of their own.
  const bool is_bookkeeping = change.id.kind == Kind::kBackup && !api::is_backup_id(change.id.name);
  return is_bookkeeping || state.documents.find(change.id) != nullptr;
}

// Whether there is room for what is to be written. A table can always be deleted: its records grow a little, and then go.
inline api::Result<void> check_room(const ClusterState& state, const api::Effects& effects) {
  DocumentSet after = state.documents;
  for (const model::DocumentChange& change : effects.documents) {
    after.apply(change);
    if (!change.value) continue;
    const size_t size = model::document_bytes(change.id.name, *change.value);
    if (size > model::kDocumentBytesMax + (continues_job(state, change) ? kJobOutcomeBytesMax : 0))
      return api::validation_error("'" + change.id.name + "' is too large: the cluster keeps at most " +
                                   std::to_string(model::kDocumentBytesMax / 1024) + " KB of one such record");
  }
  if (std::ranges::count(effects.tables, api::TableChange::Kind::kDelete, &api::TableChange::kind) != 0) return {};
  if (std::ranges::any_of(effects.documents, [&](const auto& change) { return continues_job(state, change); })) return {};
  if (limited_bytes(after) > std::max(model::kDocumentsBytesMax, limited_bytes(state.documents)))
    return api::limit_exceeded("The cluster's records of users, policies, backups and the like have reached " +
                               std::to_string(model::kDocumentsBytesMax / 1024 / 1024) + " MB: delete some first");
  return {};
}

}  // namespace stator::cluster
