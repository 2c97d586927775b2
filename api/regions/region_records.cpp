// The JSON of the documents about regions.
#include "api/regions/region_records.h"

#include <algorithm>

#include "api/record_codec.h"

namespace stator::api {
namespace {

constexpr char kOwnRegionDocument[] = ".";  // no region has this name
// A leaving member asks ten times a second. One that is forgotten before it has asked keeps its table.
constexpr size_t kRemovedMembersMax = 256;

void removed_member_fields(json::Fields& field, RemovedMember& member) {
  field("id", member.global_id);
  field("number", member.number);
  field("released", member.released, json::kOmitEmpty);
}

void own_region_fields(json::Fields& field, OwnRegion& own) {
  field("name", own.name);
  field("cluster_id", own.cluster_id);
  field.entries("nodes", own.addresses, "id", "address");
  field("former_addresses", own.former_addresses, json::kOmitEmpty | json::kCoerce);
  field.objects("removed", own.removed, removed_member_fields, json::kOmitEmpty);
}

void paired_region_fields(json::Fields& field, model::PairedRegion& paired) {
  region_fields(field, paired.region);
  field("removing", paired.removing);
  field("cut", paired.cut);
  field("delay_ms", paired.delay_ms);
}

}  // namespace

std::optional<OwnRegion> find_own_region(const TableView& tables) {
  return json::decode(tables.document({model::DocumentKind::kRegion, kOwnRegionDocument}), own_region_fields);
}

model::DocumentChange put_own_region(const OwnRegion& own) {
  return {{model::DocumentKind::kRegion, kOwnRegionDocument}, json::encode(own, own_region_fields)};
}

void remember_removals(const TableView& tables, const Definition& before, const Definition& after,
                       std::vector<model::DocumentChange>& documents) {
  const auto is_removed = [&](const Replica& one) { return one.leaving() && after.find(one.region) == nullptr; };
  auto own = std::ranges::any_of(before.members, is_removed) ? find_own_region(tables) : std::nullopt;
  if (!own) return;
  for (const Replica& member : before.members) {
    const bool released = std::ranges::count(after.released, member.number) != 0;
    if (is_removed(member)) own->removed.push_back({before.id, member.number, released});
    if (own->removed.size() > kRemovedMembersMax) own->removed.erase(own->removed.begin());
  }
  documents.push_back(put_own_region(*own));
}

std::optional<RemovedMember> find_removal(const TableView& tables, uint64_t global_id, uint16_t number) {
  const auto own = find_own_region(tables);
  if (!own) return std::nullopt;
  for (const RemovedMember& member : own->removed) {
    if (member.global_id == global_id && member.number == number) return member;
  }
  return std::nullopt;
}

std::optional<model::PairedRegion> find_paired_region(const TableView& tables, std::string_view name) {
  if (name == kOwnRegionDocument) return std::nullopt;
  return json::decode(tables.document({model::DocumentKind::kRegion, std::string(name)}), paired_region_fields);
}

bool is_paired(const TableView& tables, std::string_view name) {
  const auto paired = find_paired_region(tables, name);
  return paired && !paired->removing;
}

std::vector<model::PairedRegion> paired_regions(const TableView& tables) {
  std::vector<model::PairedRegion> all;
  tables.list_documents(model::DocumentKind::kRegion, kOwnRegionDocument, [&](const std::string&, const std::string& document) {
    if (auto paired = json::decode(document, paired_region_fields)) all.push_back(std::move(*paired));
    return true;
  });
  return all;
}

model::DocumentChange put_paired_region(const model::PairedRegion& paired) {
  return {{model::DocumentKind::kRegion, paired.region.name}, json::encode(paired, paired_region_fields)};
}

void region_fields(json::Fields& field, model::Region& region) {
  field("name", region.name);
  field("cluster_id", region.cluster_id);
  field("addresses", region.addresses, json::kCoerce);
  field("authority", region.authority, json::kOmitEmpty);
}

void write_region(const model::Region& region, json::Writer& out) { json::write_fields(region, region_fields, out); }

model::Region read_region(const json::Value& object) {
  return json::read_fields(object, region_fields).value_or(model::Region{});
}

}  // namespace stator::api
