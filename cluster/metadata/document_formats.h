// Refuses the documents of group 0 that need a newer log format than the cluster writes. Pure.
#pragma once

#include "api/internal/space_settings.h"
#include "api/internal/trigger.h"
#include "api/operations/shared/stream_tags.h"
#include "cluster/log/log_entry.h"
#include "cluster/metadata/version_gate.h"

namespace stator::cluster {

inline api::Result<void> check_document_format(const ClusterState& state, const model::DocumentChange& change) {
  using Kind = model::DocumentKind;
  if (change.id.kind == Kind::kBulkPut) return written_from(state, kBulkFormatVersion, "Bulk puts work");
  if (change.id.kind == Kind::kStreamTags) return written_from(state, api::kStreamTagsFormatVersion, "Streams have tags");
  if (change.id.kind == Kind::kTrigger && change.value && api::limits_concurrency(*change.value))
    return written_from(state, api::kTriggerLimitFormatVersion, "Triggers limit their concurrency");
  if (change.id.kind == Kind::kRequirements && change.id.name.starts_with(api::kSpaceDocumentPrefix))
    return written_from(state, api::kSpaceFormatVersion, "Space can be limited and stream records discarded");
  return {};
}

}  // namespace stator::cluster
