// Opening change logs (change_log.h): the files that are there, compared with those that the states say there must be.
#include <algorithm>
#include <utility>

#include "model/text.h"
#include "storage/files/status.h"
#include "storage/items/change_file.h"
#include "storage/items/change_log.h"

namespace stator::storage {
namespace {

template <class T>
bool take_name_number(std::string_view& name, T& value) {
  const auto number = model::take_number<T>(name);
  if (number) value = *number;
  return number.has_value();
}
bool take_dash(std::string_view& name) {
  if (!name.starts_with('-')) return false;
  name.remove_prefix(1);
  return true;
}

struct ChangeFileName {
  ChangesId id;
  raft::Index first = 0;
};
std::optional<ChangeFileName> parse_change_file_name(std::string_view name, size_t first_digits) {
  ChangeFileName file;
  const bool ours = take_name_number(name, file.id.partition.value) && take_dash(name) &&
                    take_name_number(name, file.id.number) && take_dash(name) && name.size() == first_digits &&
                    take_name_number(name, file.first) && name.empty();
  return ours && file.first > 0 ? std::optional(file) : std::nullopt;
}

}  // namespace

Result<void> ChangeLog::load(const std::vector<StoredChanges>& held) {
  std::vector<std::string> names;
  if (const auto status = files_.GetChildren(path_, &names); !status.ok())
    return Failure(to_error(status, "Cannot read the folder of change logs", path_));
  std::map<ChangesId, std::vector<raft::Index>> firsts;
  for (const std::string& name : names) {
    if (const auto file = parse_change_file_name(name, kFirstDigits)) firsts[file->id].push_back(file->first);
  }
  for (const StoredChanges& stored : held) {
    auto own = firsts.extract(stored.id);
    if (own.empty() && stored.extent.begin == 0) continue;
    if (auto loaded = load_log(stored, own.empty() ? std::vector<raft::Index>() : std::move(own.mapped())); !loaded)
      return loaded;
  }
  for (const auto& [id, unused] : firsts) {
    for (const raft::Index first : unused) (void)files_.RemoveFile(name_of(id, first));  // the next start tries again
  }
  return {};
}

Result<void> ChangeLog::load_log(const StoredChanges& stored, std::vector<raft::Index> firsts) {
  const ChangesId id = stored.id;
  const ChangesExtent& extent = stored.extent;
  // If that file is missing, reads of it have to fail. A trim never takes the last file.
  const bool has_file = std::ranges::any_of(firsts, [&](raft::Index first) { return first >= extent.begin; });
  if (extent.begin != 0 && (stored.trims_recorded || !has_file)) firsts.push_back(extent.begin);
  std::ranges::sort(firsts);
  firsts.erase(std::ranges::unique(firsts).begin(), firsts.end());
  os::MutexLock lock(mutex_);
  Log& log = logs_[id];
  lock.unlock();  // no other thread has the log yet
  for (const raft::Index first : firsts) {
    const std::string name = name_of(id, first);
    // A crash came before the file was deleted, or before its predecessor's end was recorded.
    if (first < extent.begin || (!log.files.empty() && first - 1 > std::max(extent.synced, stored.trusted))) {
      if (const auto status = files_.RemoveFile(name); !status.ok()) return latch_.fail(status, name);
      continue;
    }
    if (!log.files.empty()) log.files.back().through = first - 1;
    File& file = log.files.emplace_back();
    file.first = first;
    file.through = std::max(first - 1, extent.synced);
    const leveldb::Status status = files_.GetFileSize(name, &file.bytes);
    if (!status.ok() && !status.IsNotFound() && !is_damage(status))
      return Failure(to_error(status, what_of(id) + " cannot be read", name));
    if (!status.ok()) file.bytes = 0;
    total_bytes_ += file.bytes;
  }
  if (stored.trusted > extent.synced) {
    if (auto loaded = load_end(stored, log.files.back()); !loaded) return loaded;
  }
  log.last = log.files.back().through;
  log.newest = log.last == extent.synced ? extent.stamp : log.files.back().newest;
  if (log.newest == model::Stamp{}) log.newest = stored.stamp;
  log.recorded = extent;
  if (log.files.front().first == extent.begin) log.complete_from = extent.complete_from;
  for (const File& file : log.files) {
    if (file.has_entries() && file.bytes == 0) observer_.damage_found(damaged(id, file, file.first - 1));
  }
  return {};
}

// Extends the newest file to the last entry that can be trusted. Damage is a torn write only behind what is known to
// have been synced.
Result<void> ChangeLog::load_end(const StoredChanges& stored, File& file) {
  const std::string name = name_of(stored.id, file.first);
  const raft::Index recorded = file.through;
  ChangeFileReader reader(files_, name, stored.id.partition, file.first, 0, file.bytes);
  while (true) {
    auto next = reader.next();
    if (!next) return Failure(std::move(next.error()));
    const std::optional<ChangeFileReader::Entry>& entry = *next;
    if (!entry || entry->place.index > stored.trusted) break;
    if (entry->follows_damage && entry->place.index > std::max(recorded, stored.synced)) break;
    if (entry->place.index < file.through) continue;
    file.through = entry->place.index;
    file.newest = entry->place.stamp;
  }
  if (file.through == recorded) return {};
  // A process that was killed may have left those entries in the page cache alone.
  leveldb::WritableFile* raw = nullptr;
  leveldb::Status status = files_.NewAppendableFile(name, &raw);
  const std::unique_ptr<leveldb::WritableFile> out(raw);
  if (status.ok()) status = out->Sync();
  if (status.ok()) status = out->Close();
  new_files_ = true;
  return status.ok() ? Result<void>() : latch_.fail(status, name);
}

}  // namespace stator::storage
