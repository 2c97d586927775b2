// LevelDB, whose write buffer and filters are all that the values take of the memory.
#include "archive/scratch_table.h"

#include <vector>

#include "archive/archive_store.h"
#include "leveldb/db.h"
#include "leveldb/filter_policy.h"
#include "storage/files/status.h"

namespace stator::archive {
namespace {

constexpr size_t kScratchMemory = size_t{16} * 1024 * 1024;
constexpr int kScratchFilterBits = 10;  // for each key

leveldb::ReadOptions checked_reads() {
  leveldb::ReadOptions options;
  options.verify_checksums = true;
  return options;
}

}  // namespace

void clear_scratch(const Scratch& above) {
  leveldb::Options options;
  options.env = above.files.get();
  std::vector<std::string> left;
  if (!above.files->GetChildren(above.folder, &left).ok()) return;
  for (const std::string& name : left) {
    if (name != "." && name != "..") (void)leveldb::DestroyDB(above.folder + "/" + name, options);
  }
}

struct ScratchTable::Database {
  Failure failure(const leveldb::Status& status) const {
    // Damage to these files says nothing about the archive, and another attempt writes them again.
    const bool full = storage::code_of(status) == storage::ErrorCode::kNoSpace;
    return Failure(storage::Error{full ? storage::ErrorCode::kNoSpace : storage::ErrorCode::kIo,
                                  "Changes of the archive cannot be sorted, which takes room for them: " + status.ToString(),
                                  scratch.folder});
  }
  Result<void> done(const leveldb::Status& status) const { return status.ok() ? Result<void>() : Result<void>(failure(status)); }
  // Sealing is deterministic, so a sealed key can be looked up.
  std::string hidden(std::string_view bytes) const { return key ? key->seal(bytes, {}) : std::string(bytes); }
  Result<std::string> shown(std::string bytes) const {
    if (!key) return bytes;
    auto clear = key->open(bytes, {});
    if (!clear) return failure(leveldb::Status::Corruption(clear.error()));
    return std::move(*clear);
  }

  Scratch scratch;
  std::optional<model::MasterKeys> key;  // never stored
  std::unique_ptr<const leveldb::FilterPolicy> filter{leveldb::NewBloomFilterPolicy(kScratchFilterBits)};
  leveldb::Options options;
  std::unique_ptr<leveldb::DB> rows;
};

ScratchTable::ScratchTable(const Scratch& scratch) : database_(std::make_unique<Database>()) {
  database_->scratch = scratch;
  leveldb::Options& options = database_->options;
  options.env = scratch.files.get();
  options.create_if_missing = true;
  options.paranoid_checks = true;  // or a compaction would copy damaged rows under a new checksum
  options.write_buffer_size = kScratchMemory;
  options.filter_policy = database_->filter.get();  // every item is looked up, and most have no change
  if (scratch.encrypted) database_->key = model::MasterKeys::of_bytes(random_key_bytes());
}

Result<std::unique_ptr<ScratchTable>> ScratchTable::open(const Scratch& scratch) {
  std::unique_ptr<ScratchTable> table(new ScratchTable(scratch));
  Database& database = *table->database_;
  (void)scratch.files->CreateDir(storage::directory_of(scratch.folder));
  (void)leveldb::DestroyDB(scratch.folder, database.options);  // of a process that ended in the middle
  leveldb::DB* rows = nullptr;
  if (const auto status = leveldb::DB::Open(database.options, scratch.folder, &rows); !status.ok())
    return database.failure(status);
  database.rows.reset(rows);
  return table;
}

ScratchTable::~ScratchTable() {
  database_->rows.reset();
  (void)leveldb::DestroyDB(database_->scratch.folder, database_->options);
}

Result<void> ScratchTable::put(char kind, const std::string& key, std::string_view value) {
  empty_ = false;
  return database_->done(database_->rows->Put({}, kind + database_->hidden(key), database_->hidden(value)));
}

Result<std::optional<std::string>> ScratchTable::get(char kind, const std::string& key) const {
  std::string value;
  const auto status = database_->rows->Get(checked_reads(), kind + database_->hidden(key), &value);
  if (status.IsNotFound()) return std::optional<std::string>();
  if (!status.ok()) return database_->failure(status);
  auto clear = database_->shown(std::move(value));
  if (!clear) return Failure(clear.error());
  return std::optional(std::move(*clear));
}

Result<std::optional<std::string>> ScratchTable::take(char kind, const std::string& key) {
  auto value = get(kind, key);
  if (!value || !*value) return value;
  if (const auto status = database_->rows->Delete({}, kind + database_->hidden(key)); !status.ok())
    return database_->failure(status);
  return value;
}

Result<void> ScratchTable::visit(char kind,
                                 const std::function<Result<void>(const std::string& key, std::string_view value)>& visit) const {
  const std::unique_ptr<leveldb::Iterator> entry(database_->rows->NewIterator(checked_reads()));
  for (entry->Seek(std::string(1, kind)); entry->Valid() && entry->key()[0] == kind; entry->Next()) {
    const auto key = database_->shown(entry->key().ToString().substr(1)), value = database_->shown(entry->value().ToString());
    if (!key || !value) return Failure((key ? value : key).error());
    if (auto visited = visit(*key, *value); !visited) return visited;
  }
  return database_->done(entry->status());
}

}  // namespace stator::archive
