// Finds a request's table, and starts the calls that its kind needs. It runs on the caller's thread.
#include "actors/router/router.h"

#include <algorithm>

#include "actors/router/routed_batch.h"
#include "actors/router/routed_page.h"
#include "actors/router/routed_streams.h"
#include "actors/router/table_lookup.h"
#include "model/assert.h"
#include "model/index.h"

namespace stator::actors {
namespace {

const api::ItemOperation& item_operation(const api::Request& request) {
  return static_cast<const api::ItemOperation&>(*request.operation);
}
const api::PageOperation& page_operation(const api::Request& request) {
  return static_cast<const api::PageOperation&>(*request.operation);
}

}  // namespace

Router::Router(storage::ItemStore& items, DiskGuard& disk, Throttle& throttle, Peers* peers, monitoring::Metrics& metrics,
               StreamServices streams, SearchServices searches)
    : server_(items, disk, throttle, insights_, streams, searches),
      peers_(peers),
      actors_([this](const CallAttemptPtr& attempt) { caller_.retry(attempt); }),
      caller_(server_, peers, actors_, std::bind_front(&Router::route, this)),
      searches_(caller_),
      transactions_(caller_, metrics) {
  server_.set_lock_services({std::bind_front(&Transactions::step_for_read, &transactions_), [this] { return routes(); },
                             [&metrics] { metrics.transaction_unresolved_reads_total.Increment(); }});
}

void Router::stop() {
  server_.stop_searches();
  actors_.stop();
}

void Router::leaders_changed(const std::vector<model::PartitionId>& partitions) {
  for (const model::PartitionId partition : partitions) caller_.resend_superseded(partition);
  actors_.leaders_changed(partitions);
}

void Router::serve(std::shared_ptr<const PartitionCall> call, net::Done done, RequestBatch* batch) {
  RoutesPtr routes = this->routes();
  if (call->partition == model::PartitionId{}) return peers_->change_tables(*call, std::move(done));
  if (!routes || !peers_->has_confirmed_routes()) return done(api::not_leading("This node is starting"));
  caller_.serve_for_peer(*routes, call, std::move(done), batch);
}

void Router::execute(api::RequestPtr request, const net::CallContext& context, net::Done done) {
  route(std::move(request), context, std::move(done), false);
}

void Router::route(api::RequestPtr request, const net::CallContext& context, net::Done done,
                   bool refreshed) {
  api::Result<void> begun = [&]() -> api::Result<void> {
    if (peers_ && !refreshed && !peers_->has_confirmed_routes()) return api::not_leading("This node is starting");
    switch (request->operation->kind()) {
      case api::OperationKind::kItem:
        return route_item(request, context, done, refreshed);
      case api::OperationKind::kPage:
        return route_page(request, context, done, refreshed);
      case api::OperationKind::kBatch:
        if (request->operation->is_transaction()) return transactions_.begin(request, context, done);
        return std::make_shared<RoutedBatch>(caller_, request, context, refreshed)->begin(done, batch_of(context));
      case api::OperationKind::kStatement:
        return route_statement(request, context, done, refreshed);
      case api::OperationKind::kStream:
        return route_stream_read(caller_, request, context, done);
      case api::OperationKind::kStatic:
      case api::OperationKind::kTables:
        break;
    }
    STATOR_ASSERT(false, "the router takes what concerns items");
    return {};
  }();
  if (begun.ok()) return;
  if (!peers_ || refreshed) return done(api::Failure(std::move(begun.error())));
  // Another node may have acknowledged a moment ago that the table was made, or made anew, or has other indexes.
  peers_->refresh(context.deadline, held_bytes(context.body),
                  [this, request = std::move(request), context = without_batch(context),
                   done = std::move(done)](Freshness freshness) mutable {
                    if (freshness != Freshness::kFresh) return done(not_fresh(freshness));
                    route(std::move(request), context, std::move(done), true);
                  });
}

// --- one item
// ---------------------------------------------------------------------------------------------------------

api::Result<void> Router::route_item(const api::RequestPtr& request, const net::CallContext& context, net::Done& done,
                                     bool refreshed) {
  RoutesPtr routes = this->routes();
  const auto found = find_table_of_items(routes, request->table_name, *request, context, !peers_);
  if (!found) return api::Failure(found.error());
  const cluster::TableRoute* table = *found;
  auto key = item_operation(*request).key(*table->table, *request);
  if (!key.ok()) return api::Failure(std::move(key.error()));
  auto call = new_call(request, context, table->at(*key), table->table);
  call->keys.push_back(std::move(*key));
  call->refreshed = refreshed;
  caller_.dispatch(routes, std::move(call), std::move(done), batch_of(context));
  return {};
}

// --- pages
// ------------------------------------------------------------------------------------------------------------

api::Result<void> Router::route_page(const api::RequestPtr& request, const net::CallContext& context, net::Done& done,
                                     bool refreshed, const api::PageProgress* before) {
  RoutesPtr routes = this->routes();
  const auto found = find_table_of_items(routes, request->table_name, *request, context, !peers_);
  if (!found) return api::Failure(found.error());
  const cluster::TableRoute* table = *found;
  const api::PageOperation& operation = page_operation(*request);
  auto index = operation.global_index(*table->table, *request);
  if (!index.ok()) return api::Failure(std::move(index.error()));
  auto range = operation.range(*table->table, *request);
  if (!range.ok()) return api::Failure(std::move(range.error()));
  if (*index) {  // its entries are the items of another table
    table = find_open_table(routes, model::index_table_name(table->table->name, (*index)->name), !peers_);
    if (!table) return api::resource_not_found();
    if (auto same = check_authorized_table(*table->table, context); !same) return same;
  }
  if (api::properties_of(operation).work == model::WorkClass::kSearch) {
    searches_.begin(request, context, table->table, std::move(*range), std::move(done), refreshed);
    return {};
  }
  std::make_shared<RoutedPage>(caller_, request, context, table->table, std::move(*range), before, std::move(done), refreshed)
      ->read_part(routes, batch_of(context));
  return {};
}

// --- statements
// -------------------------------------------------------------------------------------------------------

// One under way. Its steps follow one another.
struct Router::Statement final : RoutedRequest {
  using RoutedRequest::RoutedRequest;

  api::RequestPtr request;
  net::CallContext context;
  bool refreshed = false;  // as in route()
  api::StatementRun run;
  const api::StatementOperation& operation() const {
    return static_cast<const api::StatementOperation&>(*request->operation);
  }
};

api::Result<void> Router::route_statement(const api::RequestPtr& request, const net::CallContext& context,
                                          net::Done& done, bool refreshed) {
  RoutesPtr routes = this->routes();
  std::optional<api::Error> refused;  // by the state of a table that exists
  const auto table_of = [&](std::string_view name) -> const model::Table* {
    const cluster::TableRoute* table = find_open_table(routes, name, !peers_);
    if (!table) return nullptr;
    auto admitted = admit_to_table(*routes, *table->table, api::TableUse::kItems, *request, context);
    if (!admitted && admitted.error().code != api::ErrorCode::kResourceNotFound) refused = admitted.error();
    return admitted ? table->table.get() : nullptr;
  };
  auto run = static_cast<const api::StatementOperation&>(*request->operation).plan(request, table_of);
  if (refused) return api::Failure(std::move(*refused));
  if (!run.ok()) return api::Failure(std::move(run.error()));
  if (run->doubtful && peers_ && !refreshed) return api::resource_not_found();  // planned anew once the tables are known
  if (run->steps.empty()) {
    done(std::move(*run->answer));
    return {};
  }
  const bool only_reads = std::ranges::all_of(run->steps, [](const api::RequestPtr& step) {
    return step->operation->kind() == api::OperationKind::kPage;
  });
  auto statement = std::make_shared<Statement>(caller_.next_router(), context.trace != nullptr,
                                               only_reads ? RoutedRequest::Kind::kRead : RoutedRequest::Kind::kClientWrite);
  statement->request = request;
  statement->context = without_batch(context);
  statement->refreshed = refreshed;
  statement->run = std::move(*run);
  statement->accept(std::move(done));
  take_step(*statement, context);
  return {};
}

void Router::take_step(Statement& statement, const net::CallContext& context) {
  const api::RequestPtr step = statement.run.steps[statement.run.step];
  const auto add = [this, &statement, kept = statement.shared_from_this()](api::Result<api::Answer> result) {
    auto whole = statement.operation().add(*statement.request, statement.run, std::move(result));
    if (!whole.ok()) return statement.finish(api::Failure(std::move(whole.error())));
    if (*whole) return statement.finish(std::move(*statement.run.answer));
    take_step(statement, statement.context);
  };
  net::Done done = statement.run.steps.size() == 1 ? net::Done(add) : net::Done(statement.then(add));
  // What the steps before have read counts for this one; where there is nothing of it, it is a request like any other.
  if (statement.run.step == statement.run.first) return route(step, context, std::move(done), statement.refreshed);
  auto begun = route_page(step, context, done, statement.refreshed, &statement.run.read);
  if (!begun.ok()) done(api::Failure(std::move(begun.error())));
}

}  // namespace stator::actors
