// Engine: LevelDB behind the fatal-error rule (engine.h).
#include "storage/engine/engine.h"

#include <algorithm>
#include <cstdlib>

#include "leveldb/cache.h"
#include "leveldb/filter_policy.h"
#include "model/assert.h"
#include "model/text.h"
#include "storage/engine/internals/counting_comparator.h"
#include "storage/engine/internals/memory_table.h"
#include "storage/engine/lost_rows.h"
#include "storage/engine/internals/table_cache.h"
#include "storage/files/manifest.h"
#include "storage/files/read_scope.h"
#include "storage/files/slice.h"
#include "storage/files/status.h"

namespace stator::storage {

namespace {

class NullLogger : public leveldb::Logger {
 public:
  void Logv(const char*, std::va_list) override {}
};

leveldb::ReadOptions read_options(const EngineOptions& engine, const leveldb::Snapshot* snapshot, bool fill_cache) {
  leveldb::ReadOptions options;
  // With a list of lost rows, each block is verified as it is read from the file (table_salvage.h), and faster than LevelDB can.
  options.verify_checksums = engine.lost_rows == nullptr;
  options.fill_cache = fill_cache;
  options.snapshot = snapshot;
  return options;
}

}  // namespace

EngineOptions log_engine_options() {
  EngineOptions options;
  options.name = "log";
  options.block_cache_bytes = 1024 * 1024;
  options.bloom_bits = 0;
  options.compress = false;
  options.zeros_ahead = 256 * 1024;
  return options;
}

EngineOptions items_engine_options() { return {}; }

Engine::Engine(FileSystem& files, std::string path, const EngineOptions& options, StorageObserver& observer)
    : files_(files),
      path_(std::move(path)),
      options_(options),
      observer_(observer),
      logger_(std::make_unique<NullLogger>()),
      filter_(options.bloom_bits > 0 ? leveldb::NewBloomFilterPolicy(options.bloom_bits) : nullptr),
      cache_(options.block_cache ? options.block_cache
                                 : std::shared_ptr<leveldb::Cache>(leveldb::NewLRUCache(options.block_cache_bytes))),
      env_(std::make_unique<DatabaseEnv>(files, options.background, options.zeros_ahead, options.hooks, options.lost_rows)) {}

Result<std::unique_ptr<Engine>> Engine::open(FileSystem& files, const std::string& path,
                                             const EngineOptions& options, StorageObserver& observer) {
  std::unique_ptr<Engine> engine(new Engine(files, path, options, observer));
  engine->env_->defer_log_switches();
  leveldb::Options leveldb_options;
  leveldb_options.create_if_missing = true;
  leveldb_options.paranoid_checks = true;
  leveldb_options.comparator = counting_comparator();
  leveldb_options.env = engine->env_.get();
  leveldb_options.info_log = engine->logger_.get();
  leveldb_options.write_buffer_size = options.write_buffer_bytes;
  leveldb_options.max_open_files = options.open_files_max;
  leveldb_options.block_cache = engine->cache_.get();
  leveldb_options.max_file_size = options.table_bytes;
  leveldb_options.block_size = options.block_bytes;
  leveldb_options.compression = options.compress ? leveldb::kSnappyCompression : leveldb::kNoCompression;
  leveldb_options.filter_policy = engine->filter_.get();
  leveldb::DB* db = nullptr;
  leveldb::Status status;
  const auto open_database = [&] { status = leveldb::DB::Open(leveldb_options, path, &db); };
  options.table_cache != nullptr ? options.table_cache->open_database(open_database) : open_database();
  engine->db_.reset(db);
  if (!status.ok()) {
    return Failure(to_error(status, std::string("Cannot open the database of ") + options.name, path));
  }
  if (const leveldb::Status latched = engine->env_->latched(); !latched.ok()) {
    return Failure(
        to_error(latched, std::string("Cannot make the database of ") + options.name + " durable", path));
  }
  return engine;
}

Engine::~Engine() {
  env_->release_background();
  db_.reset();
}

Result<void> Engine::write(leveldb::WriteBatch& batch, bool sync) {
  if (auto failed = failure()) return Failure(std::move(*failed));
  leveldb::WriteOptions options;
  options.sync = sync;
  leveldb::Status status = db_->Write(options, &batch);
  // The write may have rotated the log, and the sync of the old one failed: LevelDB does not see that.
  if (status.ok()) status = env_->latched();
  if (!status.ok()) return latch_.fail(status, path_);
  return {};
}

Result<std::optional<std::string>> Engine::get(std::string_view key,
                                               const leveldb::Snapshot* snapshot) const noexcept {
  if (salvages()) {
    // Get() relies on the order of tables, which a rebuilt MANIFEST does not have.
    const ReadScope scope(OnCacheMiss::kBlock);
    const auto rows = iterate(snapshot);
    rows->Seek(slice(key));
    if (!rows->status().ok()) return Failure(read_error(rows->status()));
    return rows->Valid() && view(rows->key()) == key ? std::optional(rows->value().ToString()) : std::nullopt;
  }
  std::string value;
  const leveldb::Status status = db_->Get(read_options(options_, snapshot, true), slice(key), &value);
  if (ReadScope::has_missed()) return Failure(Error{ErrorCode::kIo, "Not in memory", {}});
  if (auto error = lost(key, key)) return Failure(std::move(*error));
  if (status.IsNotFound()) return std::optional<std::string>();
  if (!status.ok()) return Failure(read_error(status));
  return std::optional<std::string>(std::move(value));
}

std::unique_ptr<leveldb::Iterator> Engine::iterate(const leveldb::Snapshot* snapshot, bool fill_cache) const noexcept {
  // LevelDB opens the tables of level 0 while it holds its mutex. A job that got this one's slot would only wait for that mutex.
  const ReadScope scope(OnCacheMiss::kBlock);
  return std::unique_ptr<leveldb::Iterator>(db_->NewIterator(read_options(options_, snapshot, fill_cache)));
}

bool Engine::salvages() const { return options_.lost_rows != nullptr && options_.lost_rows->salvages_all_reads(); }

std::optional<Error> Engine::lost(std::string_view first, std::string_view last) const {
  return options_.lost_rows != nullptr ? options_.lost_rows->refusal(path_, first, last) : std::nullopt;
}

void Engine::write_memory_table() {
  env_->release_background();  // or a manual one would wait for ever
  flush_memory_table(*db_, *env_);
  const os::MutexLock lock(levels_mutex_);
  levels_as_of_.reset();  // The caller may ask before the background thread has counted the change.
}

Result<void> Engine::flush() {
  if (auto failed = failure()) return Failure(std::move(*failed));
  write_memory_table();
  leveldb::WriteBatch nothing;
  return write(nothing, true);  // reports a failure of the background thread
}

std::vector<Engine::Level> Engine::levels() const {
  const uint64_t changes = env_->counters().table_changes;
  const os::MutexLock lock(levels_mutex_);
  if (levels_as_of_ == changes) return levels_;
  std::string table;
  db_->GetProperty("leveldb.stats", &table);
  levels_as_of_ = changes;
  return levels_ = parse_levels(table);
}

Result<std::vector<Engine::Table>> Engine::tables() const {
  const auto manifest = read_manifest(*env_, path_);
  if (!manifest) return Failure(manifest.error());
  std::vector<Table> tables;
  for (const auto& [number, table] : manifest->tables) {
    const std::string path = path_ + "/" + numbered_file(number, ".ldb");
    tables.push_back({path, table.bytes, user_key_of(table.smallest), user_key_of(table.largest)});
  }
  return tables;
}

uint64_t Engine::memory_bytes(bool with_cache) const {
  std::string usage;
  db_->GetProperty("leveldb.approximate-memory-usage", &usage);
  const uint64_t bytes = model::to_number<uint64_t>(usage).value_or(0);
  return with_cache ? bytes : bytes - std::min<uint64_t>(bytes, cache_->TotalCharge());
}

void Engine::empty_block_cache() const { cache_->Prune(); }

bool Engine::is_over_size() const { return std::ranges::any_of(levels(), storage::is_over_size); }

uint64_t Engine::room_for_compaction(uint64_t dead_bytes) const {
  return memory_bytes(false) + compaction_output_bytes(levels(), options_.table_bytes, dead_bytes);
}

int Engine::level0_files() const {
  std::string value;
  return db_->GetProperty("leveldb.num-files-at-level0", &value) ? std::atoi(value.c_str()) : 0;
}

uint64_t Engine::approximate_bytes(std::string_view from, std::string_view to) const {
  const leveldb::Range range(slice(from), slice(to));
  uint64_t bytes = 0;
  db_->GetApproximateSizes(&range, 1, &bytes);
  return bytes;
}

Error Engine::read_error(const leveldb::Status& status) const {
  Error error = to_error(status, std::string("A read of ") + options_.name + "/ failed", path_);
  is_damage(status) ? tell_damage(error, status) : observer_.read_failed();
  return error;
}

void Engine::tell_damage(const Error& damage, const leveldb::Status& status) const {
  const std::string file = options_.lost_rows != nullptr ? table_named_by(status, path_) : std::string();
  file.empty() ? observer_.damage_found(damage) : observer_.table_damaged(damage, file);
}

}  // namespace stator::storage
