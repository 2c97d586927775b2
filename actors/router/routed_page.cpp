// Reads the parts of a page, and merges them.
#include "actors/router/routed_page.h"

#include <algorithm>
#include <utility>

#include "api/operations/items/page_operation.h"
#include "api/operations/shared/common.h"
#include "model/assert.h"
#include "model/limits.h"

namespace stator::actors {
namespace {

constexpr size_t kPartsAheadMax = 32;
// The parts ahead get equal shares of this. Each may exceed its share by one item, and is then dropped.
constexpr uint64_t kBytesAheadMax = uint64_t{2} * model::kPageSizeMax;

// The fraction of all hashes that come before the key.
double hash_fraction(std::string_view key) {
  double fraction = 0;
  for (size_t i = std::min<size_t>(key.size(), 6); i > 0; --i) fraction = (fraction + static_cast<uint8_t>(key[i - 1])) / 256;
  return fraction;
}

api::PageProgress progress_after(const api::PageProgress& before, const api::PageAnswer& part) {
  return {before.scanned_count + part.scanned_count, before.bytes_evaluated + part.bytes_evaluated};
}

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
    : RoutedRequest(caller.next_router(), context.trace != nullptr, Kind::kRead),
      caller_(caller),
      request_(std::move(request)),
      context_(without_batch(context)),
      table_(std::move(table)),
      refreshed_(refreshed),
      forward_(operation().forward(*request_)),
      rest_(std::move(range)),
      start_(hash_fraction(rest_.from)) {
  accept(std::move(done));
  if (before != nullptr) before_ = *before;
}

void RoutedPage::read_part(const RoutesPtr& routes, RequestBatch* batch) {
  const cluster::TableRoute* table = routes->map.find(table_->name);
  // The table was deleted. If another one has its name, the page must have nothing of the old one.
  if (!table || table->table->id != table_->id) return caller_.restart(request_, context_, take_done(), refreshed_);
  const auto partitions = table->within(rest_, forward_);
  // Nothing to read is a page too: any partition can say so.
  const cluster::Partition& partition = partitions.empty() ? *table->partitions.front() : *partitions.front();
  auto call = new_call(request_, context_, partition, table_);
  cluster::PagePart part;
  part.range = reading_ = model::intersect(rest_, partition.range).value_or(rest_);
  // Only a request's first part waits for the other regions of a strongly consistent table. That covers all its partitions.
  part.consistent = !before_ && !answer_ && operation().consistent(*request_);
  part.before = progress();
  part.position = {answer_ ? static_cast<uint32_t>(answer_->bytes_evaluated) : 0, reading_ != rest_};
  call->part = std::move(part);
  // A part that is read in vain must not consume a table's throughput.
  const bool reads_ahead = answer_ && ahead_.empty() && partitions.size() > 1 && forward_ && !is_within_collection(rest_) &&
                           !caller_.is_charged(*call);
  calling_ = true;
  auto done = [this, add = then(std::bind_front(&RoutedPage::add, this)), first = !answer_,
               reads_all = reading_ == rest_](api::Result<api::Answer> result) mutable {
    const bool moved = !result.ok() && result.error().code == api::ErrorCode::kNotLeading;
    const bool last = !moved && (!result.ok() || reads_all || std::get<api::PageAnswer>(*result).stopped);
    // Usually one partition gives the whole page, which then has no second step and needs no router.
    first&& last ? finish(std::move(result)) : add(std::move(result));
  };
  caller_.dispatch(routes, std::move(call), std::move(done), batch);
  if (reads_ahead) read_ahead(routes, Partitions(partitions).subspan(1));
}

api::PageProgress RoutedPage::progress() const {
  const api::PageProgress before = before_.value_or(api::PageProgress{});
  return answer_ ? progress_after(before, *answer_) : before;
}

// Hashes spread the items evenly, so the range that has been read predicts the rest. One more item is assumed than was found, or
// the empty end of a large partition would look like an empty table.
size_t RoutedPage::count_likely_to_fit(Partitions next) const {
  constexpr uint64_t kAssumedItemBytes = 1024;
  constexpr double kExtrapolationMax = 1024;
  const auto& request = static_cast<const api::PageRequest&>(*request_);
  const double reached = hash_fraction(rest_.from);
  if (reached <= start_) return 0;
  size_t count = 0;
  for (; count < std::min(next.size(), kPartsAheadMax); ++count) {
    const std::string& end = count + 1 == next.size() ? rest_.to : next[count]->range.to;
    const double factor = ((end.empty() ? 1 : hash_fraction(end)) - reached) / (reached - start_);
    if (factor > kExtrapolationMax) break;
    api::PageProgress expected = progress();
    expected.scanned_count += static_cast<uint64_t>(factor * static_cast<double>(answer_->scanned_count + 1));
    expected.bytes_evaluated += static_cast<uint64_t>(factor * static_cast<double>(answer_->bytes_evaluated + kAssumedItemBytes));
    if (api::is_page_full(request, expected)) break;
  }
  return count;
}

void RoutedPage::read_ahead(const RoutesPtr& routes, Partitions next) {
  const os::MemoryBudget& memory = *caller_.memory().requests;
  const size_t count = memory.has_room(memory.bytes_max() / 2) ? count_likely_to_fit(next) : 0;
  if (count == 0) return;
  cluster::PagePart part;
  part.consistent = false;
  // A partition stops at its share if it is told that the page has no more room than that.
  part.before = progress();
  part.before.bytes_evaluated =
      model::kPageSizeMax - std::min<uint64_t>(model::kPageSizeMax - part.before.bytes_evaluated, kBytesAheadMax / count);
  ahead_.resize(count);
  for (size_t i = 0; i < count; ++i) {
    const size_t place = count - 1 - i;
    part.range = ahead_[place].range = model::intersect(rest_, next[i]->range).value_or(rest_);
    auto call = new_call(request_, context_, *next[i], table_);
    call->part = part;
    auto arrived = [add = then(std::bind_front(&RoutedPage::add_ahead, this, place))](api::Result<api::Answer> result) mutable {
      // No budget counts the items of a part that has stopped, so they must not wait in the mailbox.
      if (auto* read = result.ok() ? &std::get<api::PageAnswer>(*result) : nullptr; read != nullptr && read->stopped)
        read->items.clear();
      add(std::move(result));
    };
    caller_.dispatch(routes, std::move(call), std::move(arrived), nullptr);
  }
}

void RoutedPage::add(api::Result<api::Answer> part) {
  STATOR_ASSERT(is_in_step() && calling_, "only its router changes a page, which has one call in its turn");
  calling_ = false;
  if (part.ok()) {
    append(std::get<api::PageAnswer>(std::move(*part)));
  } else if (part.error().code != api::ErrorCode::kNotLeading || !caller_.reroutes(table_->name, table_->id)) {
    finish(std::move(part));
  }  // otherwise its partition has split since it was asked
  advance();
}

void RoutedPage::add_ahead(size_t place, api::Result<api::Answer> part) {
  if (is_finished()) return;
  PartAhead& ahead = ahead_.at(place);
  ahead.arrived = true;
  if (auto* read = part.ok() ? &std::get<api::PageAnswer>(*part) : nullptr; read != nullptr && !read->stopped)
    ahead.complete = std::move(*read);
  if (!calling_) advance();
}

// Takes the parts that were read ahead, until one is still on its way or a partition has to be called.
void RoutedPage::advance() {
  while (!is_finished() && !ahead_.empty() && ahead_.back().range.from == rest_.from) {
    if (!ahead_.back().arrived) return;
    PartAhead next = std::move(ahead_.back());
    ahead_.pop_back();
    const auto& request = static_cast<const api::PageRequest&>(*request_);
    if (!next.complete || api::is_page_full(request, progress_after(progress(), *next.complete))) break;
    reading_ = std::move(next.range);
    append(std::move(*next.complete));
  }
  if (!is_finished()) read_part(caller_.routes(), nullptr);
}

// `part` is the result for reading_.
void RoutedPage::append(api::PageAnswer part) {
  const bool stopped = part.stopped;
  if (answer_) {
    operation().merge(*answer_, std::move(part));
    if (is_within_collection(rest_)) round_capacity_once(*answer_, operation().consistent(*request_));
  } else {
    answer_ = std::move(part);
  }
  if (stopped || reading_ == rest_) {
    ahead_.clear();
    return finish(api::Answer(std::move(*answer_)));
  }
  if (forward_) {
    rest_.from = reading_.to;
  } else {
    rest_.to = reading_.from;
  }
}

}  // namespace stator::actors
