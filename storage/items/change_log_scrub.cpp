// The scrub of change logs (change_log.h).
#include <algorithm>
#include <ranges>
#include <utility>

#include "storage/items/change_file.h"
#include "storage/items/change_log.h"

namespace stator::storage {

raft::Index ChangeLog::check_file(ChangesId id, const File& file, const Pace& pace) const {
  ChangeFileReader reader(files_, name_of(id, file.first), id.partition, file.first, 0, file.bytes);
  raft::Index intact_from = 0;
  uint64_t paced = 0;
  for (raft::Index last = file.first - 1; last < file.through;) {
    const auto next = reader.next();
    if (!next) return 0;
    const std::optional<ChangeFileReader::Entry>& entry = *next;
    if (!entry || entry->place.index > file.through) return file.through + 1;
    last = entry->place.index;
    if (entry->follows_damage) intact_from = last;
    const uint64_t end = entry->offset + entry->bytes.size();
    if (end - paced < kReadBytes && last < file.through) continue;
    if (!pace(end - std::exchange(paced, end))) return 0;
  }
  return intact_from;
}

size_t ChangeLog::scrub(const Pace& pace, const std::function<bool(ChangesId, raft::Index first)>& is_due) {
  std::vector<std::pair<ChangesId, File>> files;
  {
    const os::MutexLock lock(mutex_);
    for (const auto& [id, log] : logs_) {
      for (const File& file : log.files) files.emplace_back(id, File{file.first, file.through, file.bytes, {}, {}, {}});
    }
  }
  size_t count = 0;
  bool stopped = false;
  const Pace until_stopped = [&](size_t bytes) {
    stopped = !pace(bytes);
    return !stopped;
  };
  for (const auto& [id, file] : std::views::reverse(files)) {
    if (is_due && !is_due(id, file.first)) continue;
    const raft::Index intact_from = check_file(id, file, until_stopped);
    if (stopped) break;
    if (intact_from == 0) continue;
    {
      const os::MutexLock lock(mutex_);
      const auto log = logs_.find(id);
      if (log == logs_.end() || log->second.files.empty() || log->second.files.front().first > file.first) continue;  // deleted
      log->second.intact_from = std::max(log->second.intact_from, intact_from);
    }
    ++count;
    observer_.damage_found({ErrorCode::kCorruption,
                            what_of(id) + " has damaged or missing entries before index " + std::to_string(intact_from),
                            name_of(id, file.first)});
  }
  return count;
}

raft::Index ChangeLog::intact_from(ChangesId id) const {
  const os::MutexLock lock(mutex_);
  const auto log = logs_.find(id);
  return log == logs_.end() ? 0 : log->second.intact_from;
}

}  // namespace stator::storage
