// Reads the parts of a page, and merges them.
#include "actors/router/routed_page.h"

#include <utility>

#include "api/operations/shared/common.h"

namespace stator::actors {
namespace {

// A Query costs the same however its item collection is split. Such a table has no local indexes, which would add to the cost.
void round_capacity_once(api::PageAnswer& page, bool consistent) {
  page.capacity.read_units = api::read_units(page.bytes_evaluated, consistent);
  for (auto& index : page.capacity.indexes) index.units = page.capacity.read_units;
}

// Whether the range has keys of only one hash.
bool is_within_collection(const model::KeyRange& range) {
  return range.from.size() > model::kHashSize && range.to.starts_with(std::string_view(range.from).substr(0, model::kHashSize));
}

}  // namespace

RoutedPage::RoutedPage(PartitionCaller& caller, api::RequestPtr request, const net::CallContext& context,
                       std::shared_ptr<const model::Table> table, model::KeyRange range, const api::PageProgress* before,
                       net::Done done, bool refreshed)
    : caller_(caller),
      request_(std::move(request)),
      context_(without_batch(context)),
      table_(std::move(table)),
      refreshed_(refreshed),
      forward_(operation().forward(*request_)),
      rest_(std::move(range)),
      done_(std::move(done)) {
  if (before != nullptr) before_ = *before;
}

void RoutedPage::read_part(const RoutesPtr& routes, RequestBatch* batch) {
  const cluster::TableRoute* table = routes->map.find(table_->name);
  // The table was deleted. If another one has its name, the page must have nothing of the old one.
  if (!table || table->table->id != table_->id) return caller_.restart(request_, context_, std::move(done_), refreshed_);
  const auto partitions = table->within(rest_, forward_);
  // Nothing to read is a page too: any partition can say so.
  const cluster::Partition& partition = partitions.empty() ? *table->partitions.front() : *partitions.front();
  auto call = new_call(request_, context_, partition, table_);
  cluster::PagePart part;
  part.range = reading_ = model::intersect(rest_, partition.range).value_or(rest_);
  // Only a request's first part waits for the other regions of a strongly consistent table. That covers all its partitions.
  part.consistent = !before_ && !answer_ && operation().consistent(*request_);
  part.before = before_.value_or(api::PageProgress{});
  if (answer_) {
    part.before.scanned_count += answer_->scanned_count;
    part.before.bytes_evaluated += answer_->bytes_evaluated;
  }
  call->part = std::move(part);
  caller_.dispatch(
      routes, std::move(call),
      [page = shared_from_this(), mailbox = caller_.mailbox()](api::Result<api::Answer> result) {
        const bool moved = !result.ok() && result.error().code == api::ErrorCode::kNotLeading;
        bool last = !moved && (!result.ok() || page->reading_ == page->rest_ || std::get<api::PageAnswer>(*result).stopped);
        if (page->answer_ || !last) return mailbox->push(PartitionResult{page, std::move(result)});
        // The usual case: one partition gave the whole page. No need to wake the router.
        page->done_(std::move(result));
      },
      batch);
}

void RoutedPage::add(PartitionResult& part) {
  // Its partition has split since it was asked.
  if (!part.result.ok() && part.result.error().code == api::ErrorCode::kNotLeading && caller_.reroutes(table_->name, table_->id))
    return read_part(caller_.routes(), nullptr);
  if (!part.result.ok()) return done_(api::Failure(std::move(part.result.error())));
  auto& answer = std::get<api::PageAnswer>(*part.result);
  bool stopped = answer.stopped;
  if (answer_) {
    operation().merge(*answer_, std::move(answer));
    if (is_within_collection(rest_)) round_capacity_once(*answer_, operation().consistent(*request_));
  } else {
    answer_ = std::move(answer);
  }
  if (stopped || reading_ == rest_) return done_(api::Answer(std::move(*answer_)));
  if (forward_) {
    rest_.from = reading_.to;
  } else {
    rest_.to = reading_.from;
  }
  read_part(caller_.routes(), nullptr);
}

}  // namespace stator::actors
