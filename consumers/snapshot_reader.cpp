// Only the scan's position is stored. A new reader finds the written items again in the stream, so they may be delivered twice.
#include "consumers/snapshot_reader.h"

#include <algorithm>
#include <set>
#include <utility>

#include "api/internal/no_stream_message.h"
#include "api/json_fields.h"
#include "api/shapes/item_shapes.h"
#include "api/validation.h"
#include "client/pager.h"
#include "consumers/group_streams.h"
#include "consumers/nested_object.h"

namespace stator::consumers {
namespace {

constexpr size_t kScanPageItemsMax = 2'000;  // a megabyte of tiny items would take many times that as records
constexpr size_t kReadyBytesMax = size_t{1024} * 1024;

// api::read_item() requires items that have been validated.
constexpr api::Shape kScannedItems = api::list_of("ItemList", api::shapes::kPutItemInputAttributeMap);
constexpr api::Member kSnapshotFields[] = {{"Items", &kScannedItems},
                                           {"Keys", &api::shapes::kKey},
                                           {"OldImage", &api::shapes::kPutItemInputAttributeMap},
                                           {"NewImage", &api::shapes::kPutItemInputAttributeMap}};
constexpr api::Shape kSnapshotInput = api::structure_of("Response", kSnapshotFields);

std::optional<SnapshotItem> snapshot_item_in(const SnapshotOrigin& origin, const api::json::Value& object,
                                             std::string_view field) {
  const auto item = nested_object(object, field);
  return item ? read_snapshot_item(origin, *item) : std::nullopt;
}

// REQUIRES: the table has a key.
SnapshotOrigin snapshot_origin(const client::TableDescription& table, double seconds) {
  SnapshotOrigin origin{{}, table.latest_stream, table.stream_view, seconds};
  origin.key.partition_key = {table.keys.front().name, table.keys.front().type};
  if (table.keys.size() > 1) origin.key.sort_key = {table.keys.back().name, table.keys.back().type};
  return origin;
}

}  // namespace

SnapshotReader::SnapshotReader(ClusterApi& client, Options options)
    : client_(client),
      options_(std::move(options)),
      position_(SnapshotPosition::parse(options_.lease.iterator)),
      last_(options_.lease.place),
      iterator_(options_.lease.iterator) {}

// A time would not do: a write with an earlier timestamp may still be under way, and neither the scan nor the stream would have
// it.
SnapshotReader::Done SnapshotReader::fix_position(const std::string& stream_arn) {
  const auto group = options_.read_group();
  if (!group) return model::Failure(group.error());
  const auto listed = list_group_shards(client_, options_.table, group->start.stream, group->rows);
  if (!listed) return model::Failure(listed.error());
  if (!std::ranges::contains(listed->shards, stream_arn, &ListedShard::stream))
    return model::Failure(ServiceError{"UnknownError", "the table's stream is not listed yet"});
  std::vector<ShardLease> leases;
  std::set<std::string> unskipped;  // shards whose children are read from their beginning
  for (const ListedShard& shard : listed->shards) {
    // If the snapshot's own row was lost, the handler has records already, and a later position would skip deletions.
    const auto earlier = std::ranges::find(group->rows.leases, shard.id, &ShardLease::shard);
    const bool has_lease = earlier != group->rows.leases.end();
    const bool was_skipped = has_lease && earlier->over() && earlier->iterator.empty();
    const bool has_position = has_lease && !earlier->place.empty() && !was_skipped;
    if (shard.stream == stream_arn && (has_position || (unskipped.contains(shard.parent) && !was_skipped))) {
      unskipped.insert(shard.id);
      if (has_lease) leases.push_back(*earlier);
      continue;
    }
    if (shard.stream != stream_arn || shard.ended != 0) {
      leases.push_back({shard.id, shard.stream, {}, 0, std::string(ShardLease::kOver)});
      continue;
    }
    auto lease = lease_at_end(client_, shard);
    if (!lease) return model::Failure(lease.error());
    leases.push_back(std::move(*lease));
  }
  const SnapshotPosition fixed{std::string(stream_label(stream_arn)), 0, {}};
  if (auto stored = options_.fix(leases, fixed.text()); !stored) return stored;
  position_ = fixed;
  iterator_ = fixed.text();
  return {};
}

SnapshotReader::Done SnapshotReader::open() {
  const client::DescribedTable table = client::describe_table(client_, options_.table);
  // The consumer would take this type of error for a shard that has expired.
  if (!table) return model::Failure(ServiceError{"UnknownError", table.error().message});
  if (!table->stream_enabled || table->keys.empty())
    return model::Failure(ServiceError{"NoStream", api::no_stream_message(options_.table)});
  const std::string_view label = stream_label(table->latest_stream);
  if (!position_.stream.empty() && position_.stream != label) {
    options_.on_gap(
        "the table's stream was replaced during the snapshot, which begins again; the handler may keep items that were deleted");
    position_ = {};
    progress_.reset();
    ready_.clear();
    ready_bytes_ = 0;
  }
  if (position_.stream.empty()) {
    if (auto fixed = fix_position(table->latest_stream); !fixed) return fixed;
  }
  in_doubt_ = false;
  if (progress_) return {};
  Progress& progress = progress_.emplace(snapshot_origin(*table, options_.start.time));
  // Clients can overwrite the lease. With anything but a key, the scan begins again.
  const std::string stored = R"({"Keys":)" + position_.after + "}";
  const auto parsed = parser_.parse(stored);
  const bool is_valid = parsed && api::validate(kSnapshotInput, *parsed);
  const auto after = is_valid ? snapshot_item_in(progress.origin, *parsed, "Keys") : std::nullopt;
  position_.after = progress.next_page = after ? after->keys : "";
  if (after) progress.changed.pass(after->key);
  return {};
}

SnapshotReader::Done SnapshotReader::scan_page() {
  Progress& progress = *progress_;
  client::Pager pager(client_, "Scan", progress.next_page);
  const auto body = pager.next(client::consistent_read_of(options_.table) + R"(,"Limit":)" + std::to_string(kScanPageItemsMax));
  if (!body) return model::Failure(body.error());
  const auto unreadable = [] { return model::Failure(ServiceError{"UnknownError", "a page of the table cannot be read"}); };
  if (!api::validate(kSnapshotInput, *body)) return unreadable();
  std::deque<SnapshotItem> page;
  for (const api::json::Value& value : api::json::objects_field(*body, "Items")) {
    auto item = read_snapshot_item(progress.origin, value);
    if (!item) return unreadable();
    page.push_back(std::move(*item));
  }
  progress.page = std::move(page);
  progress.next_page = pager.position();
  progress.is_last_page = pager.done();
  return {};
}

void SnapshotReader::add(const SnapshotItem& item) {
  ++position_.items;
  ready_.push_back({snapshot_record_json(progress_->origin, item, position_.items), position_});
  ready_bytes_ += ready_.back().json.size();
}

// Without old images, the item's value after its first write is the oldest that can be had.
void SnapshotReader::note_write(const api::json::Value& record) {
  const api::json::Value change = *api::json::member(record, "dynamodb");  // ShardReader visits no other records
  if (!api::validate(kSnapshotInput, change)) return;
  const SnapshotOrigin& origin = progress_->origin;
  auto item = snapshot_item_in(origin, change, "Keys");
  if (!item || !progress_->changed.add(item->key) || api::json::text_field(record, "eventName") == "INSERT") return;
  if (!item->image.empty()) item = snapshot_item_in(origin, change, nested_object(change, "OldImage") ? "OldImage" : "NewImage");
  if (item) add(*item);
}

// The written items before each of these are ready already, so the position may pass them.
void SnapshotReader::release_page() {
  Progress& progress = *progress_;
  std::deque<SnapshotItem>& page = *progress.page;
  for (; !page.empty() && progress.changed.knows(page.front().key); page.pop_front()) {
    position_.after = page.front().keys;
    if (!progress.changed.pass(page.front().key)) add(page.front());
  }
  if (!page.empty() || (progress.is_last_page && !progress.changed.knows_all())) {
    progress.changed.pass_horizon();
    progress.lookahead.reset();
    return;
  }
  progress.page.reset();
  progress.finished = progress.is_last_page;
}

SnapshotReader::Done SnapshotReader::step() {
  if (!progress_ || in_doubt_) return open();
  Progress& progress = *progress_;
  if (!progress.page) return scan_page();
  if (!progress.lookahead) {
    auto group = options_.read_group();
    if (!group) return model::Failure(group.error());
    progress.lookahead.emplace(client_, progress.origin.stream_arn, std::move(group->rows.leases));
  }
  const auto current = progress.lookahead->advance([this](const api::json::Value& record) { note_write(record); });
  if (!current) return model::Failure(current.error());
  if (*current) release_page();
  return {};
}

SnapshotReader::Done SnapshotReader::fill(size_t limit) {
  // The right is checked after each step too, so nothing is delivered that was read without it.
  for (;;) {
    if (auto allowed = options_.may_scan ? options_.may_scan() : Done(); !allowed) return allowed;
    if (ready_.size() >= limit || ready_bytes_ >= kReadyBytesMax || (progress_ && progress_->finished)) return {};
    if (auto done = step(); !done) {
      in_doubt_ = true;
      return done;
    }
  }
}

SnapshotReader::Done SnapshotReader::read(size_t limit, const Visit& visit) {
  if (auto filled = fill(limit); !filled) return filled;
  if (ready_.empty()) {
    auto noted = options_.on_end();
    ended_ = noted.ok();
    return noted;
  }
  size_t count = 0, bytes = 0;
  for (; count < std::min(limit, ready_.size()) && bytes < kReadyBytesMax; ++count) bytes += ready_[count].json.size();
  if (!options_.admits(bytes)) return {};
  for (; count > 0; --count) {
    const ReadyRecord& next = ready_.front();
    const auto record = parser_.parse(next.json);
    if (!record) return model::Failure(ServiceError{"UnknownError", "an item is nested too deeply for a record"});
    last_ = snapshot_sequence_number(next.position.items);
    iterator_ = next.position.text();
    visit(*record);
    ready_bytes_ -= next.json.size();
    ready_.pop_front();
  }
  return {};
}

}  // namespace stator::consumers
