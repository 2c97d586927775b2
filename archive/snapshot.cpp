// Which objects make a snapshot, and their lines.
#include "archive/snapshot.h"

#include <algorithm>
#include <map>
#include <utility>

namespace stator::archive {
namespace {

// A part of a transaction has the stamp of its decision, which may be older than the changes before it.
constexpr uint64_t kLateCommitMicros = 3'600'000'000;

Result<void> visit_object(const ObjectStore& store, const ObjectInfo& object, const LineVisitor& visit) {
  const auto text = get_lines(store, object);
  if (!text) return Failure(text.error());
  for (std::string_view lines = *text; !lines.empty();) {
    const size_t end = lines.find('\n');
    const auto line = parse_line(lines.substr(0, end));
    if (!line) return damaged_object(object.name, "a line in it is neither an item nor a change");
    if (auto visited = visit(*line); !visited) {
      if (visited.error().path.empty()) visited.error().path = object.name;
      return visited;
    }
    lines.remove_prefix(end + 1);
  }
  return {};
}

uint64_t first_entry(const Base& base, uint64_t partition) {
  const auto from = base.from.find(partition);
  return from == base.from.end() ? 1 : std::max(from->second, uint64_t{1});
}

// Whether the object has a change that is stamped after `time`.
Result<bool> reaches_beyond(const ObjectStore& store, const ObjectInfo& object, model::Stamp time) {
  bool beyond = false;
  const auto read = visit_object(store, object, [&](const Line& line) {
    beyond = beyond || line.stamp > time;
    return Result<void>();
  });
  return read ? Result<bool>(beyond) : Failure(read.error());
}

// The changes of one partition that format 1 wrote, up to entry `stored`. Only their names say that they have no gap, and nothing
// says when they were made. Their stamps rise, but for kLateCommitMicros, so a bisection finds the last object that counts.
Result<void> find_unnamed(const ObjectStore& store, const std::string& recovery, const Snapshot& snapshot, uint64_t partition,
                          uint64_t stored, std::vector<ObjectInfo>& objects) {
  uint64_t next = first_entry(snapshot.base, partition);
  if (next > stored) return {};
  const auto names = store.list(changes_folder(recovery, partition));
  if (!names) return Failure(names.error());
  for (const std::string& name : *names) {
    const auto range = parse_changes_name(name);
    if (!range || range->last < next) continue;
    if (range->first > next || next > stored) break;
    objects.push_back({name});
    next = range->last + 1;
  }
  size_t low = 0, high = objects.size();
  while (low < high) {
    const size_t middle = low + (high - low) / 2;
    const auto beyond = reaches_beyond(store, objects[middle], model::Stamp{snapshot.time.micros + kLateCommitMicros});
    if (!beyond) return Failure(beyond.error());
    if (*beyond) {
      high = middle;
    } else {
      low = middle + 1;
    }
  }
  if (low < objects.size()) {
    objects.resize(low + 1);
    return {};
  }
  if (next > stored) return {};
  const auto before_gap = objects.empty() ? Result<bool>(false) : reaches_beyond(store, objects.back(), snapshot.time);
  if (!before_gap) return Failure(before_gap.error());
  if (*before_gap) return {};
  return Failure(storage::Error{storage::ErrorCode::kNotFound,
                                "The archive lacks changes of partition " + std::to_string(partition) + " from log entry " +
                                    std::to_string(next) + " on: choose a time before or behind the gap",
                                recovery});
}

using ObjectsByPartition = std::map<uint64_t, std::vector<ObjectInfo>>;

Result<void> choose_named(const Snapshot& snapshot, const std::vector<ObjectInfo>& named, ObjectsByPartition& objects) {
  for (const ObjectInfo& object : named) {
    const auto range = parse_changes_name(object.name);
    if (!range) return damaged_object(object.name, "a manifest names it as changes, which it cannot be");
    if (object.oldest <= snapshot.time && range->last >= first_entry(snapshot.base, range->partition))
      objects[range->partition].push_back(object);
  }
  return {};
}

Result<void> find_changes(const ObjectStore& store, const std::string& recovery, const Progress& progress, uint64_t first_list,
                          Snapshot& snapshot) {
  ObjectsByPartition objects;
  for (const auto& [partition, stored] : progress.unnamed) {
    if (auto found = find_unnamed(store, recovery, snapshot, partition, stored, objects[partition]); !found) return found;
  }
  if (first_list < progress.first_list) return damaged_object(recovery, "its progress lacks lists that a base needs");
  for (uint64_t i = first_list - progress.first_list; i < progress.lists.size(); ++i) {
    if (progress.lists[i].oldest > snapshot.time) continue;
    const auto list = read_manifest<ChangeList>(store, progress.lists[i]);
    if (!list) return Failure(list.error());
    if (auto chosen = choose_named(snapshot, list->changes, objects); !chosen) return chosen;
  }
  if (auto chosen = choose_named(snapshot, progress.changes, objects); !chosen) return chosen;
  for (auto& [partition, some] : objects) std::ranges::move(some, std::back_inserter(snapshot.changes));
  return {};
}

Failure out_of_reach(const std::string& recovery) {
  return Failure(storage::Error{storage::ErrorCode::kNotFound, "The archive does not reach to that time", recovery});
}

Result<void> check_not_repeated(const std::string& recovery, const RepeatedTimes& repeated, model::Stamp time,
                                const std::optional<OwnClock>& clock) {
  if (const auto span = repeated.around(time)) {
    return Failure(storage::Error{storage::ErrorCode::kNotFound,
                                  "A clock was set back, so the times from " + text_of(span->from) + " to " + text_of(span->to) +
                                      " (UTC) name no single state of the table: choose a time before or after them",
                                  recovery});
  }
  if (clock && repeated.needs_visit(*clock, time)) {
    return Failure(storage::Error{clock->is_visit_due() ? storage::ErrorCode::kIo : storage::ErrorCode::kNotFound,
                                  "A clock was set back over that time, and the table has not been archived since: try again "
                                  "later, or choose an earlier time",
                                  recovery});
  }
  return {};
}

}  // namespace

Result<Snapshot> open_backup(const ObjectStore& store, const ObjectInfo& base) {
  auto read = read_manifest<Base>(store, base);
  if (!read) return Failure(read.error());
  Snapshot snapshot{{}, read->time, read->changes};
  snapshot.base = std::move(*read);
  return snapshot;
}

Result<Snapshot> open_recovery(const ObjectStore& store, const std::string& recovery, model::Stamp time, model::Stamp begin,
                               const std::optional<OwnClock>& clock) {
  const auto found = read_progress(store, recovery);
  if (!found) return Failure(found.error());
  const std::optional<Progress>& progress = *found;
  if (!progress) return out_of_reach(recovery);
  for (const model::Stamp end : {std::min(begin, time), time}) {
    if (auto single = check_not_repeated(recovery, progress->repeated, end, clock); !single) return Failure(single.error());
  }
  return open_timeline(store, recovery, *progress, time, begin);
}

Result<Snapshot> open_timeline(const ObjectStore& store, const std::string& recovery, const Progress& progress, model::Stamp time,
                               model::Stamp begin) {
  const auto after = std::ranges::upper_bound(progress.bases, std::min(time, begin), {}, &BaseEntry::time);
  if (time > progress.last_moment() || after == progress.bases.begin()) return out_of_reach(recovery);
  const BaseEntry& entry = *std::prev(after);
  auto base = read_manifest<Base>(store, entry.manifest);
  if (!base) return Failure(base.error());
  Snapshot snapshot{std::move(*base), time, {}};
  if (auto found = find_changes(store, recovery, progress, entry.first_list, snapshot); !found) return Failure(found.error());
  return snapshot;
}

// Only the oldest stamp of an object is known, so the partition's next object has to show where it ends.
void skip_changes_before(Snapshot& snapshot, model::Stamp time) {
  std::vector<ObjectInfo> all = std::exchange(snapshot.changes, {});
  for (size_t i = 0; i < all.size(); ++i) {
    const ObjectInfo& next = all[std::min(i + 1, all.size() - 1)];
    const auto own = parse_changes_name(all[i].name), following = parse_changes_name(next.name);
    const bool is_followed = own && following && own->partition == following->partition && own->last < following->first;
    if (!is_followed || next.oldest == model::Stamp{} || next.oldest.micros + kLateCommitMicros >= time.micros)
      snapshot.changes.push_back(std::move(all[i]));
  }
}

Result<void> read_items(const ObjectStore& store, const Snapshot& snapshot, const LineVisitor& visit) {
  uint64_t items = 0;
  for (const ObjectInfo& object : snapshot.base.objects) {
    auto read = visit_object(store, object, [&](const Line& line) -> Result<void> {
      if (line.deleted) return damaged_object({}, "it has a change among its items");
      ++items;
      return visit(line);
    });
    if (!read) return read;
  }
  if (items == snapshot.base.items) return {};
  return damaged_object({}, "the manifest of table " + snapshot.base.table.name + " counts " +
                                std::to_string(snapshot.base.items) + " items, and its objects have " + std::to_string(items));
}

Result<void> read_changes(const ObjectStore& store, const Snapshot& snapshot, const LineVisitor& visit) {
  Places next;  // objects that two nodes wrote in format 1 may overlap
  for (const ObjectInfo& object : snapshot.changes) {
    uint64_t first = 0;  // of a backup, all count
    if (const auto range = parse_changes_name(object.name)) {
      first = std::max(first_entry(snapshot.base, range->partition), next[range->partition]);
      next[range->partition] = std::max(first, range->last + 1);
    }
    auto read = visit_object(store, object, [&](const Line& line) {
      return line.stamp > snapshot.time || line.index < first ? Result<void>() : visit(line);
    });
    if (!read) return read;
  }
  return {};
}

Result<void> read_lines(const ObjectStore& store, const Snapshot& snapshot, const LineVisitor& visit) {
  if (auto items = read_items(store, snapshot, visit); !items) return items;
  return read_changes(store, snapshot, visit);
}

}  // namespace stator::archive
