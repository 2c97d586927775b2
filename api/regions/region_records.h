// What group 0 stores about regions, as documents of kind kRegion: this cluster's own name, and a record for each paired region.
// Pure.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "api/json.h"
#include "api/regions/definition.h"
#include "api/view.h"
#include "model/region.h"

namespace stator::api {

// A leaving member of a global table that this region has removed.
struct RemovedMember {
  uint64_t global_id = 0;
  uint16_t number = 0;
  bool released = false;  // it may delete its table (removal.h)
  bool operator==(const RemovedMember&) const = default;
};

struct OwnRegion {
  std::string name;
  std::string cluster_id;
  std::map<uint64_t, std::string> addresses;       // of the region listeners, by node id
  std::vector<std::string> former_addresses = {};  // that nodes have given up, the oldest first
  std::vector<RemovedMember> removed = {};         // the latest ones, the oldest first; they outlast their tables
  bool operator==(const OwnRegion&) const = default;
};

// Nothing until a node has started with --region.
std::optional<OwnRegion> find_own_region(const TableView& tables);
model::DocumentChange put_own_region(const OwnRegion& own);

// A leaving member deletes its table only when it is told that it has been removed. It may ask after the table here is gone, so
// the leaving members of `before` that `after` lacks are noted in the region's own record.
void remember_removals(const TableView& tables, const Definition& before, const Definition& after,
                       std::vector<model::DocumentChange>& documents);
std::optional<RemovedMember> find_removal(const TableView& tables, uint64_t global_id, uint16_t number);

std::optional<model::PairedRegion> find_paired_region(const TableView& tables, std::string_view name);
// Paired, and not being removed.
bool is_paired(const TableView& tables, std::string_view name);
// In order of name.
std::vector<model::PairedRegion> paired_regions(const TableView& tables);
model::DocumentChange put_paired_region(const model::PairedRegion& paired);

// The members "name", "cluster_id", "addresses" and "authority" of the document that `stator region show` prints.
void region_fields(json::Fields& field, model::Region& region);
void write_region(const model::Region& region, json::Writer& out);
model::Region read_region(const json::Value& object);

}  // namespace stator::api
