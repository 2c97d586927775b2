// The rule that an encrypted data folder does not hold its own master key, since a copy of the folder could then be read. A
// folder that is encrypted already has to start, so that an upgrade locks nobody out. No key is ever made or moved for the
// operator, who alone knows a place that is as durable as the data. Calls block.
#pragma once

#include <optional>
#include <string>

#include "model/master_key.h"
#include "model/result.h"
#include "server/settings/security_settings.h"

namespace stator::server {

// Set for a node whose cluster is encrypted already, so that its new folder counts as an existing one.
inline constexpr char kInheritsEncryptionVariable[] = "STATOR_INHERITS_ENCRYPTION";

// Returns the steps that take the master key out of `folder`, or nothing if it is not there. `folder` is a server's or a local
// cluster's; the nodes and regions of a local cluster count as one folder. `keys` are those of `source`, and may be null.
std::optional<std::string> steps_to_move_master_key(const std::string& folder, const KeySource& source,
                                                    const model::MasterKeys* keys);

// For a folder that is about to be encrypted. Fails, with those steps, unless the key is outside it.
model::Result<void, std::string> check_master_key_is_outside(const std::string& folder, const KeySource& source,
                                                             const model::MasterKeys* keys);

}  // namespace stator::server
