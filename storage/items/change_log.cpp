// Writing and deleting the files of change logs (change_log.h).
#include "storage/items/change_log.h"

#include <algorithm>
#include <cstdio>
#include <utility>

#include "cluster/log/log_entry.h"
#include "model/assert.h"
#include "model/future_stamp.h"
#include "storage/files/status.h"
#include "storage/items/extents_mark.h"
#include "storage/items/item_store.h"

namespace stator::storage {
namespace {

constexpr size_t kWriteBytes = 256 * 1024;  // collected in memory before they are written
constexpr uint64_t kRoomToRecordBytes = 8 * 1024 * 1024;
constexpr size_t kUnsyncedBytesMax = 4 * 1024 * 1024;  // of one log, for append(). The applier has a bound of its own

}  // namespace

Result<std::unique_ptr<ChangeLog>> ChangeLog::open(FileSystem& files, std::string path, const std::vector<StoredChanges>& held,
                                                   ChangeLogOptions options, StorageObserver& observer, ItemStore* states) {
  std::unique_ptr<ChangeLog> log(new ChangeLog(files, std::move(path), options, observer, states));
  const os::MutexLock writing(log->write_mutex_);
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

// --- writing
// ------------------------------------------------------------------------------------------------------------------

Result<void> ChangeLog::keep(std::span<const ApplyBatch> batches) {
  for (const ApplyBatch& batch : batches) {
    if (batch.entries.empty()) continue;
    const os::MutexLock writing(write_mutex_);
    if (auto added = add(changes_of(batch.state), batch.entries); !added) return added;
  }
  return {};
}

bool ChangeLog::would_write(const ApplyBatch& batch) const {
  if (batch.entries.empty()) return false;
  if (write_mutex_.is_taken()) return true;  // by someone who writes or syncs
  const os::MutexLock lock(mutex_);
  const auto log = logs_.find(changes_of(batch.state));
  size_t bytes = log == logs_.end() ? 0 : log->second.unwritten_bytes;
  for (const EntryBytes& entry : batch.entries) bytes += entry->size();
  return bytes >= kWriteBytes;
}

Result<void> ChangeLog::append(ChangesId id, std::span<const EntryBytes> entries) {
  const os::MutexLock writing(write_mutex_);
  if (auto added = add(id, entries); !added) return added;
  Log& log = writer_logs().at(id);
  if (log.unsynced_bytes < kUnsyncedBytesMax) return {};
  if (auto synced = sync(id, log); !synced) return synced;
  return sync_names();
}

Result<void> ChangeLog::add(ChangesId id, std::span<const EntryBytes> entries) {
  if (auto failed = latch_.failure()) return Failure(std::move(*failed));
  Log* log = nullptr;
  {
    const os::MutexLock lock(mutex_);
    log = &logs_[id];
    for (const EntryBytes& entry : entries) {
      const cluster::EntryPlace place = cluster::place_of(*entry);
      if (place.index <= log->last) continue;
      log->last = place.index;
      log->unwritten_bytes += entry->size();
      log->unsynced_bytes += entry->size();
      log->recent.push_back({place.index, place.stamp, entry});
    }
  }
  return log->unwritten_bytes < kWriteBytes ? Result<void>() : write(id, *log);
}

void ChangeLog::begin_at(ChangesId id, raft::Index index, const ChangesExtent& source) {
  const os::MutexLock writing(write_mutex_);
  const os::MutexLock lock(mutex_);
  Log& log = logs_[id];
  STATOR_ASSERT(log.files.empty() && log.recent.empty(), "a log begins once");
  log.begins = std::max<raft::Index>(index, 1);
  log.last = log.begins - 1;
  if (source.begin == index) log.complete_from = source.complete_from;
}

Result<void> ChangeLog::begin_file(ChangesId id, Log& log, raft::Index first) {
  const std::string name = name_of(id, first);
  leveldb::WritableFile* out = nullptr;
  if (const auto status = files_.NewWritableFile(name, &out); !status.ok()) return latch_.fail(status, name);
  log.out.reset(out);
  log.appends = true;
  log.written = File{first, first - 1, 0, {}, {}, {}};
  new_files_ = true;
  const os::MutexLock lock(mutex_);
  // One that a crash left empty has the same name.
  if (!log.files.empty() && log.files.back().first == first) {
    total_bytes_ -= log.files.back().bytes;
    log.files.pop_back();
  }
  log.files.push_back(log.written);
  return {};
}

// Indexes have gaps anyway, so entries that follow a lost part of a file would hide the loss from the next start. Therefore a
// file whose size is not as expected gets no more entries, and those that were not synced yet are written to the next one.
void ChangeLog::leave_file_if_changed(ChangesId id, Log& log) {
  const File& synced = log.files.back();
  uint64_t bytes = 0;
  const leveldb::Status status = files_.GetFileSize(name_of(id, synced.first), &bytes);
  if (status.ok() && bytes == log.written.bytes) return;
  if ((status.ok() || status.IsNotFound()) && bytes < synced.bytes) observer_.damage_found(damaged(id, synced, synced.first - 1));
  total_bytes_ -= log.written.bytes - synced.bytes;
  log.out.reset();
  log.appends = false;
  log.written_entries = 0;
}

// Entries go to the file as they are; that they are durable is for sync().
Result<void> ChangeLog::write(ChangesId id, Log& log) {
  if (log.written_entries == log.recent.size()) return {};
  if (log.appends && (!log.out || log.written.bytes > 0)) leave_file_if_changed(id, log);
  if (!log.appends) {
    const raft::Index first = log.files.empty() ? log.begins : log.files.back().through + 1;
    if (auto begun = begin_file(id, log, first); !begun) return begun;
  }
  const std::string name = name_of(id, log.written.first);
  if (!log.out) {
    leveldb::WritableFile* out = nullptr;
    if (const auto status = files_.NewAppendableFile(name, &out); !status.ok()) return latch_.fail(status, name);
    log.out.reset(out);
  }
  const uint64_t from = log.written.bytes;
  for (; log.written_entries < log.recent.size(); ++log.written_entries) {
    const Recent& entry = log.recent[log.written_entries];
    if (const auto status = log.out->Append(*entry.bytes); !status.ok()) return latch_.fail(status, name);
    File& file = log.written;
    if (file.marks.empty() || file.bytes - file.marks.back().offset >= kMarkBytes)
      file.marks.push_back({entry.index, file.bytes});
    if (file.bytes == 0) file.oldest = entry.stamp;
    file.newest = entry.stamp;
    file.through = entry.index;
    file.bytes += entry.bytes->size();
  }
  if (const auto status = log.out->Flush(); !status.ok()) return latch_.fail(status, name);
  files_.write_back(name, from, log.written.bytes - from, false);
  total_bytes_ += log.written.bytes - from;
  const os::MutexLock lock(mutex_);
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
    if (const auto status = log.out->Sync(); !status.ok()) return latch_.fail(status, name_of(id, log.written.first));
    const os::MutexLock lock(mutex_);
    log.files.back() = log.written;
    log.newest = log.written.newest;
    log.recent.clear();
    log.unsynced_bytes = 0;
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

// Lets all earlier files be deleted. The name of the first file says up to where a log was trimmed, so there is always one.
// REQUIRES that the log is synced, and that its last file has entries.
Result<void> ChangeLog::begin_empty_file(ChangesId id, Log& log) {
  if (auto closed = close_file(id, log); !closed) return closed;
  if (auto begun = begin_file(id, log, log.files.back().through + 1); !begun) return begun;
  return release_file(id, log);
}

// There may be far more logs than descriptors: deleted tables keep theirs for the whole retention. So a file is open only
// from a write to the next sync. REQUIRES that all of it is synced.
Result<void> ChangeLog::release_file(ChangesId id, Log& log) {
  if (!log.out) return {};
  const std::unique_ptr<leveldb::WritableFile> out = std::move(log.out);
  if (const auto status = out->Close(); !status.ok()) return latch_.fail(status, name_of(id, log.written.first));
  return {};
}

Result<void> ChangeLog::sync_names() {
  if (!std::exchange(new_files_, false)) return {};
  if (const auto status = files_.sync_directory(path_); !status.ok()) return latch_.fail(status, path_);
  return {};
}

Result<void> ChangeLog::sync() {
  const os::MutexLock writing(write_mutex_);
  if (auto failed = latch_.failure()) return Failure(std::move(*failed));
  for (auto& [id, log] : writer_logs()) {
    if (auto synced = sync(id, log); !synced) return synced;
  }
  if (auto synced = sync_names(); !synced) return synced;
  for (auto& [id, log] : writer_logs()) {
    if (!log.files.empty()) record(id, log, extent_of(log));
  }
  return options_.bytes_max != 0 ? keep_within_bounds() : Result<void>();
}

ChangesExtent ChangeLog::extent_of(const Log& log, size_t without_files) {
  return {log.files[without_files].first, log.files.back().through, log.newest, log.complete_from};
}

ChangesExtent ChangeLog::extent(ChangesId id) const {
  const os::MutexLock lock(mutex_);
  const auto log = logs_.find(id);
  return log == logs_.end() || log->second.files.empty() ? ChangesExtent() : extent_of(log->second);
}

// REQUIRES that the files and their names are durable. False if no state names the log, as while a snapshot brings it.
bool ChangeLog::record(ChangesId id, Log& log, const ChangesExtent& extent) {
  if (log.recorded != extent && states_ != nullptr && !states_->record_changes(id, extent)) return false;
  log.recorded = extent;
  return true;
}

Result<void> ChangeLog::sync(ChangesId id) {
  const os::MutexLock writing(write_mutex_);
  if (auto failed = latch_.failure()) return Failure(std::move(*failed));
  const auto log = writer_logs().find(id);
  if (log == writer_logs().end()) return {};
  if (auto synced = sync(id, log->second); !synced) return synced;
  if (auto synced = sync_names(); !synced) return synced;
  if (!log->second.files.empty()) record(id, log->second, extent_of(log->second));
  return {};
}

// --- deleting
// -----------------------------------------------------------------------------------------------------------------

Result<void> ChangeLog::remove(ChangesId id) {
  const os::MutexLock writing(write_mutex_);
  Log log;
  Watch watch;
  {
    const os::MutexLock lock(mutex_);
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
  if (log.appends) log.files.back() = log.written;  // bytes are counted before they are synced
  for (const File& file : log.files) total_bytes_ -= file.bytes;
  // A crash must not bring back a state that names these files.
  if (states_ != nullptr && !log.files.empty()) {
    if (auto synced = states_->sync(); !synced) return Failure(std::move(synced.error()));
  }
  for (const File& file : log.files) (void)files_.RemoveFile(name_of(id, file.first));  // what stays goes at the next start
  return {};
}

ChangeLog::Hold ChangeLog::hold(ChangesId id) const {
  const os::MutexLock writing(write_mutex_);
  std::erase_if(holds_, [](const auto& one) { return one.second.expired(); });
  auto hold = std::make_shared<std::atomic<raft::Index>>(std::max<raft::Index>(begin(id), 1));
  holds_.emplace(id, hold);
  return hold;
}

size_t ChangeLog::count_unheld_files(ChangesId id, const Log& log) const {
  raft::Index held = UINT64_MAX;
  for (auto [one, end] = holds_.equal_range(id); one != end; ++one) {
    if (const Hold hold = one->second.lock()) held = std::min(held, hold->load());
  }
  const auto first_held = std::ranges::find_if(log.files, [held](const File& file) { return file.through >= held; });
  return static_cast<size_t>(first_held - log.files.begin());
}

ChangeLog::Drop::Drop(ChangesId log_id, const Log& log, size_t count)
    : id(log_id),
      files(log.files.begin(), log.files.begin() + static_cast<std::ptrdiff_t>(count)),
      end_of_records(log.end_of_records),
      complete_from(log.complete_from) {}

// The new beginning is durable first, since a file that is missing behind the recorded one counts as damage.
Result<void> ChangeLog::drop_files(const std::vector<Drop>& drops) {
  if (auto synced = sync_names(); !synced) return synced;
  std::vector<const Drop*> recorded;
  // On a full disk that write would fail before the trim has made room. Then a later sync records it.
  const bool full = states_ != nullptr && !drops.empty() && files_.free_bytes(path_) < kRoomToRecordBytes;
  for (const Drop& drop : drops) {
    // The log may have been removed, trimmed or held since the files were chosen.
    const auto found = writer_logs().find(drop.id);
    if (found == writer_logs().end()) continue;
    Log& log = found->second;
    if (log.files.size() <= drop.files.size() || log.files.front().first != drop.files.front().first) continue;
    if (count_unheld_files(drop.id, log) < drop.files.size()) continue;
    ChangesExtent extent = extent_of(log, drop.files.size());
    extent.complete_from = drop.complete_from;
    STATOR_ASSERT(extent.complete_from.index <= extent.begin, "the last deleted record is in a deleted file");
    if (full ? log.recorded.begin != 0 : record(drop.id, log, extent)) recorded.push_back(&drop);
  }
  if (full) {
    if (const auto status = remove_extents_mark(files_, path_); !status.ok()) return latch_.fail(status, path_);
  } else if (states_ != nullptr && !recorded.empty()) {
    if (auto synced = states_->sync(); !synced) return Failure(std::move(synced.error()));
  }
  for (const Drop* drop : recorded) {
    Log& log = writer_logs().at(drop->id);
    std::deque<File>& files = log.files;
    for (size_t i = 0; i < drop->files.size(); ++i) {
      const std::string name = name_of(drop->id, files.front().first);
      total_bytes_ -= files.front().bytes;
      {
        const os::MutexLock lock(mutex_);
        files.pop_front();
        log.complete_from = drop->complete_from;
      }
      (void)files_.RemoveFile(name);  // what stays goes at the next start
    }
  }
  return {};
}

// Whether all entries of a file are known to be stamped before `horizon`. Later files that cannot be read say nothing.
bool ChangeLog::is_older(ChangesId id, const Log& log, size_t file, model::Stamp horizon) const {
  model::Stamp newest = log.files[file].newest;
  for (size_t i = file + 1; newest == model::Stamp{} && i < log.files.size(); ++i) newest = oldest_of(id, log.files[i]);
  if (newest == model::Stamp{}) newest = log.newest;
  return newest != model::Stamp{} && newest < horizon;
}

Result<std::vector<ChangeLog::Drop>> ChangeLog::find_old_files(const std::function<Horizon(ChangesId)>& horizon_of) {
  const os::MutexLock writing(write_mutex_);
  if (auto failed = latch_.failure()) return Failure(std::move(*failed));
  std::vector<Drop> drops;
  for (auto& [id, log] : writer_logs()) {
    auto [horizon, old, end_of_records, clock] = horizon_of(id);
    const model::Stamp last = log.recent.empty() ? log.newest : log.recent.back().stamp;
    if (clock && model::is_future(last, *clock)) horizon = old = {last.micros + 1};
    log.end_of_records = end_of_records;
    // Where little is written, nobody else syncs it for a while. Without room, that would wait for this trim to make some.
    if (!log.recent.empty() && log.recent.front().stamp < old && files_.free_bytes(path_) >= 2 * kWriteBytes) {
      if (auto synced = sync(id, log); !synced) return Failure(std::move(synced.error()));
    }
    if (log.files.empty()) continue;
    const File newest = log.files.back();
    if (log.appends && log.recent.empty() && newest.oldest != model::Stamp{} && newest.oldest < old) {
      if (auto closed = close_file(id, log); !closed) return Failure(std::move(closed.error()));
    }
    const bool all_old = log.recent.empty() && newest.has_entries() && is_older(id, log, log.files.size() - 1, horizon);
    if (all_old) {
      if (auto begun = begin_empty_file(id, log); !begun) return Failure(std::move(begun.error()));
    }
    size_t count = 0;
    while (count + 1 < log.files.size() && is_older(id, log, count, horizon)) ++count;
    count = std::min(count, count_unheld_files(id, log));
    if (count > 0) drops.emplace_back(id, log, count);
  }
  return drops;
}

Result<void> ChangeLog::trim(const std::function<Horizon(ChangesId)>& horizon_of) {
  auto drops = find_old_files(horizon_of);
  if (!drops) return Failure(std::move(drops.error()));
  for (Drop& drop : *drops) find_last_record(drop);  // without the lock, which the applier needs
  const os::MutexLock writing(write_mutex_);
  if (auto failed = latch_.failure()) return Failure(std::move(*failed));
  if (auto dropped = drop_files(*drops); !dropped) return dropped;
  uint64_t oldest = 0;
  for (const auto& [id, log] : writer_logs()) {
    const auto first = std::ranges::find_if(log.files, &File::has_entries);
    const model::Stamp stamp = first != log.files.end() ? oldest_of(id, *first)
                               : log.recent.empty()     ? model::Stamp{}
                                                        : log.recent.front().stamp;
    if (stamp != model::Stamp{} && (oldest == 0 || stamp.micros < oldest)) oldest = stamp.micros;
  }
  oldest_micros_.store(oldest, std::memory_order_relaxed);
  return {};
}

// Files go in the order of their last entries. That includes a log's last file, since many small tables have no others.
// REQUIRES that all logs are synced.
Result<void> ChangeLog::keep_within_bounds() {
  uint64_t bytes = total_bytes_;
  if (bytes <= options_.bytes_max) return {};
  std::multimap<model::Stamp, ChangesId> by_age;
  for (const auto& [id, log] : writer_logs()) {
    for (const File& file : log.files) {
      if (file.has_entries() || &file != &log.files.back()) by_age.emplace(file.newest, id);
    }
  }
  std::map<ChangesId, size_t> counts;
  for (auto next = by_age.begin(); next != by_age.end() && bytes > options_.bytes_max; ++next)
    bytes -= writer_logs().at(next->second).files[counts[next->second]++].bytes;
  std::vector<Drop> drops;
  for (const auto& [id, wanted] : counts) {
    Log& log = writer_logs().at(id);
    const size_t count = std::min(wanted, count_unheld_files(id, log));
    if (count == 0) continue;
    if (count == log.files.size()) {
      if (auto begun = begin_empty_file(id, log); !begun) return begun;
    }
    find_last_record(drops.emplace_back(id, log, count));
  }
  return drop_files(drops);
}

}  // namespace stator::storage
