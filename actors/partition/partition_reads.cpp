// The evaluation of reads, by kind of operation.
#include "actors/partition/partition_reads.h"

#include "actors/partition/result_charges.h"
#include "actors/runtime/clock.h"
#include "api/operations/items/batch_get_item.h"
#include "api/operations/items/page_operation.h"
#include "cluster/transactions/locks.h"
#include "model/assert.h"
#include "model/limits.h"
#include "model/size.h"
#include "net/gateway/answer_cost.h"

namespace stator::actors {
namespace {

// Memory of the items that a batch has read: those of the smallest values take a hundred times what they count.
constexpr uint64_t kBatchHeldMax = 64 * 1024 * 1024;

api::Result<api::ItemAnswer> read_item(const api::Request& request, std::string_view key, const model::Table& table,
                                       const api::ItemView& view) {
  const auto& operation = static_cast<const api::ItemOperation&>(*request.operation);
  api::Evaluation evaluation = operation.evaluate_routed(table, view, request, key, model::Stamp{wall_clock_micros()});
  if (auto* error = std::get_if<api::Error>(&evaluation)) return api::Failure(std::move(*error));
  STATOR_ASSERT(std::holds_alternative<api::Answer>(evaluation), "a read has no effects");
  return std::get<api::ItemAnswer>(std::get<api::Answer>(std::move(evaluation)));
}

api::Result<api::Answer> read_page_part(const PartitionCall& call, const api::ItemView& view, const NodeMemory& memory) {
  const auto& part = std::get<cluster::PagePart>(call.part);
  const auto& operation = static_cast<const api::PageOperation&>(call.operation());
  auto page = operation.evaluate(*call.table, view, *call.request, part.range, part.before);
  if (!page.ok()) return api::Failure(std::move(page.error()));
  return held_page(memory, call, std::move(*page));
}

template <class ReadItem>
api::BatchAnswer read_batch_parts(const PartitionCall& call, const StoreView& view, const ReadItem& item) {
  std::vector<StoreView::RowName> rows;
  rows.reserve(call.keys.size());
  for (const std::string& key : call.keys) rows.push_back({model::RowKind::kItem, key});
  view.expect(std::move(rows));
  api::BatchAnswer parts;
  uint64_t bytes = 0;
  uint64_t held = 0;
  for (size_t i = 0; i < call.batch().parts.size(); ++i) {
    // What is read beyond would be thrown away, and may not fit a message, or the memory.
    if (bytes > model::kBatchGetResponseMax || held > kBatchHeldMax) {
      parts.parts.emplace_back(api::response_is_full());
      continue;
    }
    auto answer = item(*call.batch_part(i), call.keys.at(i));
    if (answer.ok()) {
      if (answer->item) bytes += model::size_bytes(*answer->item);
      held += net::answer_cost(*answer);
      parts.parts.emplace_back(std::move(*answer));
    } else if (answer.error().code == api::ErrorCode::kServiceUnavailable) {
      parts.parts.resize(call.batch().parts.size(), answer.error());
      break;
    } else {
      parts.parts.emplace_back(std::move(answer.error()));
    }
  }
  return parts;
}

}  // namespace

std::vector<std::string> keys_that_may_be_locked(const PartitionCall& call, uint64_t filter) {
  std::vector<std::string> keys;
  if (call.properties().internal || !call.consistent()) return keys;
  const auto add = [&](const std::string& key) {
    if ((filter & cluster::Locks::filter_bit(key)) != 0) keys.push_back(key);
  };
  if (const auto* page = std::get_if<cluster::PagePart>(&call.part)) {
    if (!call.is_search() && static_cast<const api::PageRequest&>(*call.request).one_item) add(page->range.from);
  } else {
    std::ranges::for_each(call.keys, add);
  }
  return keys;
}

api::Result<cluster::LockedRead> find_locks(const model::Table& table, const std::vector<std::string>& keys,
                                            const cluster::LockedRead* earlier, const StoreView& view) {
  const auto lock_rows = [&view](std::string_view key) { return view.row(model::RowKind::kLock, key); };
  if (earlier != nullptr) return earlier->remaining(table, lock_rows);
  cluster::LockedRead read;
  for (const std::string& key : keys) {
    if (auto found = read.find_lock(table, key, lock_rows); !found.ok()) return api::Failure(std::move(found.error()));
  }
  return read;
}

api::Result<api::Answer> read_partition(const PartitionCall& call, const StoreView& view, Throttle& throttle,
                                        const std::optional<Throttle::Read>& charged, LoadMeter& load, const NodeMemory& memory) {
  // Reads that were admitted together may find the memory taken by the first ones.
  if (call.forwarded_bytes != 0 && memory.requests->is_full() && !is_result_required(call)) return no_request_memory();
  const auto item = [&](const api::Request& request, std::string_view key) -> api::Result<api::ItemAnswer> {
    if (charged) {
      if (auto refused = throttle.refuse(*charged, key)) return api::Failure(std::move(*refused));
    }
    auto response = held_item(memory, call, read_item(request, key, *call.table, view));
    if (charged && response.ok()) throttle.take(*charged, key, response->capacity.read_units, load);
    return response;
  };
  switch (call.operation().kind()) {
    case api::OperationKind::kItem: {
      auto answer = item(*call.request, call.keys.at(0));
      if (!answer.ok()) return api::Failure(std::move(answer.error()));
      return api::Answer(std::move(*answer));
    }
    case api::OperationKind::kPage: {
      if (!charged) return read_page_part(call, view, memory);
      const auto& part = std::get<cluster::PagePart>(call.part);
      const auto& request = static_cast<const api::PageRequest&>(*call.request);
      const std::string_view key = request.condition_on_keys() != nullptr ? part.range.from : std::string_view();
      // A page that was begun goes on: where each part asked, one over several partitions could never be whole.
      if (part.before.scanned_count == 0) {
        if (auto refused = throttle.refuse(*charged, key)) return api::Failure(std::move(*refused));
      }
      auto page = read_page_part(call, view, memory);
      if (!page.ok()) return page;
      throttle.take(*charged, key, api::added_read_units(request, std::get<api::PageAnswer>(*page), part.position), load);
      return page;
    }
    case api::OperationKind::kBatch:
      return api::Answer(read_batch_parts(call, view, item));
    case api::OperationKind::kStream:  // read_changes()
    case api::OperationKind::kTables:
    case api::OperationKind::kStatic:
    case api::OperationKind::kStatement:
      break;
  }
  STATOR_ASSERT(false, "a partition holds items");
  return api::internal_error("Internal server error");
}

StoreView::Keeps kept_by_read(const PartitionCall& call) {
  if (call.operation().kind() != api::OperationKind::kPage) return StoreView::Keeps::kNothing;
  const auto& page = static_cast<const api::PageRequest&>(*call.request);
  // Expressions decode the attributes that they name, and a local index may fetch whole items.
  if (page.projection || (page.index_name && page.all_attributes)) return StoreView::Keeps::kDecodedRows;
  return page.filter ? StoreView::Keeps::kFilteredRows : StoreView::Keeps::kPackedRows;
}

}  // namespace stator::actors
