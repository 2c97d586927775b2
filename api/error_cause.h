// ErrorCause distinguishes errors of the same type, so that no decision depends on the wording of a message. Pure.
#pragma once

#include <cstdint>

namespace stator::api {

// An error needs a cause of its own only if some code treats it differently from the others of its type.
// The numbers are stored in the log and sent between nodes, so they are never reused. There, 0 means that the writer was an
// older node (api/foreign_error.h). A number that only newer nodes know is passed on, and has the effect of kOther.
enum class ErrorCause : uint16_t {
  kOther = 1,

  // Causes of a ValidationException.
  kConstraint = 2,       // a field violates the API model, and the message counts the violations
  kMalformedValue = 3,   // an attribute value has no type, or several
  kItemTooLarge = 4,     // the item itself, not counting its index entries
  kEmptyKey = 5,         // an attribute of the table's key is an empty string or binary
  kKeyMismatch = 6,      // the key has other attributes or types than the table's
  kEmptyIndexKey = 7,    // a write would leave an attribute of an index's key empty
  kIndexKeyType = 8,     // a put has an attribute of an index's key with the wrong type
  kStreamPosition = 9,   // a sequence number or an iterator does not belong to the shard
  kTimeToLiveIsOn = 10,  // it cannot be enabled again

  // Causes of a ResourceInUseException.
  kTableCreating = 20,
  kTableDeleting = 21,
  kNeedsAgreement = 22,  // the change has to be proposed to the other regions of the global table

  // Causes of ServiceUnavailable.
  kTailMemory = 30,  // a live tail dropped a page because responses take too much memory

  // Of any temporary error of a write: its earlier attempts have not taken effect either (api/write_outcome.h).
  kNoAttemptApplied = 40,
};

}  // namespace stator::api
