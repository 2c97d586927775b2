// Definition: what the members of a global table agree on (docs/internals/regions.md). Each member stores it in its table's
// record, and its Promise in a document of kind kGlobalTable under the table's name. Plain values and their JSON; pure.
#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "api/json.h"
#include "api/view.h"
#include "model/replication.h"
#include "model/table.h"

namespace stator::api {
namespace json {
class Fields;
}

// Ids and epochs are random numbers of this many bits, so that JSON's integers hold them.
inline constexpr unsigned kGlobalIdBits = 62;
// The regions of a strongly consistent table, a witness included.
inline constexpr size_t kStrongMembers = 3;

// Orders the attempts to change a definition. The region makes it unique.
struct Ballot {
  uint64_t round = 0;
  std::string region;
  auto operator<=>(const Ballot&) const = default;
};

// The bounds and the policy of one scaled capacity.
struct ScalingRule {
  std::string name;       // of the scalable target's document
  std::string target;     // its value; empty: scaling is off
  uint32_t revision = 0;  // raised by each update, so that it is applied even where the rule stays the same
  bool operator==(const ScalingRule&) const = default;
};

// The read capacity of one replica.
struct ReadOverride {
  std::string index;           // empty: the table's
  uint64_t read_units = 0;     // 0: none
  int64_t max_read_units = 0;  // 0: none; -1: no limit
  uint32_t revision = 0;       // ReplicaOverrides::revision when it was given
  bool follows = false;        // no client gave the values for this replica (followed_settings.h)
  bool operator==(const ReadOverride&) const = default;
};

// The settings in which one replica may differ from the others. The region may change them again by itself.
struct ReplicaOverrides {
  std::string kms_key;
  model::TableClass table_class = model::TableClass::kUnset;
  std::vector<ReadOverride> reads;
  uint32_t revision = 0;  // raised by each update; a region applies only what was given since the one that it knows
  uint32_t key_revision = 0, class_revision = 0;  // when `kms_key` and `table_class` were given
  bool class_follows = false;                     // no client gave `table_class` for this replica (followed_settings.h)
  bool empty() const { return kms_key.empty() && table_class == model::TableClass::kUnset && reads.empty(); }
  bool operator==(const ReplicaOverrides&) const = default;
};

struct Replica : model::RegionMember {
  bool keeps_table = false;  // it leaves by Disassociate
  ReplicaOverrides overrides;
  std::vector<ScalingRule> read_scaling;
  bool damaged = false;          // it lacks items, and will never get them (replica_damage.h)
  bool key_gone = false;         // it is damaged because its KMS key has been removed for good
  bool damage_accepted = false;  // it was damaged already when its removal was requested
  bool leaving() const { return state == model::MemberState::kDeleting; }
  bool operator==(const Replica&) const = default;
};

struct Definition {
  uint64_t id = 0;
  Ballot ballot;  // under which it was committed
  uint64_t epoch = 0;
  uint16_t next_number = 1;
  model::Consistency consistency = model::Consistency::kEventual;
  std::vector<Replica> members;  // in order of number
  model::Table settings;         // as settings_of() makes them (replicated_settings.h)
  std::vector<ScalingRule> write_scaling;
  model::JournalPhase phase = model::JournalPhase::kNone;  // set exactly if the consistency is strong
  model::Stamp journal_base;
  // An earlier release drops these two, which only keeps tables from being deleted (removal.h).
  uint16_t withdrawals = 0;        // count_withdrawals() when the epoch began
  std::vector<uint16_t> released;  // the latest former members that may delete their tables

  bool strong() const { return consistency == model::Consistency::kStrong; }
  // Null if the region is no member.
  const Replica* find(std::string_view region) const;
  Replica* find(std::string_view region);
  bool operator==(const Definition&) const = default;
};

std::string encode_definition(const Definition& definition);
// Nothing if the text is no definition, or one that contradicts itself. It may come from another region.
std::optional<Definition> decode_definition(std::string_view text);
// Nothing unless the table has replicas in other regions. It has the damage that this region has found in its own replica.
std::optional<Definition> definition_of(const model::Table& table);

// The write capacity that auto scaling has chosen in one region since the definition was adopted.
struct ScaledWrites {
  std::string region;
  std::string index;  // empty: the table's
  uint64_t units = 0;
  bool operator==(const ScaledWrites&) const = default;
};

// What a region remembers beside the definition.
struct Promise {
  uint64_t id = 0;         // of the global table
  Ballot ballot;           // no definition below it is adopted
  model::Stamp since;      // when it was given
  bool reserved = false;   // there is no table yet, and its name is kept for the replica
  bool spreading = false;  // this region committed the definition, and some member may not have it yet
  std::vector<ScaledWrites> scaled;
  bool operator==(const Promise&) const = default;
};

std::optional<Promise> find_promise(const TableView& tables, std::string_view table);
// Without a promise, the document is deleted.
model::DocumentChange put_promise(std::string_view table, const std::optional<Promise>& promise);

// Field lists (record_codec.h) that steps share with the stored records.
void ballot_fields(json::Fields& field, Ballot& ballot);
void scaled_writes_fields(json::Fields& field, ScaledWrites& scaled);

}  // namespace stator::api
