// Tables by name, and whether a request may use them.
#include "actors/router/table_lookup.h"

#include "api/operations/shared/init_load.h"
#include "api/regions/replica_description.h"
#include "api/registry/operation_properties.h"

namespace stator::actors {
namespace {

bool is_exempt_from_state(const api::Operation& operation, const model::Table& table, cluster::PartitionMap::KeyState key) {
  switch (api::properties_of(operation).exemption) {
    case api::StateExemption::kUnlessRestoring:
      return !table.restore;
    case api::StateExemption::kUnlockedReplica:
      return table.global() && key == cluster::PartitionMap::KeyState::kEnabled;
    case api::StateExemption::kLoadTarget:
      return table.restore || table.index_of;
    case api::StateExemption::kNone:
      break;
  }
  return false;
}

}  // namespace

const cluster::TableRoute* find_open_table(const RoutesPtr& routes, std::string_view name, bool alone) {
  const cluster::TableRoute* table = routes ? routes->map.find(name) : nullptr;
  if (!table || !alone) return table;
  for (const auto& partition : table->partitions) {
    if (!routes->port(partition->id) && !partition->parent) return nullptr;  // calls wait for a new half
  }
  return table;
}

api::Result<void> check_authorized_table(const model::Table& table, const net::CallContext& context) {
  if (!context.authorized_tables) return {};
  const model::Table* authorized = context.authorized_tables->find(table.name);
  if (authorized != nullptr && authorized->id == table.id) return {};
  // The request ran at the same time as CreateTable, and counts as the earlier one.
  if (authorized == nullptr && !table.hidden()) return api::resource_not_found();
  return api::table_was_replaced();
}

api::Result<void> admit_to_table(const Routes& routes, const model::Table& table, api::TableUse use, const api::Request& request,
                                 const net::CallContext& context) {
  if (auto same = check_authorized_table(table, context); !same) return same;
  const auto& locked = routes.map.locked();
  const auto lock = locked.find(table.name);
  const auto key = lock == locked.end() ? cluster::PartitionMap::KeyState::kEnabled : lock->second.state;
  auto usable = api::check_table_state(table, use, key, request.region);
  if (usable && !api::passes_init_load(table, use, request)) usable = api::resource_not_found();
  return usable || is_exempt_from_state(*request.operation, table, key) ? api::Result<void>() : usable;
}

api::Result<const cluster::TableRoute*> find_table_of_items(const RoutesPtr& routes, std::string_view name,
                                                            const api::Request& request, const net::CallContext& context,
                                                            bool alone) {
  const cluster::TableRoute* table = find_open_table(routes, name, alone);
  if (!table) return api::resource_not_found();
  if (auto admitted = admit_to_table(*routes, *table->table, api::TableUse::kItems, request, context); !admitted)
    return api::Failure(std::move(admitted).error());
  return table;
}

}  // namespace stator::actors
