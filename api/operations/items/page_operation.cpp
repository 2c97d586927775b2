// PageOperation: reading and writing the pages of Query and Scan. Pure.
#include "api/operations/items/page_operation.h"

#include <algorithm>
#include <limits>
#include <span>
#include <variant>

#include "api/constraint_report.h"
#include "api/expressions/condition_cost.h"
#include "api/item_reader.h"
#include "api/operations/items/legacy_conditions.h"
#include "api/operations/items/legacy_parameters.h"
#include "api/operations/items/page_target.h"
#include "api/operations/items/passed_entries.h"
#include "model/assert.h"
#include "model/index.h"
#include "model/limits.h"

namespace stator::api {
namespace {

const PageRequest& typed(const Request& request) { return static_cast<const PageRequest&>(request); }

// An item's JSON is usually a little shorter than its payload. That of very small values is much shorter, hence the limit.
size_t expected_json_bytes(const PageAnswer& page) {
  size_t bytes = 512;  // counts, capacity and the last key
  for (const PageItem& item : page.items) {
    if (const auto* packed = std::get_if<model::PackedItem>(&item)) bytes += packed->payload().bytes().size();
  }
  return std::min<size_t>(bytes, 2 * model::kPageSizeMax);
}

expressions::ConditionCost page_filter_cost(const PageRequest& request) {
  return request.filter ? expressions::condition_cost(*request.filter) : expressions::ConditionCost();
}

bool reaches_page_limit(const PageRequest& request, const expressions::ConditionCost& filter, const PageProgress& read) {
  return read.scanned_count >= request.limit.value_or(std::numeric_limits<uint64_t>::max()) ||
         read.bytes_evaluated >= model::kPageSizeMax ||
         filter.work(read.scanned_count, read.bytes_evaluated) > expressions::kConditionWorkMax;
}

// One partition's part of a page, entry by entry.
class PageBuilder {
 public:
  PageBuilder(const model::Table& table, const ItemView& items, const PageRequest& request,
              const PageProgress& before)
      : table_(table),
        items_(items),
        request_(request),
        before_(before),
        target_(reading_target(table, request)),
        fetches_(fetches_items(table, target_, request)),
        filter_cost_(page_filter_cost(request)) {}

  // Takes what stands under `key`; false where the page is full or reading failed.
  bool take(std::string_view key, const ScannedItem& entry) {
    ++page_.scanned_count;
    page_.bytes_evaluated += entry.size_bytes;
    entry_bytes_ += entry.size_bytes;
    // Before the filter: a filter changes nothing of what a read costs (DG: filter expressions for Query).
    const StoredItemPtr fetched = fetches_ ? fetch(entry.payload.decode()) : nullptr;
    if (failure_) return false;
    // What was fetched is what the filter sees, so that it fits what is shown. (A Query refuses filters on what the index lacks.)
    if (fetched) offer(fetched->item);
    if (!fetches_) offer(entry.payload);
    // Full exactly here, even where nothing follows: the service looks no further either.
    const uint64_t scanned = before_.scanned_count + page_.scanned_count;
    const uint64_t bytes = before_.bytes_evaluated + page_.bytes_evaluated;
    page_.stopped = reaches_page_limit(request_, filter_cost_, {scanned, bytes});
    if (!page_.stopped) return true;
    page_.last_key = key;
    page_.last_evaluated_key = page_key(table_, target_, entry.payload.decode());
    return false;
  }

  Result<void> read(const model::KeyRange& range, bool forward) {
    if (is_empty(range)) return {};
    const auto visit = [this](std::string_view key, const ScannedItem& entry) { return take(key, entry); };
    auto done = target_.local ? read_local(range, forward) : items_.scan(narrowed(range), forward, visit);
    if (!done) return done;
    if (failure_) return Failure(std::move(*failure_));
    return {};
  }

  PageAnswer finish() {
    const double units = read_units(entry_bytes_, request_.consistent);
    page_.capacity.read_units = units + item_units_;
    if (target_.is_index() && request_.capacity == ReturnConsumedCapacity::kIndexes)
      page_.capacity.indexes.push_back({*request_.index_name, target_.local != nullptr, units});
    return std::move(page_);
  }

 private:
  // No item's key begins with the whole key of another. So a condition that names a whole key needs only that one row.
  model::KeyRange narrowed(const model::KeyRange& range) const {
    const bool is_one_item = !target_.is_index() && !table_.index_of && range.to == model::prefix_end(range.from) &&
                             model::decode_item_key(table_.key, range.from);
    return {range.from, is_one_item ? range.from + '\0' : range.to};
  }

  // The entries of all local indexes of a table lie together: those of the others are passed over.
  Result<void> read_local(model::KeyRange range, bool forward) {
    PassedEntries passed(table_, *target_.local, range);
    std::optional<std::string> seek;
    const auto visit = [&](std::string_view key, const ScannedItem& entry) {
      if (model::local_index_number(key) == target_.local->number) {
        passed.own(key, entry);
        return take(key, entry);
      }
      seek = passed.pass(key, entry);
      return !seek && !passed.enough();
    };
    do {
      seek.reset();
      if (auto done = items_.scan_local(range, forward, visit); !done) return done;
      if (seek) range.from = std::move(*seek);
    } while (seek && !passed.enough() && !is_empty(range));
    if (!passed.enough() || page_.stopped || failure_) return {};
    page_.stopped = true;
    page_.last_evaluated_key = passed.place();
    page_.last_key = *model::index_key(table_, *target_.local, *page_.last_evaluated_key);
    return {};
  }

  // The item that the entry is of; null where it was deleted since the entry was read, or where reading failed.
  StoredItemPtr fetch(const model::Item& entry) {
    auto key = model::item_key(table_.key, entry);
    STATOR_ASSERT(key.ok(), "entries have the table's keys");
    auto item = items_.get(*key);
    if (!item) {
      failure_ = std::move(item).error();
      return nullptr;
    }
    if (!*item) return nullptr;
    page_.bytes_evaluated += (*item)->size_bytes;
    item_units_ += read_units((*item)->size_bytes, request_.consistent);
    return std::move(*item);
  }

  // Adds a model::Item or a model::ItemPayload to the page if the filter keeps it.
  template <class Source>
  void offer(const Source& item) {
    if (request_.filter && !request_.filter->matches(with_attributes(item, request_.filter->attributes(), filtered_))) return;
    ++page_.count;
    if (request_.count_only) return;
    if (request_.projection) {
      page_.items.emplace_back(request_.projection->apply(with_attributes(item, request_.projection->attributes(), projected_)));
    } else {
      page_.items.emplace_back(whole(item));
    }
  }

  // An item that has at least the named attributes of `item`. An expression reads no others.
  static const model::Item& with_attributes(model::ItemPayload item, std::span<const std::string> names, model::Item& buffer) {
    item.decode_attributes(names, buffer);
    return buffer;
  }
  static const model::Item& with_attributes(const model::Item& item, std::span<const std::string>, model::Item&) { return item; }

  static model::PackedItem whole(model::ItemPayload item) { return model::PackedItem(item); }
  static const model::Item& whole(const model::Item& item) { return item; }

  const model::Table& table_;
  const ItemView& items_;
  const PageRequest& request_;
  const PageProgress& before_;
  const PageTarget target_;
  const bool fetches_;  // the items behind the entries
  const expressions::ConditionCost filter_cost_;  // a costly filter ends the page early
  PageAnswer page_;
  model::Item filtered_;   // the current entry's attributes that the filter names
  model::Item projected_;  // those that the projection names
  uint64_t entry_bytes_ = 0;
  double item_units_ = 0;  // of items that were fetched: each is rounded by itself
  std::optional<Error> failure_;
};

}  // namespace

bool PageReader::consistent(const Request& request) const { return typed(request).consistent; }

Result<const model::GlobalIndex*> PageReader::global_index(const model::Table& table,
                                                           const Request& request) const {
  const auto target = page_target(table, typed(request));
  if (!target) return Failure(target.error());
  return target->global;
}

Result<PageAnswer> PageReader::evaluate(const model::Table& table, const ItemView& items,
                                        const Request& request, const model::KeyRange& range,
                                        const PageProgress& before) const {
  const PageRequest& page_request = typed(request);
  STATOR_ASSERT(before.scanned_count < page_request.limit.value_or(std::numeric_limits<uint64_t>::max()) &&
                    before.bytes_evaluated < model::kPageSizeMax,
                "a full page is not read on");
  PageBuilder builder(table, items, page_request, before);
  if (auto done = builder.read(range, forward(request)); !done) return Failure(done.error());
  return builder.finish();
}

void PageReader::merge(PageAnswer& page, PageAnswer next) const {
  STATOR_ASSERT(!page.stopped, "nothing follows a page that stopped");
  // The least that a read costs is charged once, not for each partition that held nothing.
  if (page.scanned_count == 0)
    page.capacity = std::move(next.capacity);
  else if (next.scanned_count != 0)
    add_capacity(page.capacity, next.capacity);
  page.items.insert(page.items.end(), std::make_move_iterator(next.items.begin()),
                    std::make_move_iterator(next.items.end()));
  page.count += next.count;
  page.scanned_count += next.scanned_count;
  page.bytes_evaluated += next.bytes_evaluated;
  page.stopped = next.stopped;
  page.last_key = std::move(next.last_key);
  page.last_evaluated_key = std::move(next.last_evaluated_key);
}

const model::Item* PageReader::last_evaluated_key(const Request& request, const PageAnswer& page) const {
  return page.last_evaluated_key && !ends_at(request, *page.last_evaluated_key) ? &*page.last_evaluated_key : nullptr;
}

void PageReader::write_answer(const Request& request, const Answer& answer, json::Writer& out) const {
  const PageRequest& page_request = typed(request);
  const auto* page = std::get_if<PageAnswer>(&answer);
  STATOR_ASSERT(page != nullptr, "Query and Scan give pages");
  out.reserve(expected_json_bytes(*page));
  out.begin_object();
  if (!page_request.count_only) {
    out.key("Items").begin_array();
    for (const PageItem& item : page->items) std::visit([&out](const auto& held) { out.item(held); }, item);
    out.end_array();
  }
  out.key("Count").integer(static_cast<int64_t>(page->count));
  out.key("ScannedCount").integer(static_cast<int64_t>(page->scanned_count));
  if (const model::Item* last = last_evaluated_key(request, *page)) out.key("LastEvaluatedKey").item(*last);
  write_consumed_capacity(request, page->capacity, page_request.capacity, out);
  out.end_object();
}

bool is_page_full(const PageRequest& request, const PageProgress& read) {
  return reaches_page_limit(request, page_filter_cost(request), read);
}

double added_read_units(const PageRequest& request, const PageAnswer& part, PartPosition position) {
  const uint64_t before = position.bytes_before;
  // Only the last part knows that the whole page is empty, so it pays the minimum.
  if (part.scanned_count == 0 && (before != 0 || (position.has_next && !part.stopped))) return 0;
  if (before == 0 || request.condition_on_keys() == nullptr) return part.capacity.read_units;
  // A Query rounds up once, however its item collection is split.
  return read_units(before + part.bytes_evaluated, request.consistent) - read_units(before, request.consistent);
}

Result<void> read_select(const json::Value& body, PageRequest& request) {
  const auto select = read_text(body, "Select");
  const bool lists = json::member(body, "AttributesToGet").has_value();
  const bool projects = json::member(body, "ProjectionExpression").has_value() || lists;
  const auto refuse = [](std::string_view text) { return validation_error(std::string(kOneErrorDetected).append(text)); };
  if (!select) return {};
  if (*select == "ALL_PROJECTED_ATTRIBUTES" && !request.index_name)
    return refuse("ALL_PROJECTED_ATTRIBUTES can be used only when Querying using an IndexName");
  if (*select == "SPECIFIC_ATTRIBUTES" && !projects)
    return refuse(
        "Must specify the AttributesToGet or ProjectionExpression when choosing to get SPECIFIC_ATTRIBUTES");
  if (*select != "SPECIFIC_ATTRIBUTES" && projects)
    return refuse("Cannot specify the " + std::string(lists ? "AttributesToGet" : "ProjectionExpression") +
                  " when choosing to get " + (*select == "COUNT" ? "only the Count" : std::string(*select)));
  request.count_only = *select == "COUNT";
  request.all_attributes = *select == "ALL_ATTRIBUTES";
  return {};
}

Result<void> read_page_filter(const json::Value& body, std::string_view member, PageRequest& request) {
  auto condition = read_legacy_filter(body, member);
  if (!condition) return Failure(std::move(condition).error());
  request.filter = std::move(condition).value();
  request.legacy_filter = request.filter.has_value();
  return {};
}

Result<void> read_page_attributes(const json::Value& body, PageRequest& request) {
  auto attributes = read_attributes_to_get(body);
  if (!attributes) return Failure(std::move(attributes).error());
  request.projection = std::move(attributes).value();
  return {};
}

void read_page_members(const json::Value& body, PageRequest& request) {
  if (const auto index = read_text(body, "IndexName")) request.index_name = *index;
  if (const auto limit = read_integer(body, "Limit")) request.limit = static_cast<uint64_t>(*limit);
  request.consistent = read_boolean(body, "ConsistentRead", false);
  request.capacity = read_return_consumed_capacity(body);
}

Result<void> read_start_key(const json::Value& body, PageRequest& request) {
  const auto key = json::member(body, "ExclusiveStartKey");
  if (!key) return {};
  auto item = read_key(*key);
  if (!item) {
    Error error = std::move(item).error();
    // Not of numbers and sets that cannot be (measured as Scan's order is).
    if (error.cause == ErrorCause::kMalformedValue || error.cause == ErrorCause::kEmptyKey)
      error.message = std::string(kStartKeyInvalid) + ": " + error.message;
    return Failure(std::move(error));
  }
  request.start_key = std::move(item).value();
  return {};
}

Result<void> read_page_expressions(const json::Value& body, expressions::Substitutions& substitutions,
                                   PageRequest& request) {
  if (const auto text = read_text(body, "FilterExpression")) {
    auto filter = expressions::parse_condition(expressions::ExpressionKind::kFilter, *text, substitutions);
    if (!filter) return expression_error(std::move(filter).error());
    request.filter = std::move(filter).value();
  }
  if (const auto text = read_text(body, "ProjectionExpression")) {
    auto projection = expressions::parse_projection(*text, substitutions);
    if (!projection) return expression_error(std::move(projection).error());
    request.projection = std::move(projection).value();
  }
  return {};
}

Result<void> check_projection_paths(const model::Table& table, const PageRequest& request) {
  if (!request.projection) return {};
  return check_key_paths(table, request.projection->nested_attributes());
}

Result<void> check_filter_paths(const model::Table& table, const PageRequest& request) {
  if (!request.filter) return {};
  return check_key_paths(table, request.filter->nested_attributes());
}

model::KeyRange after_start(model::KeyRange range, const std::string& start, bool forward) {
  if (forward)
    range.from = std::max(range.from, start + '\0');  // the smallest key above it
  else if (range.to.empty() || start < range.to)
    range.to = start;
  return is_empty(range) ? empty_range() : range;
}

model::KeyRange empty_range() {
  const std::string least(1, '\0');
  return {least, least};
}

}  // namespace stator::api
