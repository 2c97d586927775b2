// LevelDB begins a new log with each memory table, and removes the old log when that table is in a file. The hooks follow that.
#include "storage/engine/stripe.h"

#include <utility>

#include "storage/engine/buffer_sizes.h"

namespace stator::storage {

Result<void> Stripe::open(FileSystem& files, const std::string& path, EngineOptions options, StorageObserver& observer) {
  options.hooks = this;
  auto engine = Engine::open(files, path, options, observer);
  if (!engine) return Failure(std::move(engine.error()));
  engine_ = std::move(*engine);
  const bool has_threads = options.background == DatabaseEnv::Background::kThread;
  known_keys_ = std::make_unique<KnownKeys>(*engine_, has_threads ? key_filter_bytes_for(options.write_buffer_bytes) : 0);
  return {};
}

Result<std::optional<std::string>> Stripe::get(std::string_view key) const {
  if (known_keys_->rules_out(key)) return std::optional<std::string>();
  auto row = engine_->get(key);
  if (row && !*row) known_keys_->count_miss(key);
  return row;
}

Result<void> Stripe::write(leveldb::WriteBatch& batch) {
  scan_waste_.add_written(batch.ApproximateSize());
  known_keys_->before_write(batch);
  empty_ranges_.begin_write(batch);
  Result<void> written = engine_->write(batch, false);
  empty_ranges_.end_write(written.ok());
  return written;
}

void Stripe::write_memory_table(os::UncheckedLock writing) {
  const auto release_at_next_log = [this](os::UncheckedLock* held) {
    const os::MutexLock lock(mutex_);
    to_release_ = held;
  };
  release_at_next_log(&writing);
  engine_->write_memory_table();
  if (writing.owns_lock()) release_at_next_log(nullptr);
}

void Stripe::log_begun(const std::string& name) {
  const os::MutexLock lock(mutex_);
  if (!log_.empty()) {
    if (full_log_.empty()) scheduler_.change_urgency(number_, 1);
    full_log_ = log_;
    needs_sync_ = true;
    if (to_release_ == nullptr) scheduler_.postpone_optional();  // writers filled the memory table
  }
  log_ = name;
  // Only a writer begins a log, so this is the thread that holds the lock.
  if (to_release_ != nullptr) std::exchange(to_release_, nullptr)->unlock();
}

std::unique_ptr<leveldb::WritableFile> Stripe::log_created(std::unique_ptr<leveldb::WritableFile> log) {
  return logs_ != nullptr ? logs_->add(std::move(log)) : std::move(log);
}

void Stripe::log_removed(const std::string& name) {
  const os::MutexLock lock(mutex_);
  if (name != full_log_) return;
  full_log_.clear();
  scheduler_.change_urgency(number_, -1);
}

leveldb::Status Stripe::before_table() {
  if (logs_ == nullptr) return leveldb::Status::OK();
  os::MutexLock lock(mutex_);
  const bool needs_sync = std::exchange(needs_sync_, false);
  lock.unlock();
  return needs_sync ? logs_->sync() : logs_->failure();
}

}  // namespace stator::storage
