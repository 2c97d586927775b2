// LevelDbLog's writing: the updates of many replicas become one LevelDB batch.
//
// Entries that a cut drops are deleted a few at a time with the writes that follow (a snapshot may drop
// 100,000 at once); the base row remembers where they begin, so that a restart goes on with it.
#include <algorithm>
#include <bit>

#include "storage/files/slice.h"
#include "storage/log/leveldb_log.h"
#include "storage/log/log_rows.h"

namespace stator::storage {

namespace {

constexpr size_t kGarbageRowsPerWrite = 1024;

// The 25 bytes of an entry's key, with only the index rewritten from entry to entry.
class EntryKey {
 public:
  explicit EntryKey(ReplicaAddress address) : key_(entry_key(address, 0)) {}
  std::string_view at(Index index) {
    const uint64_t big = std::byteswap(index);
    key_.replace(kLogKeyPrefix, sizeof big, reinterpret_cast<const char*>(&big), sizeof big);
    return key_;
  }

 private:
  std::string key_;
};

}  // namespace

struct LevelDbLog::Batch {
  leveldb::WriteBatch rows;
  std::vector<Garbage> garbage;
  std::string scratch;

  Garbage* garbage_of(ReplicaAddress address) {
    const auto found =
        std::find_if(garbage.begin(), garbage.end(), [&](const Garbage& g) { return g.replica == address && !g.removed; });
    return found == garbage.end() ? nullptr : &*found;
  }
  // Entries up to `to` are dead now; `first` was the first live one. Where the dead ones begin; to + 1 where
  // there are none.
  Index add_garbage(ReplicaAddress address, Index first, Index to) {
    if (Garbage* known = garbage_of(address)) {
      known->to = std::max(known->to, to);
      return known->from;
    }
    if (first > to) return to + 1;
    garbage.push_back({address, first, to, false});
    return first;
  }
};

void LevelDbLog::add_reset(Batch& batch, const Step& step) {
  const ReplicaAddress address = step.update->replica;
  const LogBase& base = *step.update->reset;
  Index physical_first = base.index + 1;
  if (step.existed) {
    // What lies above the new base would be taken for new entries: it goes at once. The rest is garbage.
    EntryKey key(address);
    for (Index index = base.index + 1; index <= step.last; ++index) batch.rows.Delete(slice(key.at(index)));
    const bool any = batch.garbage_of(address) || step.last > step.base;
    if (any) physical_first = batch.add_garbage(address, step.base + 1, std::min(base.index, step.last));
  }
  const std::string key = log_key(address, LogRowKind::kBase);
  batch.rows.Put(key, encode_base(key, {base, physical_first}));
}

void LevelDbLog::add_entries(Batch& batch, const LogUpdate& update, Index old_last) {
  EntryKey key(update.replica);
  for (const Entry& entry : update.entries) {
    const std::string_view row_key = key.at(entry.index);
    encode_entry(row_key, entry, batch.scratch);
    batch.rows.Put(slice(row_key), batch.scratch);
  }
  for (Index index = update.entries.back().index + 1; index <= old_last; ++index) batch.rows.Delete(slice(key.at(index)));
}

void LevelDbLog::add_removal(Batch& batch, const Step& step) {
  const ReplicaAddress address = step.update->replica;
  const std::string key = log_key({address.partition, ReplicaId()}, LogRowKind::kMinimumReplica);
  batch.rows.Put(key, encode_number(key, step.minimum.value));
  if (!step.existed) return;
  for (const LogRowKind kind : {LogRowKind::kHardState, LogRowKind::kBase, LogRowKind::kItemsSynced}) {
    batch.rows.Delete(log_key(address, kind));
  }
  Garbage dead{address, step.base + 1, step.last, true};
  if (const Garbage* below = batch.garbage_of(address)) {
    dead.from = below->from;
    std::erase_if(batch.garbage, [&](const Garbage& g) { return g.replica == address; });
  }
  const std::string removed = log_key(address, LogRowKind::kRemoved);
  batch.rows.Put(removed, encode_range(removed, {dead.from, dead.to}));
  batch.garbage.push_back(dead);
}

void LevelDbLog::delete_some_garbage(Batch& batch) {
  size_t budget = kGarbageRowsPerWrite;
  for (Garbage& garbage : batch.garbage) {
    EntryKey key(garbage.replica);
    for (; budget > 0 && garbage.from <= garbage.to; --budget, ++garbage.from) {
      batch.rows.Delete(slice(key.at(garbage.from)));
    }
    if (garbage.from > garbage.to && garbage.removed) batch.rows.Delete(log_key(garbage.replica, LogRowKind::kRemoved));
    if (budget == 0) break;
  }
  std::erase_if(batch.garbage, [](const Garbage& garbage) { return garbage.from > garbage.to; });
}

void LevelDbLog::add_step(Batch& batch, const Step& step) {
  const LogUpdate& update = *step.update;
  if (update.remove_with_minimum) return add_removal(batch, step);
  if (update.reset) add_reset(batch, step);
  const Index base = update.reset ? update.reset->index : step.base;
  if (update.hard_state) {
    const std::string key = log_key(update.replica, LogRowKind::kHardState);
    batch.rows.Put(key, encode_hard_state(key, *update.hard_state));
  }
  if (!update.entries.empty()) add_entries(batch, update, update.reset ? base : step.last);
  if (update.items_synced) {
    const std::string key = log_key(update.replica, LogRowKind::kItemsSynced);
    batch.rows.Put(key, encode_number(key, step.items_synced));
  }
  if (update.cut && update.cut->index > base) {
    const Index physical_first = batch.add_garbage(update.replica, base + 1, update.cut->index);
    const std::string key = log_key(update.replica, LogRowKind::kBase);
    batch.rows.Put(key, encode_base(key, {*update.cut, physical_first}));
  }
}

Result<void> LevelDbLog::commit(Staged& staged) {
  Batch batch;
  batch.garbage = garbage_;
  for (const Step& step : staged.steps) add_step(batch, step);
  delete_some_garbage(batch);
  if (auto written = engine_->write(batch.rows, true); !written) return written;
  garbage_ = std::move(batch.garbage);
  publish(staged);
  return {};
}

Result<void> LevelDbLog::set_incarnation(const std::string& incarnation) {
  std::lock_guard writing(write_mutex_);
  leveldb::WriteBatch batch;
  batch.Put(incarnation_key(), incarnation);
  return engine_->write(batch, true);
}

}  // namespace stator::storage
