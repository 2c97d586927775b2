// Reads of streams: to the leader of the shard's partition, or to all partitions of the stream's table.
#include "actors/router/routed_streams.h"

#include <algorithm>

#include "actors/router/table_lookup.h"
#include "api/operations/streams/describe_stream.h"

namespace stator::actors {
namespace {

const api::StreamOperation& stream_operation(const api::Request& request) {
  return static_cast<const api::StreamOperation&>(*request.operation);
}

// Asks all partitions of a table for their shards.
class ShardListing final : public RoutedRequest {
 public:
  ShardListing(PartitionCaller& caller, api::RequestPtr request, const net::CallContext& context,
               const cluster::TableRoute& table)
      : RoutedRequest(caller.next_router(), context.trace != nullptr, Kind::kRead),
        request_(std::move(request)),
        table_(table.table),
        parts_(table.partitions.size()),
        missing_(parts_.size()) {}

  void add(size_t place, api::Result<api::Answer> result) {
    if (!result.ok()) return finish(std::move(result));
    parts_[place] = std::get<api::ShardsAnswer>(std::move(*result));
    if (--missing_ == 0) finish(stream_operation(*request_).merge(*table_, *request_, std::move(parts_)));
  }

 private:
  const api::RequestPtr request_;
  const std::shared_ptr<const model::Table> table_;
  std::vector<api::ShardsAnswer> parts_;
  size_t missing_;
};

// Whether the partition is being split off another one of the table: its shards are known before it is.
bool is_being_split_off(const cluster::TableRoute& table, model::PartitionId partition) {
  return std::ranges::any_of(table.partitions,
                             [&](const auto& parent) { return parent->split && parent->split->right == partition; });
}

}  // namespace

api::Result<void> route_stream_read(PartitionCaller& caller, const api::RequestPtr& request, const net::CallContext& context,
                                    net::Done& done) {
  const RoutesPtr routes = caller.routes();
  const auto& asked = static_cast<const api::StreamRequest&>(*request);
  const cluster::TableRoute* table = routes ? routes->map.find_stream(asked.table_name, asked.label) : nullptr;
  const model::PartitionId one = stream_operation(*request).partition(*request);
  if (!table) return one ? api::stream_does_not_exist() : api::stream_not_found(asked.stream_arn);
  const auto use = stream_operation(*request).reads_records() ? api::TableUse::kRecords : api::TableUse::kShards;
  if (auto admitted = admit_to_table(*routes, *table->table, use, *request, context); !admitted) return admitted;
  if (one) {
    const auto partition = routes->map.find(one);
    if (!partition && is_being_split_off(*table, one)) {
      done(api::service_unavailable("The shard's partition is being split off", 50));
      return {};
    }
    if (!partition || partition->table != table->table->id) return api::shard_not_found();
    caller.dispatch(routes, new_call(request, context, *partition, table->table), std::move(done), batch_of(context));
    return {};
  }
  const auto listing = std::make_shared<ShardListing>(caller, request, context, *table);
  listing->accept(std::move(done));
  for (size_t place = 0; const auto& partition : table->partitions) {
    caller.dispatch(routes, new_call(request, context, *partition, table->table),
                    listing->then(std::bind_front(&ShardListing::add, listing.get(), place++)), batch_of(context));
  }
  return {};
}

}  // namespace stator::actors
