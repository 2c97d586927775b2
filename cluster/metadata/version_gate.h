// What a newer log format brings is refused until the cluster writes it, which is an operator's last step of an upgrade
// (docs/internals/protocols.md, protocol 6). Pure.
#pragma once

#include <string>
#include <string_view>

#include "api/error.h"
#include "cluster/metadata/cluster_state.h"

namespace stator::cluster {

// `what`: a sentence's beginning: "Partitions are split".
inline api::Result<void> written_from(const ClusterState& state, uint32_t format, std::string_view what) {
  if (state.active_version >= format) return {};
  return api::validation_error(std::string(what) + " from format " + std::to_string(format) + " on, and the cluster writes " +
                               std::to_string(state.active_version) +
                               ": when all nodes run the new version, run `stator cluster finalize-version`");
}

}  // namespace stator::cluster
