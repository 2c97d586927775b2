// A space is a table's if it has a row that only this table's logs have, or if its rows fit no other table.
#include "server/recovery/lost_states.h"

#include <algorithm>
#include <deque>
#include <set>
#include <unordered_map>

#include "cluster/items/item_machine.h"
#include "cluster/log/split.h"
#include "model/checksum.h"
#include "model/item_record.h"
#include "server/recovery/surviving_folder.h"
#include "storage/items/record_iterator.h"

namespace stator::server {
namespace {

constexpr size_t kLoggedRowsMax = 10'000;  // of each replica, from the end of its log

struct StatelessReplica {
  const storage::RecoveredReplica* stored = nullptr;
  const cluster::Partition* partition = nullptr;
  model::KeyRange first_range;         // before the splits in its log
  model::Stamp log_began{UINT64_MAX};  // the timestamp of its first entry
};

struct SpaceEvidence {
  std::set<model::TableId> proven;
  // The tables that no row contradicts, each with those of its stateless replicas that have rows here.
  std::map<model::TableId, std::set<const StatelessReplica*>> possible;
  uint64_t rows = 0;
};

storage::Result<std::set<model::SpaceId>> spaces_with_rows(const storage::StripedEngine& engine) {
  std::set<model::SpaceId> spaces;
  for (size_t i = 0; i < engine.stripes(); ++i) {
    const auto rows = engine.stripe(i).iterate(nullptr, false);
    for (uint64_t space = 1; space != 0; ++space) {
      rows->Seek(storage::space_prefix(model::SpaceId(space)));
      if (!rows->Valid() || rows->key().size() < storage::kRowKeyPrefix) break;
      space = storage::read_u64_be(rows->key().data());
      spaces.emplace(space);
    }
    if (!rows->status().ok()) return storage::Failure(engine.stripe(i).read_error(rows->status()));
  }
  return spaces;
}

storage::PartitionState state_before_log(const StatelessReplica& replica, const storage::LogState& log, model::SpaceId space) {
  storage::PartitionState state;
  state.partition = replica.partition->id;
  state.table = replica.partition->table;
  state.replica = replica.stored->address.replica;
  state.space = space;
  state.lineage.parent = replica.partition->parent;
  state.applied.range = replica.first_range;
  state.applied.index = log.base.index;
  state.applied.term = log.base.term;
  state.applied.membership = log.base.membership;
  return state;
}

class LostStateFinder {
 public:
  LostStateFinder(const SurvivingFolder& folder, const cluster::ClusterState& state) : folder_(folder), state_(state) {
    for (const storage::RecoveredReplica& replica : folder.store().recovered()) {
      const cluster::Partition* partition = state.partitions.get(replica.address.partition);
      if (replica.state) known_[replica.state->space] = replica.state->table;
      if (!replica.state && replica.log && partition != nullptr && state.find(partition->table) != nullptr)
        stateless_[partition->table].push_back(read_log_of(replica, *replica.log, *partition));
    }
  }

  storage::Result<LostStates> find() const {
    const auto spaces = spaces_with_rows(folder_.store().items().engine());
    if (!spaces) return storage::Failure(spaces.error());
    std::map<model::SpaceId, SpaceEvidence> all;
    for (const model::SpaceId space : *spaces) {
      if (auto read = examine(space, all[space]); !read) return storage::Failure(read.error());
    }
    while (rule_out_settled_replicas(all)) {
    }
    std::map<const StatelessReplica*, std::vector<model::SpaceId>> choices;
    LostStates result;
    for (const auto& [space, evidence] : all) {
      if (evidence.possible.size() != 1) result.unassigned_rows += evidence.rows;
      if (evidence.possible.size() != 1) continue;
      for (const StatelessReplica* replica : evidence.possible.begin()->second) choices[replica].push_back(space);
    }
    for (const auto& [replica, its_spaces] : choices) {
      const std::optional<storage::LogState>& log = replica->stored->log;
      if (!replica->stored->rows_behind || !log || log->base.index == 0) continue;  // its log has all items
      if (its_spaces.size() == 1) result.found[replica->stored->address] = state_before_log(*replica, *log, its_spaces.front());
      for (const model::SpaceId space : its_spaces) result.unassigned_rows += its_spaces.size() == 1 ? 0 : all.at(space).rows;
    }
    return result;
  }

 private:
  StatelessReplica read_log_of(const storage::RecoveredReplica& stored, const storage::LogState& log,
                               const cluster::Partition& partition) {
    StatelessReplica replica{&stored, &partition, partition.range};
    std::deque<uint64_t> rows;
    const auto note = [&](const cluster::LogHeader& header, const raft::Entry& entry) -> storage::Result<void> {
      const std::string_view body = cluster::log_body(*entry.data);
      replica.log_began = std::min(replica.log_began, header.stamp);
      if (header.kind == cluster::LogKind::kSplit && replica.first_range == partition.range) {
        const auto split = cluster::decode_split_body(body);
        const cluster::Partition* half = split ? state_.partitions.get(split->right) : nullptr;
        if (half != nullptr) replica.first_range.to = cluster::first_range(*half).to;
      }
      if (header.kind != cluster::LogKind::kWrite) return {};
      const auto write = cluster::decode_write_body(body);
      if (!write) return {};
      for (const cluster::WriteOperationView& one : write->operations) rows.push_back(model::checksum_of({one.key, one.record}));
      while (rows.size() > kLoggedRowsMax) rows.pop_front();
      return {};
    };
    (void)folder_.read_log(stored.address, log.first(), log.last, note);  // a damaged log only gives less evidence
    for (const uint64_t row : rows) {
      model::TableId& table = logged_.try_emplace(row, partition.table).first->second;
      if (table != partition.table) table = {};
    }
    return replica;
  }

  // Whether the table can have written the row, going by its key, its time and its position in the log.
  bool fits(model::TableId id, const StatelessReplica* replica, std::string_view key, const model::ItemRecord& record) const {
    const model::Table& table = *state_.find(id);
    if (record.header.kind != model::RecordKind::kItem) return true;
    const auto own_key = model::item_key(table.key, record.item);
    if (!own_key) return false;
    if (table.index_of) return *own_key != key;  // an entry's key ends with that of its item
    if (*own_key != key || replica == nullptr) return false;
    if (table.replication) return true;  // its rows have the timestamps of other regions
    const std::optional<storage::LogState>& log = replica->stored->log;
    const uint64_t index = record.header.version_index;
    return log && record.header.stamp >= table.created && index <= log->last &&
           (index > log->first() ? record.header.stamp > replica->log_began : record.header.stamp <= replica->log_began);
  }

  storage::Result<void> examine(model::SpaceId space, SpaceEvidence& evidence) const {
    // The other half of a split may have kept its state.
    const auto known = known_.find(space);
    if (known != known_.end() && !stateless_.contains(known->second)) return {};
    if (known != known_.end()) evidence.proven.insert(known->second);
    storage::RecordIterator proof(folder_.store().items(), space, {});
    for (; proof.valid() && evidence.proven.empty(); proof.next()) {
      const auto logged = logged_.find(model::checksum_of({proof.key(), proof.value()}));
      if (logged != logged_.end() && logged->second) evidence.proven.insert(logged->second);
    }
    if (auto read = proof.status(); !read) return read;
    for (const auto& [table, replicas] : stateless_) {
      if (evidence.proven.empty() || evidence.proven.contains(table)) evidence.possible[table];
    }
    storage::RecordIterator rows(folder_.store().items(), space, {});
    for (; rows.valid(); rows.next(), ++evidence.rows) {
      const auto record = model::decode_item_record(rows.key(), rows.value());
      for (auto table = evidence.possible.begin(); record && table != evidence.possible.end();) {
        const StatelessReplica* holder = nullptr;
        for (const StatelessReplica& one : stateless_.at(table->first))
          holder = one.partition->range.contains(rows.key()) ? &one : holder;
        if (holder != nullptr) table->second.insert(holder);
        const bool stays = !evidence.proven.empty() || fits(table->first, holder, rows.key(), *record);
        table = stays ? std::next(table) : evidence.possible.erase(table);
      }
    }
    return rows.status();
  }

  // A replica has one space. Returns whether that has ruled anything out.
  static bool rule_out_settled_replicas(std::map<model::SpaceId, SpaceEvidence>& all) {
    std::set<const StatelessReplica*> settled, proven;
    for (const auto& [space, evidence] : all) {
      if (evidence.possible.size() != 1) continue;
      const auto& replicas = evidence.possible.begin()->second;
      settled.insert(replicas.begin(), replicas.end());
      if (!evidence.proven.empty()) proven.insert(replicas.begin(), replicas.end());
    }
    size_t ruled_out = 0;
    for (auto& [space, evidence] : all) {
      if (!evidence.proven.empty()) continue;
      const auto& taken = evidence.possible.size() == 1 ? proven : settled;
      ruled_out += std::erase_if(evidence.possible, [&](const auto& table) {
        return std::ranges::any_of(table.second, [&](const StatelessReplica* one) { return taken.contains(one); });
      });
    }
    return ruled_out != 0;
  }

  const SurvivingFolder& folder_;
  const cluster::ClusterState& state_;
  std::map<model::SpaceId, model::TableId> known_;
  std::map<model::TableId, std::vector<StatelessReplica>> stateless_;
  std::unordered_map<uint64_t, model::TableId> logged_;  // by the checksum of a row; none: several tables have it
};

}  // namespace

storage::Result<LostStates> find_lost_states(const SurvivingFolder& folder, const cluster::ClusterState& state) {
  const auto has_lost_state = [](const storage::RecoveredReplica& one) { return one.rows_behind && !one.state; };
  if (std::ranges::none_of(folder.store().recovered(), has_lost_state)) return LostStates();
  return LostStateFinder(folder, state).find();
}

}  // namespace stator::server
