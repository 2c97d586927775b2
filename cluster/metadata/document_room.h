// What group 0 keeps of documents (model/document.h) has a bound: all nodes have them in memory. Pure.
#pragma once

#include <algorithm>
#include <string>
#include <vector>

#include "api/error.h"
#include "api/operation.h"
#include "cluster/metadata/cluster_state.h"
#include "model/document.h"

namespace stator::cluster {

// The bytes that count towards model::kDocumentsBytesMax. Automatic backups have api::kAutomaticBackupsBytesMax instead.
inline size_t limited_bytes(const DocumentSet& documents) {
  return documents.bytes() - documents.totals({model::DocumentKind::kBackup, api::DocumentIndex::kAutomatic}).bytes;
}

// An export or import that could not store its outcome would never end, so its record may grow beyond the limit of a new one.
inline size_t room_for_outcome(const ClusterState& state, const model::DocumentChange& change) {
  constexpr size_t kOutcomeBytesMax = size_t{16} * 1024;
  const bool is_job = change.id.kind == model::DocumentKind::kExport || change.id.kind == model::DocumentKind::kImport;
  return is_job && state.documents.find(change.id) != nullptr ? kOutcomeBytesMax : 0;
}

// Whether there is room for what is to be written. A table can always be deleted: its records grow a little, and then go.
inline api::Result<void> check_room(const ClusterState& state, const api::Effects& effects) {
  DocumentSet after = state.documents;
  for (const model::DocumentChange& change : effects.documents) {
    after.apply(change);
    if (!change.value) continue;
    const size_t size = model::document_bytes(change.id.name, *change.value);
    if (size > model::kDocumentBytesMax + room_for_outcome(state, change))
      return api::validation_error("'" + change.id.name + "' is too large: the cluster keeps at most " +
                                   std::to_string(model::kDocumentBytesMax / 1024) + " KB of one such record");
  }
  if (std::ranges::count(effects.tables, api::TableChange::Kind::kDelete, &api::TableChange::kind) != 0) return {};
  if (limited_bytes(after) > std::max(model::kDocumentsBytesMax, limited_bytes(state.documents)))
    return api::limit_exceeded("The cluster's records of users, policies, backups and the like have reached " +
                               std::to_string(model::kDocumentsBytesMax / 1024 / 1024) + " MB: delete some first");
  return {};
}

}  // namespace stator::cluster
