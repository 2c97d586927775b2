// Group 0's evaluation, proposals and checkpoint rows.
#include "cluster/metadata/metadata_machine.h"

#include <algorithm>
#include <utility>

#include "api/internal/trigger_operations.h"
#include "api/regions/replicated_settings.h"
#include "cluster/metadata/document_room.h"
#include "cluster/metadata/entry_room.h"
#include "cluster/metadata/ended_policies.h"
#include "cluster/metadata/forgotten_streams.h"
#include "cluster/metadata/metadata_changes.h"
#include "cluster/metadata/metadata_plan.h"
#include "cluster/metadata/new_tables.h"
#include "cluster/metadata/sight.h"
#include "cluster/metadata/state_view.h"
#include "cluster/metadata/table_encryption.h"
#include "model/assert.h"
#include "model/byte_order.h"
#include "model/table_record.h"

namespace stator::cluster {
namespace {

std::string id_key(uint64_t id) {
  std::string key;
  model::append_big_endian(key, id);
  return key;
}

api::Result<void> check_effects(const ClusterState& state, const api::Effects& effects) {
  if (auto fits = check_entry_room(effects); !fits.ok() || effects.documents.empty()) return fits;
  return check_room(state, effects);
}

const api::TableOperation& table_operation(const api::Request& request) {
  STATOR_ASSERT(request.operation->kind() == api::OperationKind::kTables, "group 0 takes table operations");
  return static_cast<const api::TableOperation&>(*request.operation);
}

RowWrite row_of(const MetadataChange& change) {
  switch (change.kind) {
    case MetadataChange::Kind::kPutTable:
      return {model::RowKind::kTable, id_key(change.table.id.value),
              model::encode_table_record(change.table)};
    case MetadataChange::Kind::kDeleteTable:
      return {model::RowKind::kTable, id_key(change.table.id.value), std::nullopt};
    case MetadataChange::Kind::kPutPartition:
      return {model::RowKind::kPartition, id_key(change.partition.id.value),
              encode_partition(change.partition)};
    case MetadataChange::Kind::kDeletePartition:
      return {model::RowKind::kPartition, id_key(change.partition.id.value), std::nullopt};
    case MetadataChange::Kind::kPutNode:
      return {model::RowKind::kNode, id_key(change.node.id.value), encode_node(change.node)};
    case MetadataChange::Kind::kDeleteNode:
      return {model::RowKind::kNode, id_key(change.node.id.value), std::nullopt};
    case MetadataChange::Kind::kPutCluster:
      return {model::RowKind::kCluster, {}, encode_cluster(change.cluster)};
    case MetadataChange::Kind::kDocument: {
      std::string key(1, static_cast<char>(change.document.id.kind));
      return {model::RowKind::kDocument, key + change.document.id.name, change.document.value};
    }
    case MetadataChange::Kind::kAllocated:
      break;
  }
  return {model::RowKind::kAllocated, {}, encode_allocated(change.allocated)};
}

// The value of a row as the change that wrote it.
model::Result<MetadataChange, LogEntryError> change_of(const MetadataMachine::StoredRow& row) {
  MetadataChange change;
  switch (row.kind) {
    case model::RowKind::kTable: {
      auto table = model::decode_table_record(row.value);
      if (!table.ok()) return model::Failure(LogEntryError::kMalformed);
      change.kind = MetadataChange::Kind::kPutTable;
      change.table = std::move(*table);
      return change;
    }
    case model::RowKind::kPartition: {
      auto partition = decode_partition(row.value);
      if (!partition.ok()) return model::Failure(partition.error());
      change.kind = MetadataChange::Kind::kPutPartition;
      change.partition = std::move(*partition);
      return change;
    }
    case model::RowKind::kAllocated: {
      auto allocated = decode_allocated(row.value);
      if (!allocated.ok()) return model::Failure(allocated.error());
      change.kind = MetadataChange::Kind::kAllocated;
      change.allocated = *allocated;
      return change;
    }
    case model::RowKind::kNode: {
      auto node = decode_node(row.value);
      if (!node.ok()) return model::Failure(node.error());
      change.kind = MetadataChange::Kind::kPutNode;
      change.node = std::move(*node);
      return change;
    }
    case model::RowKind::kCluster: {
      auto cluster = decode_cluster(row.value);
      if (!cluster.ok()) return model::Failure(cluster.error());
      change.kind = MetadataChange::Kind::kPutCluster;
      change.cluster = *cluster;
      return change;
    }
    case model::RowKind::kDocument:
      if (row.key.empty()) return model::Failure(LogEntryError::kMalformed);
      change.kind = MetadataChange::Kind::kDocument;
      change.document = {{static_cast<model::DocumentKind>(row.key[0]), row.key.substr(1)}, row.value};
      return change;
    default:
      return model::Failure(LogEntryError::kUnknownFormat);
  }
}

// The requests that an entry with `body` answered.
std::vector<AppliedRequest> requests_of(MetadataBody& body) {
  std::vector<AppliedRequest> requests;
  if (body.request_id && body.outcome) requests.push_back({*body.request_id, api::Answer(std::move(*body.outcome))});
  if (body.request_id && body.answer) requests.push_back({*body.request_id, api::Answer(std::move(*body.answer))});
  return requests;
}

bool is_from_node(const Command& command) {
  return std::holds_alternative<action::Metadata::OfNode>(std::get<action::Metadata>(command.action).request);
}

}  // namespace

model::Result<ClusterState, LogEntryError> MetadataMachine::restore(const std::vector<StoredRow>& rows) {
  ClusterState state;
  for (const StoredRow& row : rows) {
    auto change = change_of(row);
    if (!change.ok()) return model::Failure(change.error());
    state.apply(*change);
  }
  return state;
}

MetadataMachine::MetadataMachine(ClusterState state, Placement placement, PartitionCounts counts)
    : placement_(std::move(placement)),
      applied_(std::make_shared<ClusterState>(std::move(state))),
      counts_(std::move(counts)) {}

api::Evaluation MetadataMachine::read(const api::Request& request, model::Stamp now) const {
  const api::TableOperation& operation = table_operation(request);
  STATOR_ASSERT(!operation.writes(), "what may write goes through the log");
  return operation.evaluate(StateView(*applied_, counts_, placement_.stream_retention_micros), request, now);
}

bool MetadataMachine::admit(Command&, std::vector<RowLoad>&) { return true; }
std::vector<Command> MetadataMachine::row_loaded(const std::string&, uint64_t, api::StoredItemPtr, uint64_t) {
  return {};
}
std::vector<Command> MetadataMachine::row_load_failed(const std::string&, uint64_t) { return {}; }

api::Evaluation MetadataMachine::evaluate(const Command& command, model::Stamp stamp) {
  const auto& metadata = std::get<action::Metadata>(command.action);
  if (const auto* request = std::get_if<api::RequestPtr>(&metadata.request)) {
    const StateView view(newest(), counts_, placement_.stream_retention_micros, placement_.spaces_ttl_changes,
                         placement_.master_keys.get());
    api::Evaluation evaluation = table_operation(**request).evaluate(view, **request, stamp);
    if (const auto* effects = std::get_if<api::Effects>(&evaluation)) {
      if (auto allowed = check_effects(newest(), *effects); !allowed.ok()) return std::move(allowed.error());
      if (auto checked = placement_.in_memory ? api::Result<void>() : check_table_encryption(view, *effects); !checked.ok())
        return std::move(checked.error());
      if (auto known = api::check_trigger_format(*effects, newest().active_version); !known.ok()) return std::move(known.error());
      if (auto agreed = api::check_agreed(view, *effects); !agreed.ok()) return std::move(agreed.error());
    }
    return evaluation;
  }
  auto changes = plan_changes(newest(), *std::get<action::Metadata::OfNode>(metadata.request), placement_.live);
  if (!changes.ok()) return std::move(changes.error());
  if (auto fits = check_entry_room(*changes); !fits.ok()) return std::move(fits.error());
  planned_ = std::move(*changes);
  return api::Effects{{}, {}, {}, api::StaticAnswer{}};
}

bool MetadataMachine::changes(const Command& command, const api::Effects& effects) const {
  return is_from_node(command) ? !planned_.empty() : StateMachine::changes(command, effects);
}

raft::Index MetadataMachine::newest_read(const Command&) const { return proposed_ ? proposed_index_ : 0; }

void MetadataMachine::evaluated(const Command&) {}

// The record and the partitions of a table that has its id. `base` is the table itself, or the one whose index it holds.
void MetadataMachine::place(const model::Table& table, const model::Table& base, Placing& placing) const {
  placing.changes.push_back(put(table));
  ClusterState state = *proposed_;
  state.partitions = placing.partitions;
  const uint64_t expected_bytes = expected_table_bytes(StateView(state, counts_, 0), base);
  Sight sight;
  if (placement_.observe) placement_.observe(state, expected_bytes != 0, sight);
  if (state.nodes.empty()) {
    for (const model::NodeId id : placement_.nodes) state.nodes[id].id = id;
  }
  for (const auto& [id, node] : state.nodes) sight.nodes[id].live = !placement_.live || placement_.live(id);
  // One, if nobody asks for more: several take twice the work for the same writes, and a busy partition splits by itself.
  const uint32_t count = table.journal || table.holds_tokens() ? 1 : std::max(placement_.partitions_per_table, 1u);
  uint32_t segment = 0;
  for (Partition& partition : place_partitions(state, sight, count, expected_bytes, placing.next)) {
    partition.table = table.id;
    partition.range = model::segment_range(segment++, count);
    placing.partitions.put(partition);
    placing.changes.push_back(put(std::move(partition)));
  }
}

// Gives ids to the indexes that have none; the tables that will hold them.
std::vector<model::Table> MetadataMachine::new_index_tables(model::Table& table, Placing& placing) {
  std::vector<model::Table> tables;
  for (model::GlobalIndex& index : table.global_indexes) {
    if (index.id) continue;
    index.id = model::TableId(placing.next.table++);
    tables.push_back(index_table(table, index));
  }
  return tables;
}

void MetadataMachine::drop(const model::Table& table, Placing& placing) const {
  for (const Partition* partition : proposed_->partitions_of(table.id)) {
    MetadataChange gone;
    gone.kind = MetadataChange::Kind::kDeletePartition;
    gone.partition = *partition;
    placing.partitions.erase(partition->id);
    placing.changes.push_back(std::move(gone));
  }
  MetadataChange out;
  out.kind = MetadataChange::Kind::kDeleteTable;
  out.table = table;
  placing.changes.push_back(std::move(out));
}

// Clients do not see the table any more. It stays, with its partitions, for as long as its streams can be read, a last backup
// of it is being made, or transactions that it decided are not committed everywhere.
void MetadataMachine::hide(model::Table table, model::Stamp stamp, Placing& placing) const {
  MetadataChange out;
  out.kind = MetadataChange::Kind::kDeleteTable;
  out.table = table;
  placing.changes.push_back(std::move(out));
  table.name = model::deleted_table_name(table.name, table.id);
  table.deleted = stamp;
  table.global_indexes.clear();
  table.time_to_live = {};
  table.replication.reset();
  if (table.stream()) table.streams.back().ended = stamp;
  ++table.schema_version;
  placing.changes.push_back(put(std::move(table)));
}

// A table has a journal's table for as long as it is strongly consistent. That holds no items, so its key means nothing.
void MetadataMachine::follow_journal(model::Table& table, model::Stamp stamp, Placing& placing) const {
  if (!table.replication || table.strong() == static_cast<bool>(table.replication->journal)) return;
  if (!table.strong()) {
    if (const model::Table* held = proposed_->find(std::exchange(table.replication->journal, {}))) drop(*held, placing);
    return;
  }
  model::Table journal;
  journal.id = table.replication->journal = model::TableId(placing.next.table++);
  journal.name = model::journal_table_name(table.name);
  journal.created = stamp;
  journal.key.partition_key = table.key.partition_key;
  journal.attribute_definitions = {journal.key.partition_key};
  journal.billing_mode = model::BillingMode::kPayPerRequest;
  journal.journal = true;
  place(journal, journal, placing);
}

void MetadataMachine::create(model::Table& table, model::Stamp stamp, Placing& placing) const {
  const ClusterState& state = *proposed_;
  // A load that starts again replaces its table by an empty one. To clients, that of a job stays the same table.
  const model::Table* replaced = state.find(table.name);
  const bool same = replaced && replaced->restore && replaced->id == table.id;
  if (replaced && replaced->restore) {
    for (const model::GlobalIndex& index : replaced->global_indexes) {
      if (const model::Table* holder = state.find(index.id)) drop(*holder, placing);
    }
    drop(*replaced, placing);
    for (model::GlobalIndex& index : table.global_indexes) index.id = {};
  }
  table.id = model::TableId(placing.next.table++);
  if (!same) {
    table.uuid = new_table_uuid(
        state.bootstrapped() ? std::string(state.cluster_id.begin(), state.cluster_id.end()) : placement_.cluster_id, table, stamp);
    table.created = stamp;
  }
  const std::vector<model::Table> index_tables = new_index_tables(table, placing);
  follow_journal(table, stamp, placing);
  place(table, table, placing);
  for (const model::Table& index : index_tables) place(index, table, placing);
}

// Indexes that were asked for get their tables, indexes that are to go are gone with theirs, and one whose last partition has
// been read is active. The table is so again once its new index is being filled.
void MetadataMachine::update(model::Table& table, model::Stamp stamp, Placing& placing) const {
  follow_journal(table, stamp, placing);
  const size_t partitions = proposed_->partitions_of(table.id).size();
  const std::vector<model::Table> index_tables = new_index_tables(table, placing);
  bool allocating = false;
  for (model::GlobalIndex& index : table.global_indexes) {
    if (index.status == model::TableStatus::kDeleting) {
      if (const model::Table* holder = proposed_->find(index.id)) drop(*holder, placing);
      continue;
    }
    if (index.backfilling && index.built.size() >= partitions) {
      index.backfilling = false;
      index.built.clear();
      index.status = model::TableStatus::kActive;
    }
    allocating |= index.allocating();
  }
  std::erase_if(table.global_indexes,
                [](const model::GlobalIndex& index) { return index.status == model::TableStatus::kDeleting; });
  if (table.status == model::TableStatus::kUpdating && !allocating) table.status = model::TableStatus::kActive;
  ++table.schema_version;
  placing.changes.push_back(put(table));
  for (const model::Table& index : index_tables) place(index, table, placing);
}

void MetadataMachine::change_tables(api::Effects& effects, model::Stamp stamp,
                                    std::vector<MetadataChange>& changes) const {
  STATOR_ASSERT(effects.tables.size() <= 1,
                "an operation changes one table: ids are allocated from one state");
  Placing placing{proposed_->allocated, proposed_->partitions, {}};
  for (api::TableChange& change : effects.tables) {
    switch (change.kind) {
      case api::TableChange::Kind::kCreate: {
        create(change.table, stamp, placing);
        auto* answer = std::get_if<api::TableAnswer>(&effects.answer);
        if (answer && answer->table.name == change.table.name) {
          // The status is the answer's own: a table is being created when it is answered, and active when it
          // is looked at.
          answer->table.id = change.table.id;
          answer->table.uuid = change.table.uuid;
          answer->table.created = change.table.created;
        }
        break;
      }
      case api::TableChange::Kind::kUpdate:
        update(change.table, stamp, placing);
        break;
      case api::TableChange::Kind::kDelete:
        if (const auto& replication = change.table.replication) {
          if (const model::Table* journal = proposed_->find(replication->journal)) drop(*journal, placing);
          if (replication->witness()) {  // it has neither streams nor transactions
            drop(change.table, placing);
            break;
          }
        }
        for (const model::GlobalIndex& index : change.table.global_indexes) {
          if (const model::Table* holder = proposed_->find(index.id)) drop(*holder, placing);
        }
        if (const auto& streams = change.table.streams; !streams.empty() && !streams.back().on()) {
          if (streams.back().ended.micros + placement_.stream_retention_micros <= stamp.micros) change.table.streams.clear();
        }
        if (!change.table.restore && change.table.deleted == model::Stamp{}) {
          hide(std::move(change.table), stamp, placing);
        } else {
          drop(change.table, placing);
        }
        break;
    }
  }
  changes = std::move(placing.changes);
  if (placing.next == proposed_->allocated) return;
  changes.push_back(put(placing.next));
}

void MetadataMachine::take(const Command& command, api::Effects& effects, raft::Index index,
                           model::Stamp stamp) {
  STATOR_ASSERT(effects.items.empty(), "group 0 holds no items");
  STATOR_ASSERT(!body_, "one command an entry");
  proposed_ = std::make_shared<ClusterState>(newest());
  body_.emplace();
  if (is_from_node(command)) {
    body_->changes = std::exchange(planned_, {});
  } else {
    change_tables(effects, stamp, body_->changes);
    for (model::DocumentChange& document : effects.documents) body_->changes.push_back(put(std::move(document)));
  }
  record_forgotten_streams(*proposed_, body_->changes);
  delete_ended_policies(*proposed_, body_->changes);
  if (command.id) {
    body_->request_id = command.id;
    if (const auto* answer = std::get_if<api::StaticAnswer>(&effects.answer)) {
      body_->answer = *answer;
    } else {
      STATOR_ASSERT(std::holds_alternative<api::TableAnswer>(effects.answer),
                    "a change of group 0 answers with a table or with JSON");
      body_->outcome = std::get<api::TableAnswer>(effects.answer);
    }
  }
  for (const MetadataChange& change : body_->changes) proposed_->apply(change);
  proposed_index_ = index;
}

std::optional<Proposal> MetadataMachine::take_body() {
  if (!body_) return std::nullopt;
  Proposal proposal{LogKind::kMetadata, encode_metadata_body(*body_)};
  body_.reset();
  return proposal;
}

std::vector<Command> MetadataMachine::step_down() {
  proposed_.reset();
  proposed_index_ = 0;
  body_.reset();
  return {};
}

model::Result<std::vector<AppliedRequest>, LogEntryError> MetadataMachine::apply(const LogHeader& header,
                                                                                 std::string_view body,
                                                                                 ApplyResult& result) {
  switch (header.kind) {
    case LogKind::kMetadata:
      break;
    case LogKind::kNoop:
    case LogKind::kMembership:
      return std::vector<AppliedRequest>{};
    default:
      return model::Failure(LogEntryError::kMalformed);
  }
  auto decoded = decode_metadata_body(body);
  if (!decoded.ok()) return model::Failure(decoded.error());
  auto next = std::make_shared<ClusterState>(*applied_);
  for (const MetadataChange& change : decoded->changes) {
    next->apply(change);
    result.rows.push_back(row_of(change));
  }
  applied_ = std::move(next);
  return requests_of(*decoded);
}

model::Result<std::vector<AppliedRequest>, LogEntryError> MetadataMachine::recall(
    const LogHeader& header, std::string_view body) const {
  if (header.kind != LogKind::kMetadata) return std::vector<AppliedRequest>{};
  auto decoded = decode_metadata_body(body);
  if (!decoded.ok()) return model::Failure(decoded.error());
  return requests_of(*decoded);
}

void MetadataMachine::applied(raft::Index index) {
  if (proposed_ && index >= proposed_index_) proposed_.reset();
}

std::vector<model::RowKind> MetadataMachine::kinds_in_memory() const {
  return {std::begin(kRowKinds), std::end(kRowKinds)};
}

model::Result<StateMachine::Install, LogEntryError> MetadataMachine::prepare_install(
    const std::vector<StoredRow>& rows) {
  auto restored = restore(rows);
  if (!restored.ok()) return model::Failure(restored.error());
  auto state = std::make_shared<const ClusterState>(std::move(*restored));
  return Install([this, state = std::move(state)] {
    STATOR_ASSERT(!proposed_ && !body_, "followers install snapshots, and evaluate nothing");
    applied_ = state;
  });
}

}  // namespace stator::cluster
