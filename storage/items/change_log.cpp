// Files of entries (change_log.h). A file ends with the entry before the next file's first one; what a crash left behind that in
// the newest file is not looked at: what comes then begins another file.
#include "storage/items/change_log.h"

#include <algorithm>
#include <charconv>
#include <cstdio>
#include <utility>

#include "cluster/log/log_entry.h"
#include "model/assert.h"
#include "storage/files/status.h"
#include "storage/items/item_store.h"

namespace stator::storage {
namespace {

constexpr size_t kWriteBytes = 256 * 1024;  // collected in memory before they are written
constexpr size_t kFirstDigits = 20;

template <class T>
bool take_number(std::string_view& name, T& value) {
  const auto [end, error] = std::from_chars(name.data(), name.data() + name.size(), value);
  if (error != std::errc()) return false;
  name.remove_prefix(static_cast<size_t>(end - name.data()));
  return true;
}
bool take_dash(std::string_view& name) {
  if (!name.starts_with('-')) return false;
  name.remove_prefix(1);
  return true;
}

struct FileName {
  ChangesId id;
  raft::Index first = 0;
};
std::optional<FileName> parse_name(std::string_view name) {
  FileName file;
  const bool ours = take_number(name, file.id.partition.value) && take_dash(name) && take_number(name, file.id.number) &&
                    take_dash(name) && name.size() == kFirstDigits && take_number(name, file.first) && name.empty();
  return ours && file.first > 0 ? std::optional(file) : std::nullopt;
}

}  // namespace

Result<std::unique_ptr<ChangeLog>> ChangeLog::open(FileSystem& files, std::string path, const std::vector<ChangesId>& held,
                                                   ChangeLogOptions options, StorageObserver& observer) {
  std::unique_ptr<ChangeLog> log(new ChangeLog(files, std::move(path), options, observer));
  if (auto loaded = log->load(held); !loaded) return Failure(std::move(loaded.error()));
  return log;
}

ChangeLog::~ChangeLog() = default;

std::string ChangeLog::what_of(ChangesId id) { return "The change log of partition " + std::to_string(id.partition.value); }

std::string ChangeLog::name_of(ChangesId id, raft::Index first) const {
  char digits[kFirstDigits + 1];
  std::snprintf(digits, sizeof digits, "%020llu", static_cast<unsigned long long>(first));
  return path_ + "/" + std::to_string(id.partition.value) + "-" + std::to_string(id.number) + "-" + digits;
}

// --- at the start
// -------------------------------------------------------------------------------------------------------------

Result<void> ChangeLog::load(const std::vector<ChangesId>& held) {
  std::vector<std::string> names;
  if (const auto status = files_.GetChildren(path_, &names); !status.ok())
    return Failure(to_error(status, "Cannot read the folder of change logs", path_));
  std::sort(names.begin(), names.end());  // files of one log in order of their first entries
  for (const std::string& name : names) {
    const auto file = parse_name(name);
    if (!file) continue;
    if (std::find(held.begin(), held.end(), file->id) == held.end()) {
      (void)files_.RemoveFile(path_ + "/" + name);  // what stays is looked at again at the next start
      continue;
    }
    File& added = logs_[file->id].files.emplace_back();
    added.first = file->first;
    if (const auto status = files_.GetFileSize(path_ + "/" + name, &added.bytes); !status.ok())
      return Failure(to_error(status, what_of(file->id) + " cannot be read", path_ + "/" + name));
  }
  for (auto& [id, log] : logs_) {
    for (size_t i = 0; i + 1 < log.files.size(); ++i) log.files[i].through = log.files[i + 1].first - 1;
    if (auto loaded = load_end(id, log.files.back()); !loaded) return loaded;
    // A process that was killed leaves what is in the page cache, and nowhere else.
    if (auto synced = sync_file(id, log.files.back()); !synced) return synced;
    log.last = log.files.back().through;
    for (const File& file : log.files) total_bytes_ += file.bytes;
  }
  return {};
}

Result<void> ChangeLog::sync_file(ChangesId id, const File& file) {
  const std::string name = name_of(id, file.first);
  leveldb::WritableFile* raw = nullptr;
  leveldb::Status status = files_.NewAppendableFile(name, &raw);
  if (status.ok()) {
    const std::unique_ptr<leveldb::WritableFile> out(raw);
    status = out->Sync();
    if (status.ok()) status = out->Close();
  }
  return status.ok() ? Result<void>() : failed(status, name);
}

// Finds the last whole entry of the newest file.
Result<void> ChangeLog::load_end(ChangesId id, File& file) const {
  const uint64_t size = file.bytes;
  file.through = file.first - 1;
  file.bytes = 0;
  File all = file;
  all.bytes = size;
  all.through = UINT64_MAX;
  while (true) {
    all.marks = file.marks;
    auto entries = read_file(id, all, file.through + 1, kReadBytes, file.marks);
    if (!entries && entries.error().code != ErrorCode::kCorruption) return Failure(std::move(entries.error()));
    if (!entries || entries->empty()) return {};  // the rest was on its way
    for (const EntryBytes& entry : *entries) {
      const cluster::EntryPlace place = cluster::place_of(*entry);
      if (file.bytes == 0) file.oldest = place.stamp;
      file.newest = place.stamp;
      file.through = place.index;
      file.bytes += entry->size();
    }
  }
}

// --- writing
// ------------------------------------------------------------------------------------------------------------------

Failure ChangeLog::failed(const leveldb::Status& status, const std::string& name) {
  if (!failure_) failure_ = to_error(status, "Cannot write the change log", name);
  return Failure(*failure_);
}

Result<void> ChangeLog::keep(std::span<const ApplyBatch> batches) {
  for (const ApplyBatch& batch : batches) {
    if (batch.entries.empty()) continue;
    std::lock_guard writing(write_mutex_);
    if (auto added = add(changes_of(batch.state), batch.entries); !added) return added;
  }
  return {};
}

Result<void> ChangeLog::append(ChangesId id, std::span<const EntryBytes> entries) {
  std::lock_guard writing(write_mutex_);
  return add(id, entries);
}

Result<void> ChangeLog::add(ChangesId id, std::span<const EntryBytes> entries) {
  if (failure_) return Failure(*failure_);
  Log* log = nullptr;
  {
    std::lock_guard lock(mutex_);
    log = &logs_[id];
    for (const EntryBytes& entry : entries) {
      const cluster::EntryPlace place = cluster::place_of(*entry);
      if (place.index <= log->last) continue;
      log->last = place.index;
      log->unwritten_bytes += entry->size();
      log->recent.push_back({place.index, place.stamp, entry});
    }
  }
  return log->unwritten_bytes < kWriteBytes ? Result<void>() : write(id, *log);
}

void ChangeLog::begin_at(ChangesId id, raft::Index index) {
  std::lock_guard writing(write_mutex_);
  std::lock_guard lock(mutex_);
  Log& log = logs_[id];
  STATOR_ASSERT(log.files.empty() && log.recent.empty(), "a log begins once");
  log.begins = std::max<raft::Index>(index, 1);
  log.last = log.begins - 1;
}

Result<void> ChangeLog::begin_file(ChangesId id, Log& log, raft::Index first) {
  const std::string name = name_of(id, first);
  leveldb::WritableFile* out = nullptr;
  if (const auto status = files_.NewWritableFile(name, &out); !status.ok()) return failed(status, name);
  log.out.reset(out);
  log.appends = true;
  log.written = File{first, first - 1, 0, {}, {}, {}};
  new_files_ = true;
  std::lock_guard lock(mutex_);
  // One that a crash left empty has the same name.
  if (!log.files.empty() && log.files.back().first == first) log.files.pop_back();
  log.files.push_back(log.written);
  return {};
}

// Entries go to the file as they are; that they are durable is for sync().
Result<void> ChangeLog::write(ChangesId id, Log& log) {
  if (log.written_entries == log.recent.size()) return {};
  if (!log.appends) {
    const raft::Index first = log.files.empty() ? log.begins : log.files.back().through + 1;
    if (auto begun = begin_file(id, log, first); !begun) return begun;
  }
  const std::string name = name_of(id, log.written.first);
  if (!log.out) {
    leveldb::WritableFile* out = nullptr;
    if (const auto status = files_.NewAppendableFile(name, &out); !status.ok()) return failed(status, name);
    log.out.reset(out);
  }
  const uint64_t from = log.written.bytes;
  for (; log.written_entries < log.recent.size(); ++log.written_entries) {
    const Recent& entry = log.recent[log.written_entries];
    if (const auto status = log.out->Append(*entry.bytes); !status.ok()) return failed(status, name);
    File& file = log.written;
    if (file.marks.empty() || file.bytes - file.marks.back().offset >= kMarkBytes)
      file.marks.push_back({entry.index, file.bytes});
    if (file.bytes == 0) file.oldest = entry.stamp;
    file.newest = entry.stamp;
    file.through = entry.index;
    file.bytes += entry.bytes->size();
  }
  if (const auto status = log.out->Flush(); !status.ok()) return failed(status, name);
  files_.write_back(name, from, log.written.bytes - from, false);
  total_bytes_ += log.written.bytes - from;
  log.unwritten_bytes = 0;
  if (log.written.bytes >= options_.file_bytes) log.closes = true;
  return {};
}

Result<void> ChangeLog::sync(ChangesId id, Log& log) {
  // Only the name of the first file says what is gone, so a snapshot's log gets one even if it has no entries.
  if (log.files.empty() && log.begins > 1) {
    if (auto begun = begin_file(id, log, log.begins); !begun) return begun;
  }
  if (!log.recent.empty()) {
    if (auto written = write(id, log); !written) return written;
    if (const auto status = log.out->Sync(); !status.ok()) return failed(status, name_of(id, log.written.first));
    std::lock_guard lock(mutex_);
    log.files.back() = log.written;
    log.recent.clear();
    log.written_entries = 0;
  }
  return log.closes ? close_file(id, log) : release_file(id, log);
}

// The next write begins another file. REQUIRES that all of this one is synced.
Result<void> ChangeLog::close_file(ChangesId id, Log& log) {
  log.closes = false;
  log.appends = false;
  return release_file(id, log);
}

// There may be far more logs than descriptors: deleted tables keep theirs for the whole retention. So a file is open only
// from a write to the next sync. REQUIRES that all of it is synced.
Result<void> ChangeLog::release_file(ChangesId id, Log& log) {
  if (!log.out) return {};
  const std::unique_ptr<leveldb::WritableFile> out = std::move(log.out);
  if (const auto status = out->Close(); !status.ok()) return failed(status, name_of(id, log.written.first));
  return {};
}

Result<void> ChangeLog::sync_names() {
  if (!std::exchange(new_files_, false)) return {};
  if (const auto status = files_.sync_directory(path_); !status.ok()) return failed(status, path_);
  return {};
}

Result<void> ChangeLog::sync() {
  std::lock_guard writing(write_mutex_);
  if (failure_) return Failure(*failure_);
  for (auto& [id, log] : logs_) {  // only who has write_mutex_ adds or removes some
    if (auto synced = sync(id, log); !synced) return synced;
  }
  if (options_.bytes_max != 0) keep_within_bounds();
  return sync_names();
}

Result<void> ChangeLog::sync(ChangesId id) {
  std::lock_guard writing(write_mutex_);
  if (failure_) return Failure(*failure_);
  const auto log = logs_.find(id);
  if (log == logs_.end()) return {};
  if (auto synced = sync(id, log->second); !synced) return synced;
  return sync_names();
}

// --- deleting
// -----------------------------------------------------------------------------------------------------------------

Result<void> ChangeLog::remove(ChangesId id) {
  std::lock_guard writing(write_mutex_);
  Log log;
  Watch watch;
  {
    std::lock_guard lock(mutex_);
    if (const auto watched = watches_.find(id); watched != watches_.end()) {
      watch = std::move(watched->second);
      watches_.erase(watched);
    }
    if (const auto found = logs_.find(id); found != logs_.end()) {
      log = std::move(found->second);
      logs_.erase(found);
    }
  }
  log.out.reset();
  for (const Waiting& one : watch.waiting) one.then();
  for (const File& file : log.files) {
    total_bytes_ -= file.bytes;
    (void)files_.RemoveFile(name_of(id, file.first));  // what stays goes at the next start
  }
  return {};
}

void ChangeLog::drop_first(ChangesId id, Log& log) {
  File file;
  {
    std::lock_guard lock(mutex_);
    file = std::move(log.files.front());
    log.files.pop_front();
  }
  total_bytes_ -= file.bytes;
  (void)files_.RemoveFile(name_of(id, file.first));
}

Result<void> ChangeLog::trim(const std::function<Horizon(ChangesId)>& horizon_of) {
  std::lock_guard writing(write_mutex_);
  if (failure_) return Failure(*failure_);
  for (auto& [id, log] : logs_) {
    const auto [horizon, old] = horizon_of(id);
    // Where little is written, nobody else syncs it for a while.
    if (!log.recent.empty() && log.recent.front().stamp < old) {
      if (auto synced = sync(id, log); !synced) return synced;
    }
    if (log.files.empty()) continue;
    const File newest = log.files.back();
    if (log.appends && log.recent.empty() && newest.oldest != model::Stamp{} && newest.oldest < old) {
      if (auto closed = close_file(id, log); !closed) return closed;
    }
    const bool all_old = log.recent.empty() && newest.newest != model::Stamp{} && newest.newest < horizon;
    if (all_old) {
      // Up to where it was trimmed is in the name of its first file, so there is always one.
      if (auto closed = close_file(id, log); !closed) return closed;
      if (auto begun = begin_file(id, log, newest.through + 1); !begun) return begun;
      if (auto released = release_file(id, log); !released) return released;
      if (auto synced = sync_names(); !synced) return synced;
    }
    while (log.files.size() > 1 && (all_old || (log.files[1].bytes != 0 && oldest_of(id, log.files[1]) < horizon)))
      drop_first(id, log);
  }
  uint64_t oldest = 0;
  for (const auto& [id, log] : logs_) {
    const auto first = std::ranges::find_if(log.files, [](const File& file) { return file.bytes != 0; });
    const model::Stamp stamp = first != log.files.end() ? oldest_of(id, *first)
                               : log.recent.empty()     ? model::Stamp{}
                                                        : log.recent.front().stamp;
    if (stamp != model::Stamp{} && (oldest == 0 || stamp.micros < oldest)) oldest = stamp.micros;
  }
  oldest_micros_.store(oldest, std::memory_order_relaxed);
  return {};
}

void ChangeLog::keep_within_bounds() {
  while (total_bytes_ > options_.bytes_max) {
    std::pair<const ChangesId, Log>* first = nullptr;
    model::Stamp oldest;
    for (auto& entry : logs_) {
      if (entry.second.files.size() < 2) continue;
      const model::Stamp stamp = oldest_of(entry.first, entry.second.files.front());
      if (first && stamp >= oldest) continue;
      first = &entry;
      oldest = stamp;
    }
    if (!first) return;
    drop_first(first->first, first->second);
  }
}

}  // namespace stator::storage
