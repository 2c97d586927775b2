// Partitions that are read for a new index.
#include "api/internal/index_built.h"

#include <algorithm>

#include "api/operations/shared/common.h"

namespace stator::api {
namespace {

const IndexBuiltRequest& typed(const Request& request) {
  return static_cast<const IndexBuiltRequest&>(request);
}

}  // namespace

constinit const IndexBuilt kIndexBegun(false);
constinit const IndexBuilt kIndexBuilt(true);

std::shared_ptr<Request> IndexBuilt::request(const model::Table& table, uint16_t index,
                                             model::PartitionId partition) const {
  auto request = std::make_shared<IndexBuiltRequest>();
  request->operation = this;
  request->table_name = request->table_given = table.name;
  request->table = table.id;
  request->index = index;
  request->partition = partition;
  return request;
}

Evaluation IndexBuilt::evaluate(const TableView& tables, const Request& request, model::Stamp) const {
  const IndexBuiltRequest& told = typed(request);
  const model::Table* table = tables.find(told.table_name);
  if (table == nullptr || table->id != told.table) return Answer(TableAnswer{});
  TableChange change{TableChange::Kind::kUpdate, *table};
  const auto index = std::ranges::find(change.table.global_indexes, told.index, &model::GlobalIndex::number);
  if (index == change.table.global_indexes.end() || !index->backfilling) return Answer(TableAnswer{*table, {}});
  index->allocating_until = {};
  if (whole_ && std::ranges::find(index->built, told.partition) == index->built.end())
    index->built.push_back(told.partition);
  if (change.table == *table) return Answer(TableAnswer{*table, {}});
  Effects effects;
  effects.answer = TableAnswer{*table, {}};
  effects.tables.push_back(std::move(change));
  return effects;
}

}  // namespace stator::api
