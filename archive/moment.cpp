// Changes are sorted by key, and then merged with the items.
#include "archive/moment.h"

#include <optional>

#include "model/byte_order.h"
#include "model/key.h"

namespace stator::archive {
namespace {

// Before a key in the database: the last change before a window, and the last one in it. A moment has the first kind only.
constexpr char kBefore = 'b';
constexpr char kWithin = 'w';
constexpr char kReplaced = 'r';  // before a key and a number: an earlier change in the window

std::string key_json(const model::KeySchema& schema, const std::string& key) {
  std::string text;
  api::json::Writer(text).item(model::decode_item_key(schema, key).value_or(model::Item()));
  return text;
}

// A change in a window, after the number of the item's changes that it has replaced there.
std::string encode_within(uint64_t replaced, model::Stamp stamp, std::string_view item) {
  std::string value;
  model::append_big_endian(value, replaced);
  model::append_big_endian(value, stamp.micros);
  return value.append(item);
}

ItemChange decode_within(std::string_view value) {
  return {.key = {},
          .before = {},
          .after = value.substr(2 * sizeof(uint64_t)),
          .written = {model::load_big_endian<uint64_t>(value.data() + sizeof(uint64_t))},
          .earlier_writes = model::load_big_endian<uint64_t>(value.data())};
}

std::string replaced_key(std::string key, uint64_t number) {
  model::append_big_endian(key, number);
  return key;
}

Result<void> put_within(ScratchTable& changes, const std::string& key, model::Stamp stamp, std::string_view item,
                        WindowWrites writes) {
  const auto found = writes == WindowWrites::kAll ? changes.get(kWithin, key) : std::optional<std::string>();
  if (!found) return Failure(found.error());
  const std::optional<std::string>& previous = *found;
  if (!previous) return changes.put(kWithin, key, encode_within(0, stamp, item));
  const uint64_t number = decode_within(*previous).earlier_writes;
  if (auto kept = changes.put(kReplaced, replaced_key(key, number), *previous); !kept) return kept;
  return changes.put(kWithin, key, encode_within(number + 1, stamp, item));
}

}  // namespace

Result<void> read_moment(const ObjectStore& store, const Snapshot& snapshot, const Scratch& scratch, const ItemVisitor& visit) {
  return read_moment_items(store, snapshot, scratch, [&](std::string_view json, const KeyedItem&) { return visit(json); });
}

Result<void> read_moment_items(const ObjectStore& store, const Snapshot& snapshot, const Scratch& scratch,
                               const KeyedItemVisitor& visit) {
  const auto changes = ScratchTable::open(scratch);
  if (!changes) return Failure(changes.error());
  LineChecker keys(snapshot.base.table);
  const auto sorted = read_changes(store, snapshot, [&](const Line& line) -> Result<void> {
    const auto key = keys.key_of(line);
    if (!key) return Failure(key.error());
    return (*changes)->put(kBefore, *key, line.deleted ? std::string_view() : line.item);
  });
  if (!sorted) return sorted;
  // `json` is empty if the item was deleted.
  const auto visit_changed = [&](std::string_view json) -> Result<void> {
    if (json.empty()) return {};
    auto item = keys.read(json);
    return item ? visit(json, std::move(*item)) : Failure(item.error());
  };
  const auto passed = read_items(store, snapshot, [&](const Line& line) -> Result<void> {
    auto item = keys.read(line.item);
    if (!item) return Failure(item.error());
    if ((*changes)->empty()) return visit(line.item, std::move(*item));
    const auto changed = (*changes)->take(kBefore, item->key);
    if (!changed) return Failure(changed.error());
    return *changed ? visit_changed(**changed) : visit(line.item, std::move(*item));
  });
  if (!passed) return passed;
  return (*changes)->visit(kBefore, [&](const std::string&, std::string_view json) { return visit_changed(json); });
}

Result<void> read_window(const ObjectStore& store, const Snapshot& snapshot, model::Stamp from, const Scratch& scratch,
                         const ChangeVisitor& visit) {
  const auto changes = ScratchTable::open(scratch);
  return changes ? read_window(store, snapshot, from, **changes, WindowWrites::kLast, visit) : Failure(changes.error());
}

Result<void> read_window(const ObjectStore& store, const Snapshot& snapshot, model::Stamp from, ScratchTable& changes,
                         WindowWrites writes, const ChangeVisitor& visit) {
  LineChecker keys(snapshot.base.table);
  bool any = false;
  const auto sorted = read_changes(store, snapshot, [&](const Line& line) -> Result<void> {
    const auto key = keys.key_of(line);
    if (!key) return Failure(key.error());
    const std::string_view item = line.deleted ? std::string_view() : line.item;
    if (line.stamp < from) return changes.put(kBefore, *key, item);
    any = true;
    return put_within(changes, *key, line.stamp, item, writes);
  });
  if (!sorted || !any) return sorted;
  // `item`: as it was read of the table; empty: it was not there.
  const auto tell = [&](const std::string& key, std::string_view item, std::string_view within) -> Result<void> {
    const auto before = changes.take(kBefore, key);
    if (!before) return Failure(before.error());
    ItemChange change = decode_within(within);
    change.before = *before ? std::string_view(**before) : item;
    if (change.before.empty() && change.after.empty()) return {};
    const std::string json = key_json(snapshot.base.table.key, key);
    change.key = json;
    change.item_key = key;
    return visit(change);
  };
  const auto passed = read_items(store, snapshot, [&](const Line& line) -> Result<void> {
    const auto key = keys.key_of(line);
    if (!key) return Failure(key.error());
    const auto within = changes.take(kWithin, *key);
    if (!within) return Failure(within.error());
    return *within ? tell(*key, line.item, **within) : Result<void>();
  });
  if (!passed) return passed;
  return changes.visit(kWithin, [&](const std::string& key, std::string_view within) { return tell(key, {}, within); });
}

Result<ItemWrite> read_earlier_write(const ScratchTable& changes, const std::string& item_key, uint64_t number) {
  const auto found = changes.get(kReplaced, replaced_key(item_key, number));
  if (!found) return Failure(found.error());
  const std::optional<std::string>& value = *found;
  if (!value) return Failure(storage::Error{storage::ErrorCode::kIo, "A change is missing from the temporary files", {}});
  const ItemChange change = decode_within(*value);
  return ItemWrite{change.written, std::string(change.after)};
}

}  // namespace stator::archive
