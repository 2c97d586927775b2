// Manifests that replace each other under one name: a timeline's progress, and an owner's claim.
//
// A write can reach the store after later ones, if its sender was paused or the network delayed it, and not every store has
// conditional writes. So each version has a serial number, and is also stored as NAME/SERIAL.json beside NAME.json. A late write
// cannot replace that copy, and readers take the version with the highest number. A version without a number always counts:
// earlier releases write those, and know nothing of the copies.
#pragma once

#include <algorithm>
#include <optional>
#include <string>

#include "archive/manifest.h"

namespace stator::archive {

// `before_read` is the time before `stored` was read. A writer that is paused after its read therefore has a lower number than
// the writer that takes over meanwhile.
inline uint64_t next_serial(uint64_t stored, model::Stamp before_read) { return std::max(stored + 1, before_read.micros); }

std::string copies_folder(const std::string& name);

// Kind is Progress or Claim. Returns nothing if there is no object of the name.
template <class Kind>
Result<std::optional<Kind>> find_latest(const ObjectStore& store, const std::string& name);

// Returns false if a later version was stored meanwhile; that one stays the latest.
template <class Kind>
Result<bool> put_latest(ObjectStore& store, const std::string& name, const Kind& manifest);

}  // namespace stator::archive
