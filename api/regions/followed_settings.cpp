// A member without an override has the value in the definition's settings, which are those of the last proposer.
#include "api/regions/followed_settings.h"

#include <algorithm>
#include <optional>

#include "api/regions/replica_description.h"
#include "api/regions/replica_scaling.h"

namespace stator::api {
namespace {

// Nothing if the table has no such index, or is deleting it: a later index of that name must not inherit its overrides.
std::optional<MemberReads> reads_in(const model::Table& table, const std::string& index) {
  if (index.empty()) return MemberReads{table.throughput.read_units, table.on_demand.read_units};
  const model::GlobalIndex* found = table.find_secondary(index);
  if (found == nullptr || found->status == model::TableStatus::kDeleting) return std::nullopt;
  return MemberReads{found->throughput.read_units, found->on_demand.read_units};
}

model::TableClass effective_class(model::TableClass given) {
  return given == model::TableClass::kUnset ? model::TableClass::kStandard : given;
}

MemberReads overridden(MemberReads reads, const ReplicaOverrides& overrides, const std::string& index) {
  const auto given = std::ranges::find(overrides.reads, index, &ReadOverride::index);
  if (given == overrides.reads.end()) return reads;
  if (given->read_units != 0) reads.units = given->read_units;
  if (given->max_read_units != 0) reads.limit = static_cast<uint64_t>(std::max<int64_t>(given->max_read_units, 0));
  return reads;
}

// The member applies the value only if `is_new`. Otherwise it has it already.
void note_reads(MemberReads reads, const std::string& index, bool is_new, ReplicaOverrides& overrides) {
  const auto known = std::ranges::find(overrides.reads, index, &ReadOverride::index);
  ReadOverride& entry = known != overrides.reads.end() ? *known : overrides.reads.emplace_back(ReadOverride{index});
  entry.read_units = reads.units;
  entry.max_read_units = reads.limit != 0 ? static_cast<int64_t>(reads.limit) : -1;
  if (is_new) entry.revision = ++overrides.revision;
  entry.follows |= is_new;
}

bool scales_reads(const Replica& member, const std::string& table, const std::string& index) {
  const auto rule = std::ranges::find(member.read_scaling, read_target_id(table, index).name, &ScalingRule::name);
  return rule != member.read_scaling.end() && !rule->target.empty();
}

// The definition does not know the targets that Application Auto Scaling's own calls have registered.
bool scales_reads_here(const TableView& tables, const model::Table& table, const std::string& index) {
  return table.billing_mode == model::BillingMode::kProvisioned && tables.document(read_target_id(table.name, index)) != nullptr;
}

bool has_unrecorded_reads(const Definition& definition, const Replica& self, const model::Table& table,
                          const std::string& index) {
  const auto actual = reads_in(table, index);
  if (!actual || !reads_in(definition.settings, index)) return false;
  const MemberReads known = reads_of(definition, self, index);
  return table.billing_mode == model::BillingMode::kProvisioned ? actual->units != known.units : actual->limit != known.limit;
}

class SettingsSpread {
 public:
  SettingsSpread(const model::Table& before, const model::Table& after, const Definition& previous)
      : before_(before), after_(after), previous_(previous) {}

  // The proposer's overrides say what its table has, unless this very change gives it others.
  void note_own(Replica& self) const {
    ReplicaOverrides& overrides = self.overrides;
    if (overrides.revision != previous_.find(self.region)->overrides.revision) return;
    for (const ReadOverride& entry : std::vector(overrides.reads))
      note_reads(reads_in(after_, entry.index).value_or(MemberReads{}), entry.index, false, overrides);
    if (overrides.table_class != model::TableClass::kUnset) overrides.table_class = effective_class(after_.table_class);
  }

  void spread_reads(const std::string& index, Replica& member) const {
    const auto found = reads_in(after_, index);
    if (!found) return;
    const MemberReads now = *found;
    const MemberReads was = reads_in(before_, index).value_or(now);
    const MemberReads known = overridden(reads_in(base_of(member), index).value_or(was), member.overrides, index);
    MemberReads next = known;
    if (known.units == was.units && (now.units == 0 || !scales_reads(member, after_.name, index))) next.units = now.units;
    if (known.limit == was.limit) next.limit = now.limit;
    if (next != known || next != overridden(now, member.overrides, index))
      note_reads(next, index, next != known, member.overrides);
  }

  void spread_class(Replica& member) const {
    ReplicaOverrides& overrides = member.overrides;
    const bool is_set = overrides.table_class != model::TableClass::kUnset;
    if (is_set && !overrides.class_follows) return;
    const model::TableClass known = effective_class(is_set ? overrides.table_class : base_of(member).table_class);
    const model::TableClass now = effective_class(after_.table_class);
    if (known == now) return;
    const bool follows = known == effective_class(before_.table_class);
    overrides.table_class = follows ? now : known;
    overrides.class_follows = true;
    if (follows) overrides.class_revision = ++overrides.revision;
  }

 private:
  // A new member starts with the proposer's values.
  const model::Table& base_of(const Replica& member) const {
    return previous_.find(member.region) != nullptr ? previous_.settings : before_;
  }

  const model::Table& before_;
  const model::Table& after_;
  const Definition& previous_;
};

}  // namespace

bool changes_followed_settings(const model::Table& before, const model::Table& after) {
  const auto differs = [&](const std::string& index) { return reads_in(before, index) != reads_in(after, index); };
  return before.table_class != after.table_class || std::ranges::any_of(scaled_owners(after), differs);
}

bool keeps_own_reads(const TableView& tables, const Definition& definition, const Replica& self, const model::Table& table,
                     const std::string& index) {
  return table.billing_mode == definition.settings.billing_mode &&
         (scales_reads_here(tables, table, index) || has_unrecorded_reads(definition, self, table, index));
}

bool has_unrecorded_settings(const TableView& tables, const Definition& definition, const model::Table& table) {
  const Replica& self = *definition.find(own_region_of(table));
  const auto unrecorded = [&](const std::string& index) {
    return has_unrecorded_reads(definition, self, table, index) && !scales_reads_here(tables, table, index);
  };
  return !self.witness && (effective_class(table.table_class) != class_of(definition, self) ||
                           std::ranges::any_of(scaled_owners(table), unrecorded));
}

void spread_followed_settings(const model::Table& before, const model::Table& after, const Definition& previous,
                              std::string_view region, Definition& next) {
  const SettingsSpread spread(before, after, previous);
  for (Replica& member : next.members) {
    if (member.witness) continue;
    std::erase_if(member.overrides.reads, [&](const ReadOverride& entry) { return !reads_in(after, entry.index); });
    if (member.region == region) {
      spread.note_own(member);
      continue;
    }
    for (const std::string& index : scaled_owners(after)) spread.spread_reads(index, member);
    spread.spread_class(member);
  }
}

MemberReads reads_of(const Definition& definition, const Replica& member, const std::string& index) {
  return overridden(reads_in(definition.settings, index).value_or(MemberReads{}), member.overrides, index);
}

model::TableClass class_of(const Definition& definition, const Replica& member) {
  const model::TableClass given = member.overrides.table_class;
  return effective_class(given != model::TableClass::kUnset ? given : definition.settings.table_class);
}

}  // namespace stator::api
