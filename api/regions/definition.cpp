// The JSON of definitions and promises. The settings are a table's record in base64.
#include "api/regions/definition.h"

#include <algorithm>
#include <set>

#include "api/operations/shared/common.h"
#include "api/operations/shared/vector_definition.h"
#include "api/record_codec.h"
#include "api/scaling/scalable_target.h"
#include "model/region.h"

namespace stator::api {
namespace {

void scaling_rule_fields(json::Fields& field, ScalingRule& rule) {
  field("Name", rule.name);
  field("Target", rule.target);
  field("Revision", rule.revision);
}

void read_override_fields(json::Fields& field, ReadOverride& read) {
  field("Index", read.index);
  if (field.reading()) read.max_read_units = -1;  // anything but an unsigned number means that there is no limit
  field.as<uint64_t>("MaxUnits", read.max_read_units, json::kKeepDefault);
  field("Units", read.read_units);
  field("Follows", read.follows, json::kOmitEmpty);
  field("Revision", read.revision);
}

void replica_fields(json::Fields& field, Replica& replica) {
  field("Number", replica.number);
  field("Region", replica.region);
  field.ranged("State", replica.state, model::MemberState::kCreating, model::MemberState::kDeleting);
  field("Witness", replica.witness);
  field("KeepsTable", replica.keeps_table);
  field("Revision", replica.overrides.revision);
  field("Key", replica.overrides.kms_key);
  field.ranged("Class", replica.overrides.table_class, model::TableClass::kUnset, model::TableClass::kStandardInfrequentAccess);
  field("KeyRevision", replica.overrides.key_revision);
  field("ClassRevision", replica.overrides.class_revision);
  field("Damaged", replica.damaged, json::kOmitEmpty);
  field("KeyGone", replica.key_gone, json::kOmitEmpty);
  field("DamageAccepted", replica.damage_accepted, json::kOmitEmpty);
  field("ClassFollows", replica.overrides.class_follows, json::kOmitEmpty);
  field.objects("Reads", replica.overrides.reads, read_override_fields);
  field.objects("Scaling", replica.read_scaling, scaling_rule_fields);
}

void definition_fields(json::Fields& field, Definition& definition) {
  field("Id", definition.id);
  field("Epoch", definition.epoch);
  ballot_fields(field, definition.ballot);
  field("NextNumber", definition.next_number);
  field.ranged("Consistency", definition.consistency, model::Consistency::kEventual, model::Consistency::kStrong);
  if (field.reading() || definition.strong()) {
    field.ranged("Phase", definition.phase, model::JournalPhase::kNone, model::JournalPhase::kDissolving);
    field("JournalBase", definition.journal_base);
  }
  field("Withdrawals", definition.withdrawals, json::kOmitEmpty);
  field("Released", definition.released, json::kOmitEmpty);
  field.objects("Members", definition.members, replica_fields);
  field.table("Settings", definition.settings);
  field.objects("Scaling", definition.write_scaling, scaling_rule_fields);
}

void promise_fields(json::Fields& field, Promise& promise) {
  field("Id", promise.id);
  ballot_fields(field, promise.ballot);
  field("Since", promise.since, json::kOmitEmpty);
  field("Reserved", promise.reserved);
  field("Spreading", promise.spreading);
  field.objects("Scaled", promise.scaled, scaled_writes_fields);
}

// A definition may change the scaling of its own table only.
bool rules_are_sound(const std::vector<ScalingRule>& rules, const model::Table& settings, bool writes) {
  return std::ranges::all_of(rules, [&](const ScalingRule& rule) {
    const auto capacity = scaled_capacity(rule.name);
    return capacity && capacity->table == settings.name && capacity->writes == writes &&
           (rule.target.empty() || decode_scalable_target(rule.name, rule.target));
  });
}

bool indexes_are_sound(const model::Table& settings) {
  std::set<std::string_view> names;
  std::set<uint16_t> numbers;
  const auto distinct = [&](const auto& index) {
    return table_name_of(index.name) == index.name && names.insert(index.name).second && numbers.insert(index.number).second &&
           index.number < settings.next_index_number;
  };
  return global_indexes_keep_limits(settings) && (settings.local_indexes.empty() || settings.key.sort_key) &&
         std::ranges::all_of(settings.local_indexes, distinct) && std::ranges::all_of(settings.global_indexes, distinct);
}

// A journal has three voters, or two after a removal by force. A table that loses its last other member is a plain one.
bool consistency_is_sound(const Definition& definition) {
  const auto witnesses = std::ranges::count_if(definition.members, &Replica::witness);
  if (!definition.strong()) return definition.phase == model::JournalPhase::kNone && witnesses == 0;
  return definition.phase != model::JournalPhase::kNone && witnesses <= 1 && definition.members.size() >= 2 &&
         definition.members.size() <= kStrongMembers && definition.journal_base.micros >> kGlobalIdBits == 0 &&
         definition.settings.local_indexes.empty() && !definition.settings.time_to_live.enabled;
}

bool definition_is_sound(const Definition& definition) {
  std::set<std::string_view> regions;
  int previous = -1;
  for (const Replica& replica : definition.members) {
    if (!model::is_region_name(replica.region) || !regions.insert(replica.region).second || replica.number <= previous ||
        !rules_are_sound(replica.read_scaling, definition.settings, false))
      return false;
    previous = replica.number;
  }
  return definition.id != 0 && definition.epoch != 0 && !regions.empty() && previous < definition.next_number &&
         (definition.id | definition.epoch | definition.ballot.round) >> kGlobalIdBits == 0 &&
         table_name_of(definition.settings.name) == definition.settings.name && indexes_are_sound(definition.settings) &&
         rules_are_sound(definition.write_scaling, definition.settings, true) && consistency_is_sound(definition);
}

}  // namespace

const Replica* Definition::find(std::string_view region) const {
  const auto at = std::ranges::find_if(members, [&](const Replica& replica) { return replica.region == region; });
  return at == members.end() ? nullptr : &*at;
}

Replica* Definition::find(std::string_view region) { return const_cast<Replica*>(std::as_const(*this).find(region)); }

std::string encode_definition(const Definition& definition) { return json::encode(definition, definition_fields); }

std::optional<Definition> decode_definition(std::string_view text) {
  auto definition = json::decode(text, definition_fields);
  if (!definition || !definition_is_sound(*definition)) return std::nullopt;
  return definition;
}

std::optional<Definition> definition_of(const model::Table& table) {
  auto definition = table.global() ? decode_definition(table.replication->definition) : std::nullopt;
  if (!definition || !table.replication->filling) return definition;
  for (Replica& member : definition->members)
    member.damaged |= member.number == table.replication->self && member.state != model::MemberState::kCreating;
  return definition;
}

std::optional<Promise> find_promise(const TableView& tables, std::string_view table) {
  return json::decode(tables.document({model::DocumentKind::kGlobalTable, std::string(table)}), promise_fields);
}

model::DocumentChange put_promise(std::string_view table, const std::optional<Promise>& promise) {
  model::DocumentChange change{{model::DocumentKind::kGlobalTable, std::string(table)}, std::nullopt};
  if (promise) change.value = json::encode(*promise, promise_fields);
  return change;
}

void ballot_fields(json::Fields& field, Ballot& ballot) {
  field("Round", ballot.round);
  field("Proposer", ballot.region);
}

void scaled_writes_fields(json::Fields& field, ScaledWrites& scaled) {
  field("Region", scaled.region);
  field("Index", scaled.index);
  field("Units", scaled.units);
}

}  // namespace stator::api
