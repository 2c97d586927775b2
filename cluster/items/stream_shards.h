// StreamShards: the shards that a partition divides its table's streams into (model/stream.h). Entries open and close them, so
// that every replica has the same: the schema turns a stream on or off, a split ends a shard and begins two, a roll ends one and
// begins the next. Pure; belongs to one ItemMachine.
#pragma once

#include <string_view>
#include <vector>

#include "cluster/log/log_entry.h"
#include "model/ids.h"
#include "model/row_kind.h"
#include "model/stream.h"
#include "model/table.h"

namespace stator::cluster {

class StreamShards {
 public:
  bool empty() const { return shards_.empty(); }
  // A row of kind kShard. False: it is damaged. In order of their keys.
  bool restore(std::string_view key, std::string_view value);

  // Each adds the rows that change. `entry`: the one that is being applied.
  void table_changed(const model::Table& table, const LogHeader& entry, std::vector<model::RowWrite>& rows);
  void split(model::PartitionId right, const LogHeader& entry, std::vector<model::RowWrite>& rows);
  // Closed ones of before `forget` go.
  void roll(model::Stamp forget, const LogHeader& entry, std::vector<model::RowWrite>& rows);
  // The `forget` of a roll that keeps every shard which readers may still see (api::has_expired).
  model::Stamp forgettable_before(model::Stamp horizon) const;
  // What the new half of the split that was applied last begins with.
  const std::vector<model::RowWrite>& rows_of_new_half() const { return new_half_; }

  const model::StreamShard* open() const { return shards_.empty() || !shards_.back().open() ? nullptr : &shards_.back(); }

 private:
  void close(const LogHeader& entry, std::vector<model::RowWrite>& rows);
  void begin(model::StreamShard shard, const LogHeader& entry, std::vector<model::RowWrite>& rows);
  uint64_t next_number(const LogHeader& entry) const;

  std::vector<model::StreamShard> shards_;  // the oldest first; only the last one may be open
  std::vector<model::RowWrite> new_half_;
};

}  // namespace stator::cluster
