// An item that is still in its stored form (schemas/item.capnp), and is known to be well formed. Pages carry items in this form
// from the store to the JSON writer, and decode only the attributes that an expression names. Pure; any thread.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "model/attribute_value.h"

namespace stator::model {

// Refers to bytes that it does not own. They may have any alignment.
class ItemPayload {
 public:
  // Checks every value, so that no later read can fail. Returns nothing for a pointer out of bounds, an unknown type, names or
  // sets out of order, a number that is not canonical, or nesting beyond kRecordNestingMax. Does not allocate.
  static std::optional<ItemPayload> check(std::string_view bytes);

  std::string_view bytes() const { return bytes_; }
  Item decode() const;
  // Replaces `out` with those of the named top-level attributes that the item has, and reuses its memory.
  // REQUIRES: `names` is sorted.
  void decode_attributes(std::span<const std::string> names, Item& out) const;

 private:
  friend class PackedItem;
  explicit ItemPayload(std::string_view bytes) : bytes_(bytes) {}

  std::string_view bytes_;
};

// Owns the bytes of a payload.
class PackedItem {
 public:
  explicit PackedItem(ItemPayload payload) : bytes_(payload.bytes()) {}
  explicit PackedItem(const Item& item);

  // Valid until this object is moved or destroyed.
  ItemPayload payload() const { return ItemPayload(bytes_); }

 private:
  std::string bytes_;
};

}  // namespace stator::model
