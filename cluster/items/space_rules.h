// SpaceRules: decides whether a write that a leader has evaluated may take disk space. It is implemented by the node, which knows
// the disks and the sizes of tables. Called on the replica's thread.
#pragma once

#include <cstdint>
#include <optional>
#include <span>

#include "api/answer.h"
#include "api/error.h"
#include "model/table.h"

namespace stator::cluster {

struct SpaceEffect {
  uint64_t written_bytes = 0;  // roughly, to the log
  bool frees = false;          // it only deletes, or leaves smaller items
  bool grows_table = false;    // it frees nothing, and leaves larger items or a record of the change
};

inline SpaceEffect space_effect_of(const model::Table& table, std::span<const api::ItemChange> changes) {
  uint64_t keys = 0, before = 0, after = 0;
  for (const api::ItemChange& change : changes) {
    keys += change.key.size();
    before += change.old_item ? change.old_item->size_bytes : 0;
    after += change.size_bytes;
  }
  const bool frees = after == 0 || after < before;
  const bool keeps_changes = table.stream() != nullptr || table.archived || table.global();
  return {keys + after + (table.keeps_old_images() ? before : 0), frees, !frees && (after > before || keeps_changes)};
}

class SpaceRules {
 public:
  virtual ~SpaceRules() = default;
  // Whether any write may be refused now. It is asked for each write.
  virtual bool is_short() = 0;
  // Returns the reason why the write must not be done.
  virtual std::optional<api::Error> refuse(const SpaceEffect& effect) = 0;
};

}  // namespace stator::cluster
