// Groups the parts of a batch by partition, and combines their results.
#include "actors/router/routed_batch.h"

#include <unordered_map>
#include <utility>

#include "actors/partition/result_charges.h"
#include "actors/router/table_lookup.h"
#include "api/operations/items/get_item.h"
#include "api/write_outcome.h"
#include "model/assert.h"
#include "model/limits.h"

namespace stator::actors {
namespace {

bool is_client_batch_write(const api::Request& request) {
  const auto& operation = static_cast<const api::BatchOperation&>(*request.operation);
  const std::vector<api::RequestPtr>& parts = operation.parts(request);
  return !api::properties_of(operation).internal && !parts.empty() && writes(*parts.front());
}

}  // namespace

RoutedBatch::RoutedBatch(PartitionCaller& caller, api::RequestPtr request, const net::CallContext& context, bool refreshed)
    : RoutedRequest(caller.next_router(), context.trace != nullptr,
                    is_client_batch_write(*request) ? Kind::kClientWrite : Kind::kRead),
      caller_(caller),
      request_(std::move(request)),
      context_(without_batch(context)),
      refreshed_(refreshed),
      missing_(operation().parts(*request_).size()),
      keys_(missing_),
      tables_(missing_),
      results_(missing_) {}

api::Result<void> RoutedBatch::begin(net::Done& done, RequestBatch* together) {
  const RoutesPtr routes = caller_.routes();
  std::vector<uint32_t> all;
  for (uint32_t i = 0; i < keys_.size(); ++i) {
    if (auto found = locate(i, routes, caller_.alone()); !found.ok()) return found;
    all.push_back(i);
  }
  if (auto ok = operation().check_keys(*request_, keys_, tables_); !ok.ok()) return ok;
  all.resize(missing_ = reserve_results(*routes));
  if (all.empty() && !keys_.empty()) {
    std::exchange(done, {})(no_request_memory());
    return {};
  }
  for (size_t i = all.size(); i < keys_.size(); ++i) results_[i] = no_request_memory().error;
  accept(std::move(done));
  ask_parts(routes, all, 0, together);
  return {};
}

// Reserves memory for the items of a batch read, by the average size in their partitions, so that none is read only to be
// dropped. Returns how many parts have room; the others become UnprocessedKeys. Where the size is not known, items count as they
// arrive.
size_t RoutedBatch::reserve_results(const Routes& routes) const {
  constexpr uint64_t kSmallBatchBytes = 512 * 1024;
  if (!context_.trace || keys_.empty() || api::properties_of(operation()).internal) return keys_.size();
  if (static_cast<const api::ItemOperation&>(*part(0)->operation).writes()) return keys_.size();
  const auto& budget = caller_.memory().requests;
  uint64_t reserved = 0;
  for (uint32_t i = 0; i < keys_.size() && reserved < model::kBatchGetResponseMax; ++i) {
    const PartitionPort* port = routes.port(routes.map.find(part(i)->table_name)->at(keys_[i]).id);
    if (port == nullptr || static_cast<const api::GetItemRequest&>(*part(i)).projection) continue;
    const uint64_t bytes = std::min<uint64_t>(port->bytes() / std::max<uint64_t>(port->items(), 1), kSmallBatchBytes);
    if (bytes <= os::ResultMemory::kUncountedBytes) continue;
    reserved += bytes;
    // Large batches leave half of the budget for the JSON of their responses, and for other requests.
    const bool has_room = reserved <= kSmallBatchBytes ? !budget->is_short() : budget->has_room(budget->bytes_max() / 2);
    if (!has_room || !context_.trace->results().reserve(budget, bytes)) return i;
  }
  return keys_.size();
}

// Finds the part's table and key, or what the table refuses it for.
api::Result<void> RoutedBatch::locate(uint32_t i, const RoutesPtr& routes, bool alone) {
  const auto found = find_table_of_items(routes, part(i)->table_name, *request_, context_, alone);
  if (!found) return api::Failure(found.error());
  const cluster::TableRoute* table = *found;
  auto key = static_cast<const api::ItemOperation&>(*part(i)->operation).key(*table->table, *part(i));
  if (!key.ok()) return api::Failure(std::move(key.error()));
  keys_[i] = std::move(*key);
  tables_[i] = table->table->id;
  return {};
}

// Sends each of these parts to the partition that has its item. `failures` counts their earlier attempts.
// REQUIRES: they were located by these routes.
void RoutedBatch::ask_parts(const RoutesPtr& routes, const std::vector<uint32_t>& parts, uint32_t failures,
                            RequestBatch* together) {
  std::unordered_map<model::PartitionId, std::shared_ptr<PartitionCall>> calls;
  for (uint32_t i : parts) {
    const cluster::TableRoute* table = routes->map.find(part(i)->table_name);
    STATOR_ASSERT(table && table->table->id == tables_[i], "a part is located first");
    const cluster::Partition& partition = table->at(keys_[i]);
    std::shared_ptr<PartitionCall>& call = calls[partition.id];
    if (!call) {
      call = new_call(request_, context_, partition, table->table);
      // Another node may have done it, and its answer been lost.
      call->remember = call->remember || failures != 0;
      call->repeated = call->repeated || failures != 0;
      call->part = cluster::BatchParts{};
    }
    std::get<cluster::BatchParts>(call->part).parts.push_back(i);
    call->keys.push_back(keys_[i]);
  }
  // From the first call on, the fields that change belong to the router.
  for (auto& [partition, call] : calls) {
    auto done = then(std::bind_front(&RoutedBatch::add, this, call->batch().parts, failures));
    caller_.dispatch(routes, std::move(call), std::move(done), together, failures);
  }
}

// Parts whose partition split, or is led elsewhere, or went with its table since they were located. A table that was recreated
// may have other keys.
void RoutedBatch::ask_again(const std::vector<uint32_t>& parts, uint32_t failures) {
  RoutesPtr routes = caller_.routes();
  for (uint32_t i : parts) {
    auto found = locate(i, routes, false);
    if (found.ok()) continue;
    if (refreshed_ || caller_.alone())
      return start([this, parts, failures, error = found.error()] { add(parts, failures, api::Failure(error)); });
    auto refreshed = then([this, parts, failures](Freshness freshness) {
      if (freshness != Freshness::kFresh) return add(parts, failures, not_fresh(freshness));
      refreshed_ = true;
      add(parts, failures, api::not_leading("The request's partitions are looked up again"));
    });
    return caller_.peers().refresh(context_.deadline, held_bytes(context_.body), std::move(refreshed));
  }
  ask_parts(routes, parts, failures, nullptr);
}

// `failures` counts the attempts at these parts before this result.
void RoutedBatch::add(const std::vector<uint32_t>& parts, uint32_t failures, api::Result<api::Answer> arrived) {
  STATOR_ASSERT(is_in_step(), "only its router changes a batch");
  std::vector<uint32_t> again;  // whose partition split since they were routed, or is led elsewhere by now
  const bool may_have_been_written = (context_.repeated || failures != 0) && is_client_batch_write(*request_);
  for (size_t i = 0; i < parts.size(); ++i) {
    auto& result = results_[parts[i]];
    STATOR_ASSERT(!result, "a part is answered once");
    std::variant<api::ItemAnswer, api::Error> answer;
    if (arrived.ok()) {
      answer = std::move(std::get<api::BatchAnswer>(*arrived).parts[i]);
    } else {
      answer = arrived.error();
    }
    const auto* error = std::get_if<api::Error>(&answer);
    if (error && error->code == api::ErrorCode::kNotLeading && caller_.reroutes(part(parts[i])->table_name, tables_[parts[i]])) {
      again.push_back(parts[i]);
    } else if (error && may_have_been_written && error->code != api::ErrorCode::kInternalServerError) {
      // An error of the whole call was made before any replica looked for the parts' ids.
      result = arrived.ok() ? api::with_earlier_attempt(*error) : api::unknown_outcome(*error);
    } else {
      result = std::move(answer);
    }
  }
  missing_ -= parts.size() - again.size();
  if (!again.empty()) ask_again(again, failures + 1);
  if (missing_ != 0) return;
  api::BatchAnswer answer;
  for (auto& result : results_) answer.parts.push_back(std::move(*result));
  finish(operation().combine(*request_, std::move(answer)));
}

}  // namespace stator::actors
