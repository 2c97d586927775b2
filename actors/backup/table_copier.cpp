// Items and changes of a table, page by page.
#include "actors/backup/table_copier.h"

#include <algorithm>
#include <utility>

#include "actors/runtime/clock.h"
#include "archive/backup_attempts.h"

namespace stator::actors {
namespace {

constexpr std::chrono::milliseconds kPause{50};         // where group 0 has yet to learn of something
constexpr uint64_t kBeyondAnyLog = uint64_t{1} << 52U;  // a page of changes from this entry on only says where the log ends
constexpr size_t kCopiedPageItemsMax = 1024;

ArchiveFailure copier_stopped() { return ArchiveFailure(ArchiveError{"The node is stopping"}); }

// A write that timed out may still arrive, so no attempt uses the names of an earlier one.
std::string object_prefix(const TableCopy& copy, const std::string& subfolder) {
  return copy.folder + subfolder + (copy.resumptions == 0 ? "" : std::to_string(copy.resumptions) + "-");
}

}  // namespace

ArchiveResult<TableCopy> TableCopier::begin(std::string folder) {
  TableCopy copy{std::move(folder), {}, {}};
  copy.base.table = table_;
  for (const auto& partition : client_.partitions(table_)) {
    while (true) {
      const auto page = client_.read(api::archive_items_call(table_.name, partition->id, partition->range.from, 0));
      if (!page.ok()) return archive_failure(page.error());
      copy.base.from[partition->id.value] = page->applied + 1;
      copy.starts[partition->range.from] = {page->applied + 1, page->stamp};
      // From there on the log's entries are kept.
      if (page->schema_version >= table_.schema_version) break;
      if (!client_.wait(kPause)) return copier_stopped();
    }
    // A half that group 0 does not know yet may have been split off before that.
    const auto end = client_.read(api::archive_changes_call(table_.name, partition->id, kBeyondAnyLog));
    if (!end.ok()) return archive_failure(end.error());
    if (end->next != partition->range.to) return ArchiveFailure(ArchiveError{"A partition of the table is being split"});
  }
  if (copy.starts.empty()) return ArchiveFailure(ArchiveError{"The table is gone", true});
  copy.next = copy.base.from;
  return copy;
}

ArchiveResult<bool> TableCopier::resume(TableCopy& copy) {
  if (copy.base.objects.empty()) return false;
  const auto stored = archive::is_attempt_stored(client_.store(), copy.folder, copy.base);
  if (!stored) return archive_failure(stored.error());
  ++copy.resumptions;
  return *stored;
}

ArchiveResult<api::ArchivePage> TableCopier::read_item_page(const TableCopy& copy, const std::string& from, size_t limit) {
  const auto partitions = client_.partitions(table_);
  const auto holder = std::ranges::find_if(partitions, [&](const auto& partition) { return partition->range.contains(from); });
  if (holder == partitions.end()) return ArchiveFailure(ArchiveError{"The table is gone"});
  // A half that was split off continues the indexes and stamps of the partition that held its keys at the start.
  const auto after = copy.starts.upper_bound(from);
  const api::ArchiveStart start = after == copy.starts.begin() ? api::ArchiveStart{} : std::prev(after)->second;
  auto page = client_.read(api::archive_items_call(table_.name, (*holder)->id, from, limit, start));
  if (!page.ok()) return archive_failure(page.error());
  return std::move(*page);
}

ArchiveResult<void> TableCopier::read_items(TableCopy& copy, JobClock::time_point until) {
  archive::LineWriter out(client_.store(), object_prefix(copy, "items/"), copy.base.objects);
  uint64_t items = copy.base.items;
  os::WorkUnits units_per_item = os::units_to_read(1, 1024);  // a guess for the first page
  for (std::optional<std::string> next = copy.next_key; next;) {
    const size_t limit = std::clamp<size_t>(client_.piece() / units_per_item, 1, kCopiedPageItemsMax);
    auto page = read_item_page(copy, *next, limit);
    if (!page.ok()) return ArchiveFailure(page.error());
    items += page->count;
    copy.base.time = std::max(copy.base.time, page->written);
    next = page->next.empty() ? std::nullopt : std::optional(std::move(page->next));
    auto stored = out.add(page->lines);
    if (stored && !next) stored = out.flush();
    if (!stored) return archive_failure(stored.error());
    if (out.has_stored_all()) {
      copy.base.objects = out.objects();
      copy.base.items = items;
      copy.next_key = next;
    }
    ArchiveClient::add_progress(page->count);
    const os::WorkUnits units = os::units_to_read(page->count, page->lines.size());
    if (page->count != 0) units_per_item = units / page->count;
    if (!client_.pay(units)) return copier_stopped();
    if (!page->lines.empty() && out.has_stored_all() && JobClock::now() >= until) break;
  }
  return {};
}

ArchiveResult<LogEnds> TableCopier::find_ends(model::Stamp until) {
  const auto partitions = client_.partitions(table_);
  if (partitions.empty()) return ArchiveFailure(ArchiveError{"The table is gone"});
  const uint64_t margin = client_.services().clock_margin_micros + 1;  // another entry may still have the stamp of now
  LogEnds ends{{}, model::Stamp{UINT64_MAX}};
  for (const auto& partition : partitions) {
    while (true) {
      const uint64_t asked = wall_clock_micros();
      const auto page = client_.read(api::archive_changes_call(table_.name, partition->id, kBeyondAnyLog));
      if (!page.ok()) return archive_failure(page.error());
      model::Stamp closed = std::max(page->stamp, model::Stamp{asked - std::min(asked, margin)});
      if (page->oldest_lock != model::Stamp{}) closed = std::min(closed, page->oldest_lock);
      if (closed >= until) {
        ends.last[partition->id.value] = page->applied;
        ends.highest = std::max(ends.highest, page->stamp);
        // A half that was split off comes with its own changes, once group 0 knows of it.
        ends.closed = page->next == partition->range.to ? std::min(ends.closed, closed) : model::Stamp{};
        break;
      }
      if (page->stamp < until && client_.services().clock().is_future(until)) {
        if (auto raised = client_.raise_stamps(table_, *partition, until); !raised) return archive_failure(raised.error());
      }
      if (!client_.wait(kPause)) return copier_stopped();
    }
  }
  return ends;
}

// This is not paced, because point-in-time recovery has to keep up with the writes.
ArchiveResult<void> TableCopier::read_partition(model::PartitionId partition, uint64_t& next, uint64_t last, const Take& take) {
  if (last + 1 < next) return ArchiveFailure(ArchiveError{"The archive is ahead of the partition's log", true});
  std::string lines;  // more than a page only while an entry is larger than one
  for (uint64_t skip = 0; next <= last || skip != 0;) {
    const auto page = client_.read(api::archive_changes_call(table_.name, partition, next, skip));
    if (!page.ok()) return archive_failure(page.error());
    if (page->applied < last) return ArchiveFailure(ArchiveError{"The partition's log has become shorter"});
    lines += page->lines;
    skip = page->partial;
    if (skip == 0 && !lines.empty()) {
      if (auto taken = take(std::exchange(lines, {}), page->through); !taken.ok()) return taken;
    }
    next = page->through + 1;
    if (page->count == 0) continue;
    ArchiveClient::add_progress(page->count);
    if (client_.stopping()) return copier_stopped();
  }
  return {};
}

ArchiveResult<void> TableCopier::read_changes(TableCopy& copy) {
  while (!copy.ends) {
    auto ends = find_ends(copy.base.time);
    if (!ends.ok()) return ArchiveFailure(ends.error());
    if (ends->closed >= copy.base.time) copy.ends = std::move(*ends);
    if (!copy.ends && !client_.wait(kPause)) return copier_stopped();
  }
  archive::LineWriter out(client_.store(), object_prefix(copy, "changes/"), copy.base.changes);
  archive::Places next = copy.next;
  const auto record = [&](const archive::Result<void>& stored) -> ArchiveResult<void> {
    if (!stored) return archive_failure(stored.error());
    if (!out.has_stored_all()) return {};
    copy.base.changes = out.objects();
    copy.next = next;
    return {};
  };
  for (const auto& [partition, last] : copy.ends->last) {
    uint64_t& position = next[partition];
    if (position > last) continue;  // an earlier attempt has stored them, and perhaps a few more
    auto read = read_partition(model::PartitionId(partition), position, last, [&](const std::string& lines, uint64_t through) {
      position = through + 1;
      client_.pay(os::units_to_read(0, lines.size()));
      return record(out.add(lines));
    });
    if (!read.ok()) return read;
  }
  return record(out.flush());
}

}  // namespace stator::actors
