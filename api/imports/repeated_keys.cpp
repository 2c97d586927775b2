// Only hashes of 64 bits are kept. A collision is improbable, and would only add a note.
#include "api/imports/repeated_keys.h"

#include <algorithm>

#include "model/checksum.h"
#include "model/key.h"
#include "model/text.h"

namespace stator::imports {

uint64_t& RepeatedKeys::slot_of(uint64_t hash) {
  const size_t mask = slots_.size() - 1;
  size_t at = hash & mask;
  while (slots_[at] != 0 && slots_[at] != hash) at = (at + 1) & mask;
  return slots_[at];
}

void RepeatedKeys::grow() {
  const std::vector<uint64_t> old = std::exchange(slots_, std::vector<uint64_t>(std::max<size_t>(64, 2 * slots_.size())));
  for (const uint64_t hash : old) {
    if (hash != 0) slot_of(hash) = hash;
  }
}

void RepeatedKeys::add(const Record& record, std::string_view file) {
  if (record.deletes) return;
  std::string key;
  for (const KeyColumn& column : keys_) {
    const model::AttributeValue* value = record.item.find(column.name);
    if (value == nullptr || !value->is(column.type)) return;  // the table will refuse it
    model::append_key_part(key, model::key_attribute_bytes(*value));
  }
  if (2 * remembered_ >= slots_.size()) grow();
  const uint64_t hash = std::max<uint64_t>(model::checksum_of({key}), 1);
  uint64_t& slot = slot_of(hash);
  if (slot == 0 && remembered_ == remembered_max_) {
    ++forgotten_;
  } else if (slot == 0) {
    slot = hash;
    ++remembered_;
  } else if (++repeated_ == 1) {
    first_repeated_ = "line " + std::to_string(record.line) + (file.empty() ? "" : " of " + std::string(file));
  }
}

std::string RepeatedKeys::note() const {
  std::string text;
  if (repeated_ != 0) {
    const std::string names = model::joined(keys_, ", ", [](const KeyColumn& column) { return excerpt(column.name); });
    text = counted(repeated_, "item has", "items have") + " the same key (" + names + ") as an earlier one, first in " +
           first_repeated_ + ". Only the last item of each key stays.";
  }
  if (forgotten_ > 1)
    text +=
        (text.empty() ? "" : " ") + ("Only the first " + counted(remembered_, "key was", "keys were") + " checked for repeats.");
  return text;
}

}  // namespace stator::imports
