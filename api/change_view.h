// ChangeView: what one partition changed, as the reads of streams see it: its shards, and the records in them, in the log's
// order. The replica gives what it has applied, a test a list in memory. Const, without side effects.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string_view>
#include <vector>

#include "api/error.h"
#include "model/attribute_value.h"
#include "model/ids.h"
#include "model/stream.h"

namespace stator::api {

// From log format 8 on, the ordinals of an entry's records begin at a number that depends on the entry's stamp, this one or a
// higher one. A data folder that is put back uses the same indexes again, but gives its records other sequence numbers.
inline constexpr uint32_t kFirstTaggedOrdinal = 1'000;

// One record. Its place is the log entry's index and, there, the operation's ordinal: no two records of a partition have one.
struct ChangeRecord {
  uint64_t index = 0;
  uint32_t ordinal = 0;
  model::Stamp stamp;
  std::string_view event;               // "INSERT", "MODIFY", "REMOVE"
  bool expired = false;                 // removed by the time to live
  uint32_t schema_version = 0;          // of the table by which it was evaluated
  const model::Item* after = nullptr;   // null: removed
  const model::Item* before = nullptr;  // null: there was none, or it was not kept; of what was removed at least the key
};

class ArchiveView;

class ChangeView {
 public:
  virtual ~ChangeView() = default;
  // The same partition as backups read it (api/archive_view.h). Null: there is no such view.
  virtual const ArchiveView* archive() const { return nullptr; }
  virtual model::PartitionId partition() const = 0;
  virtual const std::vector<model::StreamShard>& shards() const = 0;  // the oldest first
  virtual uint64_t applied() const = 0;                               // entries up to here are seen
  virtual uint64_t begin() const = 0;        // records of entries below this index may be gone; 0: none are
  virtual model::Stamp horizon() const = 0;  // what is older has passed the retention
  // No record at or after this place has been deleted. It is right after the last deleted record if that is known.
  virtual model::StreamPlace complete_from() const { return {begin(), 0}; }
  // Whether an entry above `index` may have had a record that is now deleted, or older than horizon().
  virtual bool has_expired_record_after(uint64_t /*index*/) const { return true; }
  // Of the entry at applied().
  virtual model::Stamp applied_stamp() const { return {}; }
  // When this node opened its data folder. A position from before that may be of a history that the folder does not have.
  virtual model::Stamp opened() const { return {}; }
  // Whether records may be deleted before they pass horizon().
  virtual bool trims_early() const { return false; }
  // A read that finds nothing may answer nothing_yet(): it is done again once there is something.
  virtual bool may_wait() const { return false; }
  // Visits the records of entries `from` to `to`, both included, until `visit` returns false.
  using Visitor = std::function<bool(const ChangeRecord&)>;
  virtual Result<void> read(uint64_t from, uint64_t to, const Visitor& visit) const = 0;
  // The first entry with records that is stamped then or later; nothing: there is none yet.
  virtual Result<std::optional<uint64_t>> find(model::Stamp stamp) const = 0;
};

}  // namespace stator::api
