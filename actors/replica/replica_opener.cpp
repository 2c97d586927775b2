// From disk to a replica.
#include "actors/replica/replica_opener.h"

#include <algorithm>
#include <chrono>
#include <thread>

#include "actors/runtime/clock.h"
#include "actors/replica/store_view.h"
#include "actors/runtime/ticker.h"
#include "cluster/items/item_machine.h"
#include "cluster/log/log_entry.h"
#include "cluster/items/stream_change.h"
#include "model/assert.h"
#include "model/table_record.h"
#include "storage/items/shared_space.h"

namespace stator::actors {
namespace {

using storage::LogState;
using storage::LogStore;
using storage::PartitionState;
using storage::ReplicaAddress;

constexpr std::chrono::milliseconds kRoomPause{10};
constexpr size_t kReadBytes = size_t{1} << 20;  // of the log, at a time
constexpr size_t kOpenedCacheBytes = 64 * 1024;

// Where terms begin in (base, last]: terms never fall along the log, so each rise is found by bisection.
storage::Result<void> find_terms(const LogStore& log, ReplicaAddress address, raft::Index first,
                                 raft::Index last, std::vector<raft::TermStart>& terms) {
  if (first > last) return {};
  auto last_term = log.term(address, last);
  if (!last_term.ok()) return model::Failure(last_term.error());
  for (raft::Index at = first; at <= last;) {
    auto term = log.term(address, at);
    if (!term.ok()) return model::Failure(term.error());
    terms.push_back({at, *term});
    if (*term == *last_term) break;
    raft::Index low = at, high = last;  // the term at low is *term, at high it is above
    while (high - low > 1) {
      raft::Index middle = low + (high - low) / 2;
      auto found = log.term(address, middle);
      if (!found.ok()) return model::Failure(found.error());
      (*found == *term ? low : high) = middle;
    }
    at = high;
  }
  return {};
}

// The stored log as Raft starts from it.
storage::Result<raft::InitialState> initial_state(const LogStore& log, ReplicaAddress address,
                                                  const LogState& stored, const PartitionState& state,
                                                  size_t tail_bytes) {
  raft::InitialState initial;
  initial.hard_state = stored.hard_state;
  initial.compacted_index = stored.base.index;
  initial.compacted_term = stored.base.term;
  initial.last_index = stored.last;
  initial.applied = state.applied.index;
  initial.membership = state.applied.membership;
  if (auto ok = find_terms(log, address, stored.first(), stored.last, initial.terms); !ok.ok()) {
    return model::Failure(ok.error());
  }
  // What is not applied is read once: for its membership entries, and to be replayed from memory as far as it
  // may be cached.
  size_t bytes = 0;
  raft::Index next = std::min(std::max(state.applied.index + 1, stored.first()), stored.last);
  while (next >= stored.first() && next <= stored.last) {
    auto entries = log.read(address, next, stored.last, kReadBytes);
    if (!entries.ok()) return model::Failure(entries.error());
    if (entries->empty()) break;
    next = entries->back().index + 1;
    for (raft::Entry& entry : *entries) {
      if (entry.kind == raft::EntryKind::kMembership && entry.index > initial.applied)
        initial.memberships.push_back(entry);
      bytes += entry.data->size();
      initial.tail.push_back(std::move(entry));
    }
    if (bytes > tail_bytes) {  // keep the newest: the rest is read again when its turn comes
      size_t drop = 0;
      while (bytes > tail_bytes && drop + 1 < initial.tail.size()) bytes -= initial.tail[drop++].data->size();
      initial.tail.erase(initial.tail.begin(), initial.tail.begin() + static_cast<ptrdiff_t>(drop));
    }
  }
  return initial;
}

// Requests of the last minute, and older ones that no block has, so that retries from before a restart are recognised.
storage::Result<void> recall(const LogStore& log, ReplicaAddress address, const LogState& stored,
                             const PartitionState& state, cluster::Replica& replica) {
  uint64_t now = wall_clock_micros();
  const auto is_old = [&](const cluster::LogHeader& header) {
    const bool in_block = header.index <= replica.recalled();
    return header.stamp.micros + (in_block ? cluster::kRequestIdMemoryMicros : cluster::kRequestIdRetentionMicros) < now;
  };
  raft::Index low = stored.first(), high = state.applied.index + 1;  // stamps rise along the log: bisect
  while (low < high) {
    raft::Index middle = low + (high - low) / 2;
    auto entry = log.read(address, middle, middle, 1);
    if (!entry.ok()) return model::Failure(entry.error());
    if (entry->empty()) break;
    auto header = cluster::decode_log_header(*entry->front().data);
    if (!header.ok() || is_old(*header)) {
      low = middle + 1;
    } else {
      high = middle;
    }
  }
  while (low <= state.applied.index) {
    auto entries = log.read(address, low, state.applied.index, kReadBytes);
    if (!entries.ok()) return model::Failure(entries.error());
    if (entries->empty()) break;
    for (const raft::Entry& entry : *entries) replica.recall(entry);
    low = entries->back().index + 1;
  }
  return {};
}

// A damaged block may be of the rows behind those that were read. In a cluster the replica opens even so: the node leads nothing
// any more, and whoever leads knows them. It gets everything anew from the others, for which it has to run.
bool others_have_them(const storage::Result<void>& status, const storage::ItemStore& items) {
  return !status.ok() && status.error().code == storage::ErrorCode::kCorruption && items.others_hold_it();
}

// Requests that lie in items/: those that were answered minutes ago, and what an installed snapshot brought.
storage::Result<void> recall_rows(const storage::ItemStore& items, const PartitionState& state,
                                  cluster::Replica& replica) {
  const uint64_t now = wall_clock_micros();
  storage::Result<void> status;
  for (const model::RowKind kind : {model::RowKind::kRequestBlock, model::RowKind::kRequest}) {
    auto rows = items.scan(state.space, kind, {});
    for (; rows.valid(); rows.next()) {
      const auto key = storage::own_key(state, kind, rows.key());
      if (key) replica.recall({kind, std::string(*key), std::string(rows.value())}, now);
    }
    if (status.ok()) status = rows.status();
  }
  if (others_have_them(status, items)) return {};
  return status;
}

// Which entries a partition's change log has.
enum class Kept : uint8_t { kNone, kShown, kWrites };  // kShown: those of which a stream shows something

bool is_kept(std::string_view entry, Kept kept) {
  if (kept != Kept::kWrites) return cluster::is_kept(entry);
  const auto header = cluster::decode_log_header(entry);
  return header.ok() && header->kind == cluster::LogKind::kWrite;
}

// What a crash took of the change log is still in the Raft log, which is cut only where both are synced.
storage::Result<void> refill_changes(const ReplicaServices& services, ReplicaAddress address, const LogState& stored,
                                     const PartitionState& state, Kept which) {
  storage::ChangeLog& changes = services.store.changes();
  const storage::ChangesId id = storage::changes_of(state);
  raft::Index next = std::max({changes.last(id), stored.items_synced, stored.base.index}) + 1;
  while (next <= state.applied.index) {
    auto entries = services.store.log().read(address, next, state.applied.index, kReadBytes);
    if (!entries.ok()) return model::Failure(entries.error());
    if (entries->empty()) break;
    std::vector<std::shared_ptr<const std::string>> kept;
    for (const raft::Entry& entry : *entries) {
      if (is_kept(*entry.data, which)) kept.push_back(entry.data);
    }
    if (auto added = changes.append(id, kept); !added.ok()) return added;
    next = entries->back().index + 1;
  }
  // A sync of items/ from before this may already wait in the replica's mailbox, and would let it cut these entries.
  return changes.sync(id);
}

// The shards of its table's streams.
storage::Result<cluster::StreamShards> load_shards(const storage::ItemStore& items, const PartitionState& state) {
  cluster::StreamShards shards;
  auto rows = items.scan(state.space, model::RowKind::kShard, {});
  for (; rows.valid(); rows.next()) {
    const auto key = storage::own_key(state, model::RowKind::kShard, rows.key());
    if (!key || shards.restore(*key, rows.value())) continue;
    return model::Failure(storage::Error{storage::ErrorCode::kCorruption,
                                         "A stream shard of partition " + std::to_string(state.partition.value) +
                                             " is damaged; restore the data folder from a copy",
                                         {}});
  }
  if (auto status = rows.status(); !status.ok() && !others_have_them(status, items)) return model::Failure(status.error());
  return shards;
}

// Items that transactions held.
storage::Result<void> restore_locks(const storage::ItemStore& items, const PartitionState& state, cluster::ItemMachine& machine) {
  // A damaged block of other rows can lie where locks would be, even in a file that has no row of this partition.
  if (state.without_locks) {
    auto probe = items.scan(state.space, model::RowKind::kLock, state.applied.range);
    while (probe.valid()) probe.next();
    if (!probe.status().ok()) return {};
  }
  auto rows = items.scan(state.space, model::RowKind::kLock, state.applied.range);
  for (; rows.valid(); rows.next()) {
    if (machine.restore({model::RowKind::kLock, std::string(rows.key()), std::string(rows.value())})) continue;
    return model::Failure(storage::Error{storage::ErrorCode::kCorruption,
                                         "A transaction's lock in partition " + std::to_string(state.partition.value) +
                                             " is damaged; restore the data folder from a copy",
                                         {}});
  }
  if (auto status = rows.status(); !status.ok() && !others_have_them(status, items)) return status;
  return {};
}

// The floor and the lanes of a global table.
storage::Result<void> restore_checkpoint(const storage::ItemStore& items, const PartitionState& state,
                                         cluster::ItemMachine& machine) {
  if (!machine.table() || !machine.table()->replication) return {};
  auto row = items.get(state.space, model::RowKind::kCheckpoint, storage::stored_key(state, model::RowKind::kCheckpoint, {}));
  if (!row.ok()) return model::Failure(row.error());
  if (!*row || machine.restore({model::RowKind::kCheckpoint, {}, std::move(**row)})) return {};
  return model::Failure(storage::Error{storage::ErrorCode::kCorruption,
                                       "The replication checkpoint of partition " + std::to_string(state.partition.value) +
                                           " is damaged; restore the data folder from a copy",
                                       {}});
}

// A damaged block of other rows can lie where the receipt would be. That must not keep the partition from serving clients, so it
// gets a receipt that cannot be read.
storage::Result<void> restore_receipt(const storage::ItemStore& items, const PartitionState& state, cluster::ItemMachine& machine) {
  auto row = items.get(state.space, model::RowKind::kReceipt, storage::stored_key(state, model::RowKind::kReceipt, {}));
  if (!row.ok() && row.error().code != storage::ErrorCode::kCorruption) return model::Failure(row.error());
  if (!row.ok() || *row) machine.restore({model::RowKind::kReceipt, {}, row.ok() ? std::move(**row) : std::string()});
  return {};
}

// A crash came between the two writes of an install (docs/internals/raft.md): items/ has the snapshot, and the log is
// one that it was to take the place of.
storage::Result<bool> is_overtaken(const LogStore& log, ReplicaAddress address, const LogState& stored,
                                   const PartitionState& state) {
  if (stored.last < state.applied.index) return true;
  if (state.applied.index < stored.base.index) return false;  // not so: Store::open() refuses it
  auto term = log.term(address, state.applied.index);
  if (!term.ok()) return model::Failure(term.error());
  return *term != state.applied.term;
}

// Begins the log behind a state that is there already. Returns what is stored then.
storage::Result<LogState> begin_log(const ReplicaServices& services, ReplicaAddress address,
                                    const PartitionState& state, raft::HardState hard_state) {
  LogState stored;
  stored.base = {state.applied.index, state.applied.term, state.applied.membership};
  stored.last = state.applied.index;
  stored.last_term = state.applied.term;
  stored.hard_state = hard_state;
  storage::Submission begin;
  begin.update.replica = address;
  begin.update.reset = stored.base;
  begin.awaits_company = true;  // its first vote or entry
  // The term covers the log, and a vote is of its own term.
  if (hard_state.term < state.applied.term) {
    stored.hard_state = {state.applied.term, model::ReplicaId()};
    begin.update.hard_state = stored.hard_state;
  }
  if (stored.base.index > 0) {
    // That state is to be durable first (protocol 1).
    if (auto synced = services.store.items().sync(); !synced.ok()) return model::Failure(synced.error());
    begin.update.items_synced = stored.base.index;
  }
  begin.committed = [](const storage::Result<void>&) {};  // a failure comes again with the first entry
  // Full while the disk is behind: it takes this once there is room, or it has failed.
  while (!services.committer.try_submit(begin)) std::this_thread::sleep_for(kRoomPause);
  return stored;
}

// A replica that was removed here promised things that are gone with it: it never comes back under its old id
// (docs/internals/protocols.md, protocol 5).
storage::Result<void> check_not_removed(const LogStore& log, ReplicaAddress address) {
  model::ReplicaId minimum = log.minimum_replica(address.partition);
  if (address.replica >= minimum) return {};
  return model::Failure(storage::Error{
      storage::ErrorCode::kRemoved,
      "Replica " + std::to_string(address.replica.value) + " of partition " +
          std::to_string(address.partition.value) + " was removed from this node; only replica " +
          std::to_string(minimum.value) + " or a later one may take its place",
      {}});
}

storage::Result<OpenedReplica> open(const ReplicaServices& services, cluster::ReplicaConfig config,
                                    PartitionState state, const storage::RecoveredReplica* recovered,
                                    std::unique_ptr<cluster::StateMachine> machine, Kept kept = Kept::kNone) {
  LogStore& log = services.store.log();
  ReplicaAddress address{state.partition, state.replica};
  config.raft.self = state.replica;
  config.formats_max = services.formats_max;
  config.shares_log = services.sender == nullptr;
  if (services.log_cut_entries_min != 0) config.log_cut_entries_min = services.log_cut_entries_min;
  // Who could tell it of lost connections is there too.
  if (services.sender) config.raft.rest_ticks = kRestTicks;
  config.raft.seed = state.replica.value * 0x9E3779B97F4A7C15ULL ^ wall_clock_micros();
  LogState stored;
  bool begun = recovered && recovered->log;
  if (begun) {
    stored = *recovered->log;
    // Nothing is applied yet: the members are those that the log was begun with, whatever is wished by now.
    if (!recovered->state) state.applied.membership = stored.base.membership;
    auto overtaken = is_overtaken(log, address, stored, state);
    if (!overtaken.ok()) return model::Failure(overtaken.error());
    begun = !*overtaken;
  }
  if (!begun) {
    auto fresh = begin_log(services, address, state, stored.hard_state);
    if (!fresh.ok()) return model::Failure(fresh.error());
    stored = std::move(*fresh);
  }
  // Many replicas are opened before any has a turn in which it could evict.
  auto initial = initial_state(log, address, stored, state, std::min(config.raft.cached_log_bytes_max, kOpenedCacheBytes));
  if (!initial.ok()) return model::Failure(initial.error());
  OpenedReplica opened;
  opened.replica = std::make_unique<cluster::Replica>(std::move(config), std::move(*initial),
                                                      state.applied, std::move(machine));
  // Alone, nobody else has to read what it writes.
  if (!services.sender) opened.replica->write_version(services.formats_max);
  if (recovered && recovered->state) {
    if (auto ok = recall_rows(services.store.items(), state, *opened.replica); !ok.ok())
      return model::Failure(ok.error());
  }
  if (begun && kept != Kept::kNone) {
    if (auto ok = refill_changes(services, address, stored, state, kept); !ok.ok()) return model::Failure(ok.error());
  }
  if (begun) {
    if (auto ok = recall(log, address, stored, state, *opened.replica); !ok.ok())
      return model::Failure(ok.error());
  }
  if (state.partition) opened.replica->limit_remembered(kOpenedCacheBytes);
  opened.state = std::move(state);
  opened.begun = !begun;
  return opened;
}

}  // namespace

storage::Result<OpenedReplica> open_partition(const ReplicaServices& services,
                                              const cluster::Partition& partition,
                                              const cluster::ReplicaPlace& place,
                                              const storage::RecoveredReplica* recovered,
                                              cluster::ReplicaConfig config) {
  const ReplicaAddress address{partition.id, place.id};
  STATOR_ASSERT(!recovered || recovered->address == address, "what was recovered is this replica's");
  if (auto ok = check_not_removed(services.store.log(), address); !ok.ok()) return model::Failure(ok.error());
  storage::ItemStore& items = services.store.items();
  PartitionState state;
  std::optional<model::Table> table;
  cluster::StreamShards shards;
  if (recovered && recovered->state) {
    state = *recovered->state;
    auto loaded = load_shards(items, state);
    if (!loaded.ok()) return model::Failure(loaded.error());
    shards = std::move(*loaded);
    auto row = items.get(state.space, model::RowKind::kSchema, storage::stored_key(state, model::RowKind::kSchema, {}));
    if (!row.ok()) return model::Failure(row.error());
    if (*row) {
      auto decoded = model::decode_table_record(**row);
      if (!decoded.ok()) {
        return model::Failure(storage::Error{storage::ErrorCode::kCorruption,
                                             "The schema of partition " + std::to_string(partition.id.value) +
                                                 " is damaged; restore the data folder from a copy",
                                             {}});
      }
      table = std::move(*decoded);
    }
    if (table && !table->local_indexes.empty() && state.applied.local_indexes.empty()) {
      // Nothing is there, or it was written before entries were counted.
      auto counts = count_local_entries(items, state.space, state.applied.range);
      if (!counts.ok()) return model::Failure(counts.error());
      state.applied.local_indexes = std::move(*counts);
    }
  } else {
    auto space = items.allocate_space();
    if (!space.ok()) return model::Failure(space.error());
    state.partition = partition.id;
    state.table = partition.table;
    state.space = *space;
    state.changes = space->value;
    state.replica = place.id;
    state.applied.range = cluster::first_range(partition);
    state.lineage.parent = partition.parent;
    state.applied.membership = cluster::first_members(partition);
  }
  config.partition = partition.id;
  config.table = partition.table;
  const bool keeps_writes = table && (table->archived || table->global());
  const Kept kept = keeps_writes ? Kept::kWrites : shards.empty() ? Kept::kNone : Kept::kShown;
  auto machine = std::make_unique<cluster::ItemMachine>(std::move(table), services.collection_bytes_max, std::move(shards));
  if (recovered && recovered->state) {
    if (auto ok = restore_locks(items, state, *machine); !ok.ok()) return model::Failure(ok.error());
    if (auto ok = restore_receipt(items, state, *machine); !ok.ok()) return model::Failure(ok.error());
    if (auto ok = restore_checkpoint(items, state, *machine); !ok.ok()) return model::Failure(ok.error());
  }
  return open(services, std::move(config), std::move(state), recovered, std::move(machine), kept);
}

storage::Result<OpenedReplica> open_metadata(const ReplicaServices& services, model::ReplicaId self,
                                             const raft::Membership& members, cluster::Placement placement,
                                             cluster::PartitionCounts counts,
                                             const storage::RecoveredReplica* recovered) {
  const ReplicaAddress address{model::PartitionId(), self};
  if (recovered && recovered->address != address) {
    return model::Failure(storage::Error{
        storage::ErrorCode::kCorruption,
        "The data folder holds replica " + std::to_string(recovered->address.replica.value) +
            " of the metadata group, and its CLUSTER file names replica " + std::to_string(self.value) +
            ": they come from different data folders; move the folder aside, keep it, and let the node rejoin",
        {}});
  }
  if (auto ok = check_not_removed(services.store.log(), address); !ok.ok()) return model::Failure(ok.error());
  storage::ItemStore& items = services.store.items();
  PartitionState state;
  std::vector<cluster::MetadataMachine::StoredRow> rows;
  if (recovered && recovered->state) {
    state = *recovered->state;
    for (model::RowKind kind : cluster::MetadataMachine::kRowKinds) {
      auto scan = items.scan(state.space, kind, {});
      for (; scan.valid(); scan.next())
        rows.push_back({kind, std::string(scan.key()), std::string(scan.value())});
      if (auto status = scan.status(); !status.ok()) return model::Failure(status.error());
    }
  } else {
    auto space = items.allocate_space();
    if (!space.ok()) return model::Failure(space.error());
    state.space = *space;
    state.replica = self;
    state.applied.range_epoch = 0;  // group 0 never splits
    state.applied.membership = members;
  }
  auto restored = cluster::MetadataMachine::restore(rows);
  if (!restored.ok()) {
    return model::Failure(storage::Error{
        storage::ErrorCode::kCorruption,
        "The cluster's metadata is damaged: " + std::string(cluster::log_entry_error_text(restored.error())),
        {}});
  }
  return open(services, {}, std::move(state), recovered,
              std::make_unique<cluster::MetadataMachine>(std::move(*restored), std::move(placement),
                                                         std::move(counts)));
}

}  // namespace stator::actors
