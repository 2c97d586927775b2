// ReceiptRow: a partition's row of kind kReceipt, which says what it did with the last window of a bulk put
// (api/internal/bulk_window.h). Every replica keeps it in memory. Pure; belongs to one replica.
#pragma once

#include <optional>
#include <string>
#include <utility>

#include "raft/entry.h"

namespace stator::cluster {

class ReceiptRow {
 public:
  using Value = std::optional<std::string>;  // nothing: the partition has never taken a window

  const Value& applied() const { return applied_; }
  const Value& newest() const { return proposed_ ? proposed_ : applied_; }
  // The entry with which this leadership last changed the row; 0: none.
  raft::Index newest_proposal() const { return proposed_index_; }

  void propose(Value value, raft::Index index) {
    proposed_ = std::move(value);
    proposed_index_ = index;
  }
  void apply(Value value) { applied_.swap(value); }  // an assignment would keep the memory of a larger receipt
  void step_down() { propose(std::nullopt, 0); }

 private:
  Value applied_;
  Value proposed_;
  raft::Index proposed_index_ = 0;
};

}  // namespace stator::cluster
