// A scripted workload of a store, and a model that knows what each moment of it may leave behind: for tests that make the disk
// fail under it. The write buffer is 64 KiB, so both databases rotate and compact several times. LevelDB's background work
// runs between the steps only, so an operation's number always means the same operation.
#pragma once

#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include "tests/unit/storage/fixtures.h"

namespace stator::storage {

inline constexpr uint64_t kPartitions = 3;
inline constexpr int kSteps = 26;

inline ReplicaAddress replica_of(uint64_t partition) { return address(partition, 10 + partition); }

inline std::string data_of(uint64_t partition, Index index, Term term) {
  const std::string text =
      std::to_string(partition) + "/" + std::to_string(index) + "/" + std::to_string(term) + " ";
  std::string data = text;
  const size_t size = 300 + (partition * 977 + index * 613 + term * 131) % 5000;
  while (data.size() < size) data += data;  // Doubling matters, since the crash tests call this for every entry of every run.
  data.resize(size);
  return data;
}

// Consecutive entries go to different stripes.
inline std::string row_of(Index index) { return static_cast<char>(index % 3 * 100) + std::to_string(100000 + index); }

// One replica's log as the test believes it to be.
struct LogModel {
  HardState hard_state;
  Index base = 0;
  Term base_term = 0;
  std::map<Index, Term> entries;
  Index items_synced = 0;
  bool exists = false;
  Index last() const { return entries.empty() ? base : entries.rbegin()->first; }
  Term last_term() const { return entries.empty() ? base_term : entries.rbegin()->second; }
};
using Logs = std::map<uint64_t, LogModel>;

inline void apply_to(Logs& logs, const LogUpdate& update) {
  LogModel& log = logs[update.replica.partition.value];
  if (update.reset) log.exists = true;
  if (update.hard_state) log.hard_state = *update.hard_state;
  if (!update.entries.empty())
    log.entries.erase(log.entries.lower_bound(update.entries.front().index), log.entries.end());
  for (const Entry& e : update.entries) log.entries[e.index] = e.term;
  if (update.items_synced) log.items_synced = *update.items_synced;
  if (update.cut) {
    log.entries.erase(log.entries.begin(), log.entries.upper_bound(update.cut->index));
    log.base = update.cut->index;
    log.base_term = update.cut->term;
  }
}

// What is acknowledged, and what was under way when the store died.
struct Model {
  Logs logs;
  Logs logs_if_written;  // with the write under way; = logs where there is none
  std::map<uint64_t, Index> applied;
  std::map<uint64_t, Index> synced;
  std::map<uint64_t, std::map<Index, Term>>
      given;  // to items/, acknowledged or not: entries that are never replaced
};

inline StoreOptions small_store(uint32_t format = kDataFormatStriped) {
  StoreOptions options;
  options.new_format = format;
  options.stripes.count = 3;
  for (EngineOptions* engine : {&options.log, &options.items}) {
    engine->write_buffer_bytes = 64 * 1024;
    engine->background = DatabaseEnv::Background::kManual;
  }
  if (format >= kDataFormatStriped) options.log.write_buffer_bytes = 32 * 1024;  // of a segment: two or three steps
  return options;
}

// Runs steps against a store until one fails. Deterministic.
class Workload {
 public:
  Workload(Store& store, Model& model) : store_(store), model_(model) {}

  // False where the store failed.
  bool run(int from, int to) {
    for (int step = from; step < to; ++step) {
      if (!(append(step) && apply(step) && cut(step))) return false;
      run_log_background(store_);
      store_.items().engine().run_background();
    }
    return true;
  }

 private:
  bool write(const std::vector<LogUpdate>& updates) {
    for (const LogUpdate& update : updates) apply_to(model_.logs_if_written, update);
    if (!store_.log().write(updates)) return false;
    model_.logs = model_.logs_if_written;
    return true;
  }

  bool append(int step) {
    std::vector<LogUpdate> updates;
    for (uint64_t p = 1; p <= kPartitions; ++p) {
      if (!model_.logs[p].exists) updates.push_back(birth(replica_of(p)));
      LogUpdate update;
      update.replica = replica_of(p);
      const LogModel& log = model_.logs[p];
      Term term = std::max<Term>(log.hard_state.term, 1);
      Index first = log.last() + 1;
      // Now and then a new term replaces what is not committed: the last two entries are never applied.
      if (step % 5 == static_cast<int>(p)) {
        update.hard_state = HardState{++term, ReplicaId(step % 2 ? 10 + p : 0)};
        first = std::max(committed(p) + 1, first > 2 ? first - 2 : 1);
      }
      for (Index index = first; index < first + 1 + (step + p) % 3; ++index) {
        update.entries.push_back(entry(index, term, data_of(p, index, term)));
      }
      updates.push_back(std::move(update));
    }
    return write(updates);
  }

  Index committed(uint64_t p) const {
    const Index last = model_.logs.at(p).last();
    const auto applied = model_.applied.find(p);
    return std::max(last > 2 ? last - 2 : 0, applied == model_.applied.end() ? 0 : applied->second);
  }

  bool apply(int step) {
    std::vector<ApplyBatch> batches;
    for (uint64_t p = 1; p <= kPartitions; ++p) {
      if (step % 4 == static_cast<int>(p)) continue;  // it lags behind
      const auto known = store_.items().partition_state(PartitionId(p));
      if (!known && known.error().code != ErrorCode::kNotFound) return false;
      SpaceId space;
      if (known) {
        space = known->space;
      } else {
        auto allocated = store_.items().allocate_space();
        if (!allocated) return false;
        space = *allocated;
      }
      ApplyBatch batch{state_of(replica_of(p), space, committed(p)), {}, {}, {}};
      for (Index index = model_.applied[p] + 1; index <= committed(p); ++index) {
        const Term term = model_.logs[p].entries.at(index);
        model_.given[p][index] = term;
        batch.rows.push_back({RowKind::kItem, row_of(index), data_of(p, index, term)});
      }
      batches.push_back(std::move(batch));
    }
    if (!store_.items().apply(batches)) return false;
    for (const ApplyBatch& batch : batches)
      model_.applied[batch.state.partition.value] = batch.state.applied.index;
    // Now and then LevelDB gets it before a sync.
    return step % 2 != 0 || store_.items().write_back().ok();
  }

  bool cut(int step) {
    if (step % 3 != 0) return true;
    const auto synced = store_.items().sync();
    if (!synced) return false;
    std::vector<LogUpdate> updates;
    for (const SyncedIndex& index : *synced) {
      const uint64_t p = index.replica.partition.value;
      model_.synced[p] = index.index;
      LogUpdate update;
      update.replica = index.replica;
      update.items_synced = index.index;
      if (step % 2 == 0 && index.index > model_.logs[p].base) {
        update.cut =
            LogBase{index.index, model_.logs[p].entries.at(index.index), {{replica_of(p).replica}, {}}};
      }
      updates.push_back(update);
    }
    return updates.empty() || write(updates);
  }

  Store& store_;
  Model& model_;
};

// "" where the store's log of all replicas is as the model's.
inline std::string log_difference(Store& store, const Logs& logs) {
  for (const auto& [p, model] : logs) {
    const auto state = store.log().state(replica_of(p));
    const std::string where = "partition " + std::to_string(p) + ": ";
    if (state.has_value() != model.exists) return where + "exists";
    if (!state) continue;
    if (!(state->hard_state == model.hard_state)) return where + "hard state";
    if (state->base.index != model.base || state->base.term != model.base_term) return where + "base";
    if (state->last != model.last() || state->last_term != model.last_term()) return where + "last";
    if (state->items_synced != model.items_synced) return where + "items synced";
    const auto entries = store.log().read(replica_of(p), model.base + 1, UINT64_MAX, 1 << 30);
    if (!entries) return where + why(entries);
    if (entries->size() != model.entries.size()) return where + "number of entries";
    for (const Entry& e : *entries) {
      if (!model.entries.contains(e.index) || model.entries.at(e.index) != e.term ||
          *e.data != data_of(p, e.index, e.term)) {
        return where + "entry " + std::to_string(e.index);
      }
    }
  }
  return "";
}

// Checks the store against the model, and takes over into the model what turned out to be there.
inline void check(Store& store, Model& model) {
  const std::string as_acknowledged = log_difference(store, model.logs);
  const std::string as_under_way = log_difference(store, model.logs_if_written);
  ASSERT_TRUE(as_acknowledged.empty() || as_under_way.empty()) << as_acknowledged << "; " << as_under_way;
  if (!as_acknowledged.empty()) model.logs = model.logs_if_written;
  model.logs_if_written = model.logs;
  for (const RecoveredReplica& replica : store.recovered()) {
    const uint64_t p = replica.address.partition.value;
    ASSERT_TRUE(replica.log.has_value()) << "items/ is ahead of log/";
    const Index applied = replica.state ? replica.state->applied.index : 0;
    ASSERT_LE(applied, replica.log->last) << "items/ is ahead of log/";
    ASSERT_GE(applied, replica.log->items_synced);
    ASSERT_GE(applied, model.synced[p]) << "a sync was acknowledged";
    ASSERT_LE(applied, model.given[p].size());
    model.applied[p] = applied;
    if (!replica.state) continue;
    Index rows = 0;
    auto scan = store.items().scan(replica.state->space, RowKind::kItem, {});
    for (; scan.valid(); scan.next()) {
      ++rows;
      const Index index = std::stoull(std::string(scan.key().substr(1))) - 100000;
      ASSERT_TRUE(index <= applied && scan.key() == row_of(index)) << "a row does not belong here";
      ASSERT_EQ(data_of(p, index, model.given[p].at(index)), scan.value());
    }
    ASSERT_OK(scan.status());
    ASSERT_EQ(applied, rows);
  }
}

}  // namespace stator::storage
