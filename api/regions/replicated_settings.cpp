// From a table to its settings, and back.
#include "api/regions/replicated_settings.h"

#include <algorithm>

#include "api/operations/shared/encryption_keys.h"
#include "api/operations/shared/record_fields.h"
#include "api/operations/shared/specifications.h"
#include "api/operations/tables/index_updates.h"
#include "api/regions/followed_settings.h"
#include "api/regions/replica_scaling.h"
#include "model/assert.h"
#include "model/table_fields.h"

namespace stator::api {
namespace {

constexpr std::string_view kNeedsAgreement =
    "Attempt to change a resource which is still in use: The regions of the global table have not agreed on this change";

model::Table replicated_settings_of(const model::Table& table) {
  model::Table settings = model::carried_table(settings_of(table), model::kAgreed);
  const auto drop_inherited = [](auto& owner) {
    owner.throughput.read_units = 0;
    owner.on_demand.read_units = 0;
    owner.warm = {};
  };
  drop_inherited(settings);
  std::ranges::for_each(settings.global_indexes, drop_inherited);
  return settings;
}

// `Owner` is a table or a global index. Overrides apply if they are new, or if the region has no read capacity of its own yet.
template <class Owner>
void follow_capacity(const Owner& settings, model::BillingMode mode, const ReadOverride* given, uint32_t applied_revision,
                     Owner& owner) {
  const bool apply_override = given != nullptr && given->revision > applied_revision;
  const bool provisioned = mode == model::BillingMode::kProvisioned;
  const bool overridden = given != nullptr && given->read_units != 0;
  uint64_t& reads = owner.throughput.read_units;
  if (reads == 0 || (overridden && apply_override)) reads = overridden ? given->read_units : settings.throughput.read_units;
  if (apply_override && given->max_read_units != 0)
    owner.on_demand.read_units = static_cast<uint64_t>(std::max<int64_t>(given->max_read_units, 0));
  owner.throughput.write_units = settings.throughput.write_units;
  owner.on_demand.write_units = settings.on_demand.write_units;
  (provisioned ? owner.on_demand.read_units : reads) = 0;
}

// Indexes are told apart by their numbers, so one that was deleted and created again between two definitions is rebuilt.
void follow_indexes(const model::Table& settings, model::Stamp now, model::Table& table) {
  for (model::GlobalIndex& index : table.global_indexes) {
    if (settings.find_global(index.number) == nullptr) index.status = model::TableStatus::kDeleting;
  }
  for (model::GlobalIndex index : settings.global_indexes) {
    if (table.find_global(index.number) != nullptr) continue;
    index.status = model::TableStatus::kCreating;
    index.backfilling = true;
    index.allocating_until = model::Stamp{(now.micros / kMicrosOfSecond + kAllocationSecondsMax) * kMicrosOfSecond};
    table.global_indexes.push_back(std::move(index));
    table.status = model::TableStatus::kUpdating;
  }
}

// Keys are regional. The region checked the name of its own when it promised.
void follow_encryption(const TableView& tables, const model::Table& settings, const std::string& given, bool apply_override,
                       model::Stamp now, model::Table& table) {
  if (settings.kms_key.empty()) return table.kms_key.clear();
  if (!given.empty() && apply_override) {
    const auto key = find_encryption_key(tables, given, now);
    const auto chosen = choose_encryption_key(tables, {}, given, now);
    table.kms_key = chosen ? *chosen : key ? key->id : given;
  }
  if (table.kms_key.empty()) table.kms_key = kManagedKey;
}

model::Table new_replica(const model::Table& settings, bool strong, model::Stamp now) {
  model::Table table = settings;
  table.streams.clear();
  if (!strong || !settings.streams.empty())
    begin_stream(table, settings.streams.empty() ? model::StreamView::kNewAndOldImages : settings.streams.back().view, now);
  if (table.billing_mode == model::BillingMode::kPayPerRequest) table.last_update_to_on_demand = now;
  table.replication.emplace().filling = true;
  return table;
}

// It holds the definition, and nothing else.
model::Table new_witness(const model::Table& settings) {
  model::Table table;
  table.name = model::witness_table_name(settings.name);
  table.key.partition_key = settings.key.partition_key;
  table.attribute_definitions = {table.key.partition_key};
  table.billing_mode = model::BillingMode::kPayPerRequest;
  return table;
}

void follow_membership(const Definition& next, const Replica& self, model::Table& table) {
  model::Replication& replication = table.replication ? *table.replication : table.replication.emplace();
  const model::RegionMember* before = replication.find(self.number);
  const bool was_new = before == nullptr || before->state == model::MemberState::kCreating;
  replication.global_id = next.id;
  replication.epoch = next.epoch;
  replication.self = self.number;
  replication.next_number = next.next_number;
  replication.consistency = next.consistency;
  replication.members.assign(next.members.begin(), next.members.end());
  replication.definition = encode_definition(next);
  // The member that stays ends the journal only once the others know that they leave (DefinitionStep::Kind::kSpread).
  const bool waits = next.phase == model::JournalPhase::kDissolving && !self.leaving() && replication.phase != next.phase;
  replication.phase = waits ? model::JournalPhase::kRunning : next.phase;
  replication.journal_base = std::max(replication.journal_base, next.journal_base);
  replication.journal_ended &= next.strong();
  if (next.strong() && was_new) replication.filling = self.state == model::MemberState::kCreating;
  replication.filling |= self.damaged && self.state == model::MemberState::kActive;
}

}  // namespace

model::Table settings_of(const model::Table& table) {
  model::Table settings = model::carried_table(table, model::kNewReplica);
  if (!settings.kms_key.empty()) settings.kms_key = kManagedKey;
  settings.streams.clear();
  if (const model::Stream* stream = table.client_stream(); stream && stream->on())
    settings.streams = {{model::Stamp{1'000}, stream->view, {}}};
  std::erase_if(settings.global_indexes, [&](const model::GlobalIndex& index) {
    return table.find_global(index.number)->status == model::TableStatus::kDeleting;
  });
  return settings;
}

Failure needs_agreement() { return with_cause(ErrorCause::kNeedsAgreement, resource_in_use(std::string(kNeedsAgreement))); }

bool is_needs_agreement(const Error& error) { return error.cause == ErrorCause::kNeedsAgreement; }

Result<void> check_agreed(const TableView& tables, const Effects& effects) {
  for (const TableChange& change : effects.tables) {
    const std::string& name = change.table.name;
    const model::DocumentId promise_id{model::DocumentKind::kGlobalTable, name};
    if (std::ranges::count(effects.documents, promise_id, &model::DocumentChange::id) != 0) continue;
    if (change.kind == TableChange::Kind::kCreate) {
      const auto promise = find_promise(tables, name);
      if (!promise || !promise->reserved) continue;
      return resource_in_use("Table already exists: " + name + " is being created as a replica by " + promise->ballot.region);
    }
    const model::Table* before = tables.find(name);
    if (before == nullptr || !before->global()) continue;
    if (change.kind == TableChange::Kind::kDelete || replicated_settings_of(*before) != replicated_settings_of(change.table))
      return needs_agreement();
  }
  return {};
}

void follow_definition(const TableView& tables, const Definition* previous, const Definition& next, std::string_view region,
                       model::Stamp now, model::Table& table, std::vector<model::DocumentChange>& documents) {
  const Replica* self = next.find(region);
  STATOR_ASSERT(self != nullptr, "only a member follows a definition");
  if (self->witness) {
    if (previous == nullptr) table = new_witness(next.settings);
    return follow_membership(next, *self, table);
  }
  const Replica* before = previous ? previous->find(region) : nullptr;
  const ReplicaOverrides& overrides = self->overrides;
  // The region may have changed by itself what earlier overrides gave it.
  const uint32_t applied = before ? before->overrides.revision : 0;
  const model::Table settings = settings_of(next.settings);
  if (previous == nullptr) table = new_replica(settings, next.strong(), now);

  if (table.billing_mode != settings.billing_mode && settings.billing_mode == model::BillingMode::kPayPerRequest)
    table.last_update_to_on_demand = now;
  model::copy_table_fields(settings, model::kEveryReplica, table);
  follow_indexes(settings, now, table);
  follow_encryption(tables, settings, overrides.kms_key, overrides.key_revision > applied, now, table);
  if (overrides.class_revision > applied) table.table_class = overrides.table_class;
  const auto override_of = [&](const std::string& index) -> const ReadOverride* {
    const auto at = std::ranges::find(overrides.reads, index, &ReadOverride::index);
    if (at == overrides.reads.end()) return nullptr;
    return at->follows && before != nullptr && keeps_own_reads(tables, *previous, *before, table, index) ? nullptr : &*at;
  };
  follow_capacity(settings, table.billing_mode, override_of(""), applied, table);
  for (model::GlobalIndex& index : table.global_indexes) {
    if (const model::GlobalIndex* defined = settings.find_global(index.number))
      follow_capacity(*defined, table.billing_mode, override_of(index.name), applied, index);
  }
  follow_scaling_rules(tables, previous ? &previous->write_scaling : nullptr, next.write_scaling, now, documents);
  follow_scaling_rules(tables, before ? &before->read_scaling : nullptr, self->read_scaling, now, documents);
  follow_membership(next, *self, table);
}

void follow_scaled_writes(const std::vector<ScaledWrites>& scaled, model::Table& table) {
  if (table.billing_mode != model::BillingMode::kProvisioned) return;
  const auto follow = [&](std::string_view index, model::Throughput& throughput) {
    uint64_t highest = 0;
    for (const ScaledWrites& one : scaled) highest = std::max(highest, one.index == index ? one.units : 0);
    if (highest != 0) throughput.write_units = highest;
  };
  follow("", table.throughput);
  for (model::GlobalIndex& index : table.global_indexes) follow(index.name, index.throughput);
}

Evaluation scale_global_writes(const TableView& tables, const model::Table& table, std::string_view index, uint64_t units) {
  auto promise = find_promise(tables, table.name);
  const ScaledWrites chosen{table.replication->find(table.replication->self)->region, std::string(index), units};
  if (!promise || std::ranges::count(promise->scaled, chosen) != 0) return Answer(StaticAnswer{"{}"});
  std::erase_if(promise->scaled, [&](const ScaledWrites& one) { return one.region == chosen.region && one.index == index; });
  promise->scaled.push_back(chosen);
  Effects effects;
  effects.tables.push_back({TableChange::Kind::kUpdate, table});
  follow_scaled_writes(promise->scaled, effects.tables.back().table);
  effects.documents.push_back(put_promise(table.name, promise));
  return effects;
}

}  // namespace stator::api
