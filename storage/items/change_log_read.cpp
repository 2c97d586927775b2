// What readers of a change log get, and when they are woken.
#include <algorithm>
#include <utility>

#include "cluster/log/log_entry.h"
#include "model/assert.h"
#include "storage/items/change_file.h"
#include "storage/items/change_log.h"
#include "storage/items/item_store.h"

namespace stator::storage {

raft::Index ChangeLog::last(ChangesId id) const {
  const os::MutexLock lock(mutex_);
  const auto log = logs_.find(id);
  return log == logs_.end() ? 0 : log->second.last;
}

uint64_t ChangeLog::bytes(model::PartitionId partition) const {
  const os::MutexLock lock(mutex_);
  uint64_t sum = 0;
  for (auto log = logs_.lower_bound({partition, 0}); log != logs_.end() && log->first.partition == partition; ++log) {
    for (const File& file : log->second.files) sum += file.bytes;
    for (const Recent& entry : log->second.recent) sum += entry.bytes->size();
  }
  return sum;
}

raft::Index ChangeLog::begin(ChangesId id) const {
  const os::MutexLock lock(mutex_);
  const auto log = logs_.find(id);
  if (log == logs_.end() || log->second.files.empty()) return 0;
  const raft::Index first = log->second.files.front().first;
  return first > 1 ? first : 0;
}

model::StreamPlace ChangeLog::complete_from(ChangesId id) const {
  const os::MutexLock lock(mutex_);
  const auto found = logs_.find(id);
  if (found == logs_.end() || found->second.files.empty()) return {};
  const Log& log = found->second;
  return log.complete_from.index != 0 ? log.complete_from : model::StreamPlace{log.files.front().first, 0};
}

void ChangeLog::applied(std::span<const ApplyBatch> batches) {
  // Who waits in a shard that ends goes on with its children.
  const auto is_shard = [](const RowChange& row) { return row.kind == RowKind::kShard; };
  for (const ApplyBatch& batch : batches) {
    if (batch.entries.empty() && std::none_of(batch.rows.begin(), batch.rows.end(), is_shard)) continue;
    std::vector<Waiting> waiting;
    {
      const os::MutexLock lock(mutex_);
      Watch& watch = watches_[changes_of(batch.state)];
      watch.applied = std::max(watch.applied, batch.state.applied.index);
      waiting.swap(watch.waiting);
    }
    for (const Waiting& one : waiting) one.then();
  }
}

void ChangeLog::when_there(ChangesId id, raft::Index from, TimePoint deadline, std::function<void()> then) {
  {
    const os::MutexLock lock(mutex_);
    Watch& watch = watches_[id];
    if (watch.applied < from) return watch.waiting.push_back({deadline, std::move(then)});
  }
  then();
}

void ChangeLog::wake_overdue(TimePoint now) {
  std::vector<Waiting> overdue;
  {
    const os::MutexLock lock(mutex_);
    for (auto& [id, watch] : watches_) {
      const auto first =
          std::partition(watch.waiting.begin(), watch.waiting.end(), [&](const Waiting& one) { return one.deadline > now; });
      std::move(first, watch.waiting.end(), std::back_inserter(overdue));
      watch.waiting.erase(first, watch.waiting.end());
    }
  }
  for (const Waiting& one : overdue) one.then();
}

Error ChangeLog::damaged(ChangesId id, const File& file, raft::Index after) const {
  return {ErrorCode::kCorruption, what_of(id) + " has damaged or missing entries behind index " + std::to_string(after),
          name_of(id, file.first)};
}

// Entries of a file from `from` on, up to the next damage. `marks` gets those that it passes.
Result<std::vector<ChangeLog::EntryBytes>> ChangeLog::read_file(ChangesId id, const File& file, raft::Index from,
                                                                size_t bytes_max, std::vector<Mark>& marks) const {
  const auto after = std::ranges::upper_bound(file.marks, from, {}, &Mark::index);
  const Mark start = after == file.marks.begin() ? Mark{file.first, 0} : *std::prev(after);
  ChangeFileReader reader(files_, name_of(id, file.first), id.partition, start.index, start.offset, file.bytes);
  std::vector<EntryBytes> entries;
  size_t bytes = 0;
  for (raft::Index last = start.index - 1; last < file.through;) {
    auto next = reader.next();
    if (!next) return Failure(std::move(next.error()));
    const std::optional<ChangeFileReader::Entry>& entry = *next;
    if (!entry || entry->place.index > file.through || (entry->follows_damage && entry->place.index > from)) {
      if (entries.empty()) return Failure(damaged(id, file, last));
      break;
    }
    last = entry->place.index;
    if (marks.empty() || entry->offset - marks.back().offset >= kMarkBytes) marks.push_back({last, entry->offset});
    if (last < from) continue;
    if (!entries.empty() && bytes + entry->bytes.size() > bytes_max) break;
    bytes += entry->bytes.size();
    entries.push_back(std::make_shared<const std::string>(entry->bytes));
  }
  return entries;
}

Result<std::vector<ChangeLog::EntryBytes>> ChangeLog::read(ChangesId id, raft::Index from, size_t bytes_max) const {
  while (true) {
    File file;
    {
      const os::MutexLock lock(mutex_);
      const auto found = logs_.find(id);
      if (found == logs_.end() || found->second.last < from) return std::vector<EntryBytes>();
      const Log& log = found->second;
      auto next = std::find_if(log.files.begin(), log.files.end(),
                               [&](const File& one) { return one.has_entries() && one.through >= from; });
      if (next == log.files.end()) {
        std::vector<EntryBytes> entries;
        size_t bytes = 0;
        auto entry = std::lower_bound(log.recent.begin(), log.recent.end(), from,
                                      [](const Recent& one, raft::Index index) { return one.index < index; });
        for (; entry != log.recent.end() && (entries.empty() || bytes + entry->bytes->size() <= bytes_max); ++entry) {
          bytes += entry->bytes->size();
          entries.push_back(entry->bytes);
        }
        return entries;
      }
      file = *next;
    }
    std::vector<Mark> marks;
    auto entries = read_file(id, file, from, bytes_max, marks);
    {
      const os::MutexLock lock(mutex_);
      const auto found = logs_.find(id);
      if (found == logs_.end()) return std::vector<EntryBytes>();
      auto& files = found->second.files;
      const auto same = std::find_if(files.begin(), files.end(), [&](const File& one) { return one.first == file.first; });
      if (same == files.end()) continue;  // deleted meanwhile
      if (same->marks.empty() && !marks.empty() && marks.front().offset == 0) same->marks = std::move(marks);
    }
    if (!entries && entries.error().code == ErrorCode::kCorruption) observer_.damage_found(entries.error());
    return entries;
  }
}

// Entries can only be read forwards, so this goes back from mark to mark. Usually the last stretch has the record.
void ChangeLog::find_last_record(Drop& drop) const {
  const model::StreamPlace before = std::exchange(drop.complete_from, {});
  if (drop.end_of_records == nullptr) return;
  for (auto file = drop.files.rbegin(); file != drop.files.rend(); ++file) {
    std::vector<Mark> marks = file->marks;
    if (marks.empty()) marks.push_back({file->first, 0});
    for (raft::Index end = file->through + 1; !marks.empty(); marks.pop_back()) {
      const Mark start = marks.back();
      ChangeFileReader reader(files_, name_of(drop.id, file->first), drop.id.partition, start.index, start.offset, file->bytes);
      std::optional<model::StreamPlace> last;
      for (raft::Index next = start.index; next < end;) {
        const auto entry = reader.next();
        if (!entry || !*entry || (*entry)->follows_damage) return;  // the place stays unknown
        next = (*entry)->place.index + 1;
        if (const auto place = drop.end_of_records((*entry)->bytes); place && next <= end) last = place;
      }
      if (last) {
        drop.complete_from = *last;
        return;
      }
      end = start.index;
    }
  }
  drop.complete_from = before.index != 0 ? before : model::StreamPlace{drop.files.front().first, 0};
}

model::Stamp ChangeLog::oldest_of(ChangesId id, const File& file) const {
  if (file.oldest != model::Stamp{} || !file.has_entries()) return file.oldest;
  ChangeFileReader reader(files_, name_of(id, file.first), id.partition, file.first, 0, file.bytes);
  const auto entry = reader.next();
  return entry && *entry ? (*entry)->place.stamp : model::Stamp{};
}

Result<std::optional<raft::Index>> ChangeLog::find(ChangesId id, model::Stamp stamp) const {
  std::vector<File> files;
  {
    const os::MutexLock lock(mutex_);
    const auto log = logs_.find(id);
    if (log == logs_.end()) return std::optional<raft::Index>();
    files.assign(log->second.files.begin(), log->second.files.end());
  }
  // The last file that begins before the stamp, and what comes then.
  raft::Index from = 0;
  while (!files.empty()) {
    const File& file = files.back();
    const model::Stamp oldest = oldest_of(id, file);
    if (oldest != model::Stamp{} && oldest < stamp) {
      from = file.first;
      break;
    }
    files.pop_back();
  }
  while (true) {
    auto entries = read(id, from, kReadBytes);
    if (!entries) return Failure(std::move(entries.error()));
    if (entries->empty()) return std::optional<raft::Index>();
    for (const EntryBytes& entry : *entries) {
      const cluster::EntryPlace place = cluster::place_of(*entry);
      if (place.stamp >= stamp) return std::optional(place.index);
      from = place.index + 1;
    }
  }
}

}  // namespace stator::storage
