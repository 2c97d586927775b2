// Where an operation on tables runs, and when it is answered.
#include "actors/node/table_requests.h"

#include <utility>

#include "actors/runtime/clock.h"
#include "api/operations/shared/stream_request.h"

namespace stator::actors {

void TableRequests::execute(Router& router, api::RequestPtr request, const net::CallContext& context, net::Done done) {
  if (!has_archive_ && request->needs_archive()) {
    return done(api::validation_error(
        "There is no archive: start all nodes with the same --archive, a folder that all of them can reach or s3://BUCKET"));
  }
  const bool writes = static_cast<const api::TableOperation&>(*request->operation).writes();
  if (view_.alone()) {
    if (!writes) return read_here(std::move(request), std::move(done));
    std::optional<cluster::RequestId> id;
    if (context.client_retry_id) id = context.request_id;
    return change_here(std::move(request), id, context.deadline, std::move(done));
  }
  if (writes) return router.execute_tables(std::move(request), context, std::move(done));
  auto then = [this, request = std::move(request), done = std::move(done)](Freshness freshness) mutable {
    if (freshness != Freshness::kFresh) return done(not_fresh(freshness));
    read_here(std::move(request), std::move(done));
  };
  view_.barrier.wait(context.deadline, held_bytes(context.body), std::move(then));
}

void TableRequests::read_here(api::RequestPtr request, net::Done done) {
  view_.metadata.mailbox()->push(Run{[this, request = std::move(request), done = std::move(done)]() mutable {
    api::Evaluation evaluation = view_.metadata.machine->read(*request, model::Stamp{wall_clock_micros()});
    if (auto* error = std::get_if<api::Error>(&evaluation)) return done(api::Failure(std::move(*error)));
    done(std::get<api::Answer>(std::move(evaluation)));
  }});
}

void TableRequests::change_here(api::RequestPtr request, std::optional<cluster::RequestId> id,
                                TableNameGuard::Clock::time_point deadline, net::Done done) {
  auto answer = [this, request, done = std::move(done)](api::Result<api::Answer> result) mutable {
    answer_change(*request, std::move(result), std::move(done));
  };
  if (!view_.alone()) request = names_.guard(std::move(request), deadline);
  view_.metadata.mailbox()->push(WriteCall{cluster::action::Metadata{std::move(request)}, id, std::move(answer)});
}

// Two answers wait. After CreateTable the first DescribeTable says ACTIVE, and the first PutItem finds a leader. After a stream
// was turned on, every write is in it.
void TableRequests::answer_change(const api::Request& request, api::Result<api::Answer> result, net::Done done) {
  const auto* answer = result.ok() ? std::get_if<api::TableAnswer>(&*result) : nullptr;
  if (answer == nullptr) return done(std::move(result));
  const bool created = answer->table.status == model::TableStatus::kCreating;
  if (!created && !request.switches_stream()) return done(std::move(result));
  const model::Table table = answer->table;
  const auto held = std::make_shared<std::pair<net::Done, api::Result<api::Answer>>>(std::move(done), std::move(result));
  if (created) return health_.when_serving(table.id, [held] { held->first(std::move(held->second)); });
  // A partition that has not followed may still write without records. The SDK's retry has the same id, and so waits again.
  const auto then = [held, is_on = table.stream() != nullptr && !table.stream()->own](bool followed) {
    if (followed || !is_on) return held->first(std::move(held->second));
    held->first(api::internal_error(
        "The stream was turned on, but a partition of the table has not followed yet, so it may miss writes until DescribeStream "
        "shows the status ENABLED. See `stator cluster status`"));
  };
  if (streams_.await_stream(table.name, api::stream_arn(request.region, table.name, table.streams.back()), then)) return;
  held->first(api::internal_error("The table was changed, but the node cannot wait for its partitions to follow"));
}

}  // namespace stator::actors
