// Indexes, journals and deleted tables are tables of their own in the metadata. Here they count for the name that clients know.
#include "actors/node/space_use.h"

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "actors/replica/replica_room.h"
#include "actors/runtime/clock.h"
#include "actors/streams/holds.h"
#include "api/internal/groups_table.h"
#include "api/internal/space_settings.h"
#include "cluster/metadata/disk_space.h"
#include "model/size_text.h"

namespace stator::actors {
namespace {

// A name, and whether its deleted tables are meant.
using SpaceOwner = std::pair<std::string_view, bool>;

SpaceOwner space_owner_of(const model::Table& table) { return {model::client_name(table), table.deleted != model::Stamp{}}; }

std::optional<uint64_t> space_limit_of(const cluster::ClusterState& state, std::string_view table) {
  auto limit = api::read_space_document(state.documents.find(api::space_limit_document(table)));
  // The consumers of all tables share that one.
  if (!limit && table != api::kGroupsTable) limit = api::read_space_document(state.documents.find(api::space_limit_document({})));
  return limit == 0 ? std::nullopt : limit;
}

// The names that have a limit of their own. The default has the empty name.
std::vector<std::string_view> names_with_space_limits(const cluster::ClusterState& state) {
  const model::DocumentId first = api::space_limit_document({});
  std::vector<std::string_view> names;
  state.documents.list(first.kind, api::kSpaceDocumentPrefix, [&](const std::string& name, const std::string&) {
    if (name.starts_with(first.name)) names.push_back(std::string_view(name).substr(first.name.size()));
    return true;
  });
  return names;
}

model::PartitionTotals stored_totals(const ClusterView& view, const model::Table& table, model::PartitionId id,
                                     SpaceScope scope) {
  const auto port = view.replicas.find(id).port;
  const auto leader = scope == SpaceScope::kNode || (port && port->leads()) ? std::nullopt : view.leaders.details(id);
  model::PartitionTotals totals = leader ? leader->totals : port ? port->totals() : model::PartitionTotals{};
  // A replica drops its items when it applies the deletion, which one that has paused has not done. Its counts stay either way.
  const bool missed_deletion = scope == SpaceScope::kNode && port && !port->held()->is_deleted();
  if (table.deleted != model::Stamp{} && !table.archived && !missed_deletion) return {{}, {}, totals.change_log_bytes};
  return totals;
}

// A stream and the archive read the same files, which count for the one that keeps them longer.
bool is_kept_for_archive(const ClusterView& view, const cluster::ClusterState& state, const model::Table& table,
                         std::optional<Holds>& holds) {
  if (table.streams.empty() && !table.global()) return true;
  if (!table.archived) return false;
  if (!holds) holds = Holds::of(state, OpenRecords::of(state));
  const auto needed = holds->changes_after(table.id);
  return needed && std::max(*needed, table.created).micros < wall_clock_micros() - view.config.stream_retention_micros;
}

std::map<SpaceOwner, net::TableSpace> space_by_owner(const ClusterView& view, const cluster::ClusterState& state,
                                                     SpaceScope scope) {
  std::map<SpaceOwner, net::TableSpace> owners;
  std::optional<Holds> holds;
  for (const auto& [name, table] : state.tables) {
    if (table.holds_tokens()) continue;
    net::TableSpace& space = owners[space_owner_of(table)];
    uint64_t& changes = is_kept_for_archive(view, state, table, holds) ? space.unarchived_bytes : space.stream_bytes;
    for (const cluster::Partition* partition : state.partitions_of(table.id)) {
      const model::PartitionTotals totals = stored_totals(view, table, partition->id, scope);
      (table.index_of ? space.index_bytes : space.item_bytes) += cluster::replica_disk_bytes({totals.items});
      space.index_bytes += cluster::replica_disk_bytes({{}, totals.local_indexes});
      changes += totals.change_log_bytes;
    }
  }
  // A limit outlives its table, and must stay visible.
  for (const std::string_view name : names_with_space_limits(state)) {
    if (!name.empty() && !owners.contains({name, false})) owners.try_emplace({name, true});
  }
  for (auto& [owner, space] : owners) {
    space.table = owner.first;
    space.deleted = owner.second;
    space.limit_bytes = space_limit_of(state, owner.first);
  }
  return owners;
}

std::string over_limit_message(const net::TableSpace& space) {
  if (!space.is_over_limit()) return {};
  return "Table " + space.table + " is over its space limit of " + model::size_with_unit(space.limit_bytes.value_or(0)) + ": " +
         net::largest_users_text({&space, 1}, 1) +
         ". Writes that make it grow are refused. Delete data, or ask an operator to raise the limit" +
         (space.stream_bytes == 0 ? "" : " or to discard stream records");
}

}  // namespace

net::SpaceDocument measure_space(const ClusterView& view, SpaceScope scope) {
  const ClusterView::StatePtr state = view.state();
  if (!state) return {};
  net::SpaceDocument document{space_limit_of(*state, {}), {}};
  for (auto& [owner, space] : space_by_owner(view, *state, scope)) document.tables.push_back(std::move(space));
  std::ranges::stable_sort(document.tables, std::greater(), &net::TableSpace::bytes);
  return document;
}

bool enforce_space_limits(const ClusterView& view, bool had_limits) {
  const ClusterView::StatePtr state = view.state();
  if (!state) return had_limits;
  const bool has_limits = !names_with_space_limits(*state).empty();
  if (!has_limits && !had_limits) return false;
  std::map<SpaceOwner, net::TableSpace> owners;
  if (has_limits) owners = space_by_owner(view, *state, SpaceScope::kCluster);
  for (const HeldReplicas::Held& held : view.replicas.all()) {
    if (!held.port) continue;
    const cluster::Partition* partition = owners.empty() ? nullptr : state->partitions.get(held.partition);
    const model::Table* table = partition == nullptr ? nullptr : state->find(partition->table);
    // A restore would wait for its indexes forever, and nobody could delete its items meanwhile.
    const model::Table* base = table != nullptr && table->index_of ? state->find(table->index_of->table) : nullptr;
    const bool exempt = table == nullptr || table->holds_tokens() || (base != nullptr && base->restore);
    held.port->room()->set_limit_message(exempt ? "" : over_limit_message(owners.at(space_owner_of(*table))));
  }
  return has_limits;
}

}  // namespace stator::actors
