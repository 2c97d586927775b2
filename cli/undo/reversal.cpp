// Attributes are reverted one by one, so that a later change of one does not keep the others from going back.
#include "cli/undo/reversal.h"

#include <algorithm>
#include <utility>

#include "api/json.h"
#include "cli/client/sql_output.h"
#include "model/assert.h"
#include "model/expiry.h"

namespace stator::cli {
namespace {

// Only the latest setting is known. Before it was changed, it was the opposite.
bool had_expired_at(model::TimeToLive expiry, const ItemVersion& item, model::Stamp time) {
  if (!item || expiry.attribute.empty()) return false;
  expiry.enabled = expiry.enabled == (expiry.changed <= time);
  const auto seconds = model::expiry_seconds(expiry, *item);
  return seconds && model::has_expired(*seconds, time);
}

bool is_same_value(const model::AttributeValue* one, const model::AttributeValue* other) {
  return one == nullptr || other == nullptr ? one == other : *one == *other;
}

Reversal reversal_of(const model::Item& key, const std::vector<AttributeDifference>& reverted) {
  model::Item left = key;
  model::Item earlier = key;
  for (const auto& [name, now, then] : reverted) {
    if (now != nullptr) left.set(name, *now);
    if (then != nullptr) earlier.set(name, *then);
  }
  return {std::move(left), std::move(earlier)};
}

UndoVerdict judge_attributes(const UndoScope& scope, const Reversal& wanted, const model::Item& current) {
  const model::TimeToLive& expiry = scope.table.time_to_live;
  std::vector<AttributeDifference> reverted;
  std::vector<AttributeDifference> changed_again;
  UndoVerdict verdict;
  for (const AttributeDifference& change : version_differences(wanted.left, wanted.earlier)) {
    const model::AttributeValue* value = current.find(change.name);
    if (is_same_value(value, change.after)) continue;
    if (!is_same_value(value, change.before)) {
      changed_again.push_back({change.name, value, change.after});
    } else if (change.name == expiry.attribute && had_expired_at(expiry, wanted.earlier, scope.now)) {
      verdict.conflict = conflict_line(scope.table.key, wanted, "its earlier time to live has ended, and would delete it");
    } else {
      reverted.push_back(change);
    }
  }
  if (!changed_again.empty()) {
    verdict.conflict += conflict_line(scope.table.key, wanted, "it was changed again after the period, so this is not done:") +
                        difference_lines(changed_again);
  }
  if (!reverted.empty()) verdict.write = reversal_of(reversal_key(scope.table.key, wanted), reverted);
  return verdict;
}

}  // namespace

std::vector<AttributeDifference> version_differences(const ItemVersion& before, const ItemVersion& after) {
  const model::Item absent;
  return differing_attributes(before ? *before : absent, after ? *after : absent);
}

model::Item reversal_key(const model::KeySchema& schema, const Reversal& reversal) {
  const ItemVersion& item = reversal.left ? reversal.left : reversal.earlier;
  STATOR_ASSERT(item.has_value(), "a reversal has an item");
  model::Item key;
  for (const auto& [name, value] : *item) {
    if (schema.is_key(name)) key.set(name, value);
  }
  return key;
}

bool add_period_change(Reversal& period, const model::TimeToLive& expiry, model::Stamp stamp, const ItemVersion& item) {
  if (item || !had_expired_at(expiry, period.left, stamp)) {
    period.left = item;
    return false;
  }
  // Otherwise the period has shortened the item's life. Its writes then stay on record, and are listed as a conflict.
  if (!period.earlier || had_expired_at(expiry, period.earlier, stamp)) period = {};
  return true;
}

UndoChoice choose_reversal(const UndoScope& scope, Reversal& period) {
  const ItemVersion& last = period.left ? period.left : period.earlier;
  if (!last || period.left == period.earlier) return UndoChoice::kUnchanged;
  const model::TimeToLive& expiry = scope.table.time_to_live;
  if (had_expired_at(expiry, period.earlier, scope.now) && had_expired_at(expiry, last, scope.now)) return UndoChoice::kExpired;
  if (scope.where && !scope.where->matches(*last)) return UndoChoice::kOutOfScope;
  if (!period.left || !period.earlier) return scope.attributes.empty() ? UndoChoice::kChosen : UndoChoice::kOutOfScope;
  std::vector<AttributeDifference> changes = version_differences(period.left, period.earlier);
  std::erase_if(changes, [&](const AttributeDifference& change) {
    return !scope.attributes.empty() && !std::ranges::contains(scope.attributes, change.name);
  });
  if (changes.empty()) return UndoChoice::kOutOfScope;
  period = reversal_of(reversal_key(scope.table.key, period), changes);
  return UndoChoice::kChosen;
}

UndoVerdict judge_reversal(const UndoScope& scope, const Reversal& wanted, const ItemVersion& current) {
  const auto conflict = [&](std::string_view reason, const std::string& details = {}) {
    return UndoVerdict{std::nullopt, conflict_line(scope.table.key, wanted, reason) + details};
  };
  if (wanted.left && wanted.earlier) {
    if (current) return judge_attributes(scope, wanted, *current);
    return conflict("it has been deleted or has expired since, so this is not done:",
                    difference_lines(version_differences(wanted.left, wanted.earlier)));
  }
  if (current == wanted.earlier) return {};
  if (current == wanted.left) return {wanted, {}};
  if (wanted.left) return conflict("the period added it, but it was changed afterwards, so it stays");
  return conflict("the period deleted it, but it exists again, so this is not done:",
                  difference_lines(version_differences(current, wanted.earlier)));
}

std::string reversal_lines(const model::KeySchema& schema, const Reversal& write) {
  const std::string key = item_literal(reversal_key(schema, write)) + "\n";
  if (!write.earlier) return "delete " + key;
  if (!write.left) return "put back " + key;
  return "change " + key + difference_lines(version_differences(write.left, write.earlier));
}

std::string conflict_line(const model::KeySchema& schema, const Reversal& wanted, std::string_view reason) {
  return "conflict " + item_literal(reversal_key(schema, wanted)) + ": " + printable(reason) + "\n";
}

// With the legacy parameters, because an expression has room for only 150 attributes.
UndoRequest reversal_request(const model::Table& table, const Reversal& write) {
  UndoRequest request{!write.earlier ? "DeleteItem" : write.left ? "UpdateItem" : "PutItem", {}};
  const std::vector<AttributeDifference> changes = version_differences(write.left, write.earlier);
  api::json::Writer out(request.body);
  out.begin_object().key("TableName").string(table.name).key("Expected").begin_object();
  if (write.left) {
    for (const auto& [name, value] : *write.left) out.key(name).begin_object().key("Value").value(value).end_object();
  }
  for (const AttributeDifference& change : changes) {
    if (change.before == nullptr) out.key(change.name).raw(R"({"Exists":false})");
  }
  out.end_object();
  if (write.left) out.key("Key").item(reversal_key(table.key, write));
  if (!write.earlier) {
    out.key("ReturnValues").string("ALL_OLD");
  } else if (!write.left) {
    out.key("Item").item(*write.earlier);
  } else {
    out.key("AttributeUpdates").begin_object();
    for (const AttributeDifference& change : changes) {
      out.key(change.name).begin_object().key("Action").string(change.after != nullptr ? "PUT" : "DELETE");
      if (change.after != nullptr) out.key("Value").value(*change.after);
      out.end_object();
    }
    out.end_object();
  }
  out.end_object();
  return request;
}

}  // namespace stator::cli
