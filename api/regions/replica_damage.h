// Damage in a global table's definition: which replicas lack items, what operators are told about them, and the rule that a
// sound replica always remains (docs/internals/regions.md). Pure.
#pragma once

#include <string>
#include <vector>

#include "api/regions/definition.h"

namespace stator::api {

// Whether the member has every item. It may be leaving.
bool has_all_items(const Replica& member);
// Whether it has every item, and stays.
bool is_sound(const Replica& member);
// Whether a new replica can still be filled.
bool has_source(const Definition& definition);

// The cause and the remedy; empty unless the member is damaged, or is new and has lost its source.
std::string damage_of(const Definition& definition, const Replica& member);

struct DamagedReplica {
  std::string region;
  std::string text;  // as damage_of()
};
// In all regions of the table, as far as this one knows. A table that has lost all other members may be damaged too.
std::vector<DamagedReplica> damaged_replicas(const model::Table& table);

// Marks the members that `other` knows to be damaged. No mark is ever taken back, so the marks need no agreement.
void merge_damage(const Definition& other, Definition& definition);

// Whether the only members that have every item are leaving.
bool is_losing_last_copy(const Definition& definition);
// If so, cancels the removal of one of them.
void keep_last_copy(Definition& definition);

}  // namespace stator::api
