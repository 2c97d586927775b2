// Items and changes of a table, page by page.
#include "actors/backup/table_copier.h"

#include <algorithm>

#include "actors/runtime/clock.h"

namespace stator::actors {
namespace {

constexpr std::chrono::milliseconds kPause{50};  // where group 0 has yet to hear of something

}  // namespace

ArchiveResult<archive::Places> TableCopier::begin() {
  archive::Places places;
  for (const auto& partition : client_.partitions(table_)) {
    while (true) {
      const auto page =
          client_.read(api::kArchiveItems, api::archive_items_body(table_.name, partition->id, partition->range.from, 0));
      if (!page.ok()) return archive_failure(page.error());
      places[partition->id.value] = page->applied + 1;
      // From there on the log's entries are kept.
      if (page->schema_version >= table_.schema_version) break;
      if (!client_.wait(kPause)) return ArchiveFailure(ArchiveError{"The node is stopping"});
    }
  }
  if (places.empty()) return ArchiveFailure(ArchiveError{"The table is gone", true});
  return places;
}

ArchiveResult<archive::Base> TableCopier::read_items(const std::string& folder, const std::function<void()>& between) {
  auto places = begin();
  if (!places.ok()) return ArchiveFailure(places.error());
  archive::Base base;
  base.table = table_;
  base.from = std::move(*places);
  archive::LineWriter out(client_.store(), folder + "items/");
  std::string next;
  do {
    const size_t limit = client_.allowance();
    const auto partitions = client_.partitions(table_);
    const auto holder = std::ranges::find_if(partitions, [&](const auto& partition) { return partition->range.contains(next); });
    if (limit == 0 || holder == partitions.end())
      return ArchiveFailure(ArchiveError{limit == 0 ? "The node is stopping" : "The table is gone"});
    const auto began = BuildPace::Clock::now();
    auto page = client_.read(api::kArchiveItems, api::archive_items_body(table_.name, (*holder)->id, next, limit));
    if (!page.ok()) return archive_failure(page.error());
    if (auto added = out.add(page->lines); !added) return archive_failure(added.error());
    client_.spent(BuildPace::Clock::now() - began);
    base.items += page->count;
    ArchiveClient::add_progress(page->count);
    base.time = std::max(base.time, page->stamp);
    next = std::move(page->next);
    if (between) between();
  } while (!next.empty());
  auto objects = out.finish();
  if (!objects) return archive_failure(objects.error());
  base.objects = std::move(*objects);
  return base;
}

ArchiveResult<TableCopier::Seen> TableCopier::read_partition(model::PartitionId partition, uint64_t& next, const Take& take) {
  while (true) {
    const uint64_t asked = wall_clock_micros();
    const auto began = BuildPace::Clock::now();
    auto page = client_.read(api::kArchiveChanges, api::archive_changes_body(table_.name, partition, next));
    if (!page.ok()) return archive_failure(page.error());
    if (page->applied + 1 < next) return ArchiveFailure(ArchiveError{"The archive is ahead of the partition's log", true});
    if (page->count != 0) {
      if (auto taken = take(page->lines, page->through); !taken) return archive_failure(taken.error());
      client_.spent(BuildPace::Clock::now() - began);
      ArchiveClient::add_progress(page->count);
      if (client_.allowance() == 0) return ArchiveFailure(ArchiveError{"The node is stopping"});
    }
    next = page->through + 1;
    if (!page->whole) continue;
    const uint64_t margin = client_.services().clock_margin_micros + 1;  // another entry may still have the stamp of now
    model::Stamp closed = std::max(page->stamp, model::Stamp{asked - std::min(asked, margin)});
    if (page->oldest_lock != model::Stamp{}) closed = std::min(closed, page->oldest_lock);
    return Seen{closed, std::move(page->next)};
  }
}

ArchiveResult<void> TableCopier::read_changes(const std::string& folder, archive::Base& base) {
  archive::LineWriter out(client_.store(), folder + "changes/");
  archive::Places next = base.from;
  std::map<uint64_t, bool> closed;
  for (bool all = false; !all;) {
    all = true;
    for (const auto& partition : client_.partitions(table_)) {
      if (closed[partition->id.value]) continue;
      while (true) {
        auto seen = read_partition(partition->id, next[partition->id.value],
                                   [&](const std::string& lines, uint64_t) { return out.add(lines); });
        if (!seen.ok()) return ArchiveFailure(seen.error());
        // A half that was split off comes with its own changes, once group 0 knows of it.
        if (seen->end != partition->range.to) all = false;
        if (seen->closed >= base.time) break;
        if (!client_.wait(kPause)) return ArchiveFailure(ArchiveError{"The node is stopping"});
      }
      closed[partition->id.value] = all;
      if (!all) break;
    }
    if (!all && !client_.wait(kPause)) return ArchiveFailure(ArchiveError{"The node is stopping"});
  }
  auto objects = out.finish();
  if (!objects) return archive_failure(objects.error());
  base.changes = std::move(*objects);
  return {};
}

}  // namespace stator::actors
