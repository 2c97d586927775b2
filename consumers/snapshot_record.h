// An existing item as the INSERT record that a snapshot delivers. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "api/json.h"
#include "model/table.h"

namespace stator::consumers {

// What all records of a snapshot have in common.
struct SnapshotOrigin {
  model::KeySchema key;
  std::string stream_arn;
  std::string view;    // its StreamViewType, which the records follow
  double seconds = 0;  // when the snapshot was asked for; no record of the stream that follows is older
};

struct SnapshotItem {
  std::string key;    // as model/key.h encodes it
  std::string keys;   // the key attributes, as JSON
  std::string image;  // as JSON; empty if the view has no new images
  uint64_t bytes = 0;
};

// Returns nothing unless `item` is an item with the table's key.
std::optional<SnapshotItem> read_snapshot_item(const SnapshotOrigin& origin, const api::json::Value& item);

// Begins with a zero, so it is lower than that of any record of a stream.
std::string snapshot_sequence_number(uint64_t number);

// The eventID does not depend on `number`, which may differ when the item is delivered again.
std::string snapshot_record_json(const SnapshotOrigin& origin, const SnapshotItem& item, uint64_t number);

}  // namespace stator::consumers
