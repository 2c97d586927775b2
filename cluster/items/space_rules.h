// SpaceRules: decides whether a write that a leader has evaluated may take disk space. It is implemented by the node, which knows
// the disks and the sizes of tables. Called on the replica's thread.
#pragma once

#include <cstdint>
#include <optional>

#include "api/error.h"

namespace stator::cluster {

struct SpaceEffect {
  uint64_t written_bytes = 0;  // roughly, to the log
  bool frees = false;          // it deletes or shrinks items, and adds no index entry
  bool grows_table = false;    // it frees nothing, and leaves larger items and index entries, or a record of the change
  bool only_deletes = false;
  bool may_free_later = false;  // a lock or a claim of a transaction that may free space, but may still be refused
};

class SpaceRules {
 public:
  virtual ~SpaceRules() = default;
  // Whether any write may be refused now. It is asked for each write.
  virtual bool is_short() = 0;
  // Returns the reason why the write must not be done.
  virtual std::optional<api::Error> refuse(const SpaceEffect& effect) = 0;
};

}  // namespace stator::cluster
