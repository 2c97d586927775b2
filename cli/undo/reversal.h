// What `stator undo` does about one item: what a period has changed in it, how much of that may still be reverted, and the
// conditional write that does it. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "api/expressions/condition.h"
#include "cli/client/item_difference.h"
#include "model/table.h"

namespace stator::cli {

using ItemVersion = std::optional<model::Item>;  // nothing if the item is absent

// If both versions exist, they may lack attributes that are not to change. They always have the key.
struct Reversal {
  ItemVersion left;     // by the period
  ItemVersion earlier;  // which is to come back
};

struct UndoScope {
  model::Table table;
  std::vector<std::string> attributes;  // empty: all, and also items that were added or deleted
  std::optional<expressions::Condition> where;
  model::Stamp now;
};

std::vector<AttributeDifference> version_differences(const ItemVersion& before, const ItemVersion& after);
// REQUIRES: one of the versions exists.
model::Item reversal_key(const model::KeySchema& schema, const Reversal& reversal);

// Adds the item's next change to `period`, whose versions both begin as the item before the period. Returns true if the change
// is an expiry. The history does not mark those, so any deletion of an item whose time to live has ended counts as one.
bool add_period_change(Reversal& period, const model::TimeToLive& expiry, model::Stamp stamp, const ItemVersion& item);

enum class UndoChoice : uint8_t { kChosen, kUnchanged, kExpired, kOutOfScope };
// Reduces `period` to what the scope includes, if it returns kChosen.
UndoChoice choose_reversal(const UndoScope& scope, Reversal& period);

// Both are empty if everything has been undone before.
struct UndoVerdict {
  std::optional<Reversal> write;
  std::string conflict;  // lines to print
};
UndoVerdict judge_reversal(const UndoScope& scope, const Reversal& wanted, const ItemVersion& current);

// Lines to print.
std::string reversal_lines(const model::KeySchema& schema, const Reversal& write);
std::string conflict_line(const model::KeySchema& schema, const Reversal& wanted, std::string_view reason);

struct UndoRequest {
  std::string_view operation;
  std::string body;
};
// Its condition is that the item has the values of `left`. No condition can exclude further attributes, so a deletion asks for
// the deleted item.
UndoRequest reversal_request(const model::Table& table, const Reversal& write);

}  // namespace stator::cli
