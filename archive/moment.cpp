// Changes by key in LevelDB; its write buffer and its filters are all that they take of the memory.
#include "archive/moment.h"

#include <optional>

#include "archive/archive_store.h"
#include "leveldb/db.h"
#include "leveldb/filter_policy.h"
#include "model/byte_order.h"
#include "model/key.h"
#include "storage/files/status.h"

namespace stator::archive {
namespace {

constexpr size_t kScratchMemory = 16 * 1024 * 1024;
constexpr int kScratchFilterBits = 10;  // for each key

// Before a key in the database: the last change before a window, and the last one in it. A moment has the first kind only.
constexpr char kBefore = 'b';
constexpr char kWithin = 'w';

Failure scratch_failed(const leveldb::Status& status, const std::string& folder) {
  // Damage to these files says nothing about the archive, and another attempt writes them again.
  const bool full = storage::code_of(status) == storage::ErrorCode::kNoSpace;
  return Failure(storage::Error{full ? storage::ErrorCode::kNoSpace : storage::ErrorCode::kIo,
                                "Changes of the archive cannot be sorted, which takes room for them: " + status.ToString(),
                                folder});
}

class ChangesByKey {
 public:
  static Result<std::unique_ptr<ChangesByKey>> open(const Scratch& scratch) {
    std::unique_ptr<ChangesByKey> changes(new ChangesByKey(scratch));
    (void)scratch.files->CreateDir(storage::directory_of(scratch.folder));
    (void)leveldb::DestroyDB(scratch.folder, changes->options_);  // of a process that ended in the middle
    leveldb::DB* database = nullptr;
    if (const auto status = leveldb::DB::Open(changes->options_, scratch.folder, &database); !status.ok())
      return scratch_failed(status, scratch.folder);
    changes->database_.reset(database);
    return changes;
  }
  ~ChangesByKey() {
    database_.reset();
    (void)leveldb::DestroyDB(scratch_.folder, options_);
  }
  ChangesByKey(const ChangesByKey&) = delete;

  Result<void> put(char kind, const std::string& key, std::string_view value) {
    empty_ = false;
    return done(database_->Put({}, kind + hidden(key), hidden(value)));
  }
  // Nothing where there is none; afterwards there is none.
  Result<std::optional<std::string>> take(char kind, const std::string& key) {
    const std::string stored = kind + hidden(key);
    std::string value;
    auto status = database_->Get(checked_reads(), stored, &value);
    if (status.IsNotFound()) return std::optional<std::string>();
    if (status.ok()) status = database_->Delete({}, stored);
    if (!status.ok()) return scratch_failed(status, scratch_.folder);
    auto clear = shown(std::move(value));
    if (!clear) return Failure(clear.error());
    return std::optional(std::move(*clear));
  }
  // All that were not taken.
  Result<void> visit(char kind, const std::function<Result<void>(const std::string& key, std::string_view value)>& visit) const {
    const std::unique_ptr<leveldb::Iterator> entry(database_->NewIterator(checked_reads()));
    for (entry->Seek(std::string(1, kind)); entry->Valid() && entry->key()[0] == kind; entry->Next()) {
      const auto key = shown(entry->key().ToString().substr(1)), value = shown(entry->value().ToString());
      if (!key || !value) return Failure((key ? value : key).error());
      if (auto visited = visit(*key, *value); !visited) return visited;
    }
    return done(entry->status());
  }
  bool empty() const { return empty_; }

 private:
  explicit ChangesByKey(const Scratch& scratch) : scratch_(scratch) {
    options_.env = scratch.files.get();
    options_.create_if_missing = true;
    options_.paranoid_checks = true;  // or a compaction would copy damaged rows under a new checksum
    options_.write_buffer_size = kScratchMemory;
    options_.filter_policy = filter_.get();  // every item is looked up, and most have no change
    if (scratch.encrypted) key_ = model::MasterKeys::of_bytes(random_key_bytes());
  }
  static leveldb::ReadOptions checked_reads() {
    leveldb::ReadOptions options;
    options.verify_checksums = true;
    return options;
  }
  // Sealing is deterministic, so a sealed key can be looked up.
  std::string hidden(std::string_view bytes) const { return key_ ? key_->seal(bytes, {}) : std::string(bytes); }
  Result<std::string> shown(std::string bytes) const {
    if (!key_) return bytes;
    auto clear = key_->open(bytes, {});
    if (!clear) return scratch_failed(leveldb::Status::Corruption(clear.error()), scratch_.folder);
    return std::move(*clear);
  }
  Result<void> done(const leveldb::Status& status) const {
    return status.ok() ? Result<void>() : Result<void>(scratch_failed(status, scratch_.folder));
  }

  const Scratch scratch_;
  std::optional<model::MasterKeys> key_;  // never stored
  const std::unique_ptr<const leveldb::FilterPolicy> filter_{leveldb::NewBloomFilterPolicy(kScratchFilterBits)};
  leveldb::Options options_;
  std::unique_ptr<leveldb::DB> database_;
  bool empty_ = true;
};

std::string key_json(const model::KeySchema& schema, const std::string& key) {
  std::string text;
  api::json::Writer(text).item(model::decode_item_key(schema, key).value_or(model::Item()));
  return text;
}

std::string stamped(model::Stamp stamp, std::string_view item) {
  std::string value;
  model::append_big_endian(value, stamp.micros);
  return value.append(item);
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

Result<void> read_moment(const ObjectStore& store, const Snapshot& snapshot, const Scratch& scratch, const ItemVisitor& visit) {
  return read_moment_items(store, snapshot, scratch, [&](std::string_view json, const KeyedItem&) { return visit(json); });
}

Result<void> read_moment_items(const ObjectStore& store, const Snapshot& snapshot, const Scratch& scratch,
                               const KeyedItemVisitor& visit) {
  const auto changes = ChangesByKey::open(scratch);
  if (!changes) return Failure(changes.error());
  LineChecker keys(snapshot.base.table);
  const auto sorted = read_changes(store, snapshot, [&](const Line& line) -> Result<void> {
    const auto key = keys.key_of(line);
    if (!key) return Failure(key.error());
    return (*changes)->put(kBefore, *key, line.deleted ? std::string_view() : line.item);
  });
  if (!sorted) return sorted;
  // `json` is empty if the item was deleted.
  const auto visit_changed = [&](std::string_view json) -> Result<void> {
    if (json.empty()) return {};
    auto item = keys.read(json);
    return item ? visit(json, std::move(*item)) : Failure(item.error());
  };
  const auto passed = read_items(store, snapshot, [&](const Line& line) -> Result<void> {
    auto item = keys.read(line.item);
    if (!item) return Failure(item.error());
    if ((*changes)->empty()) return visit(line.item, std::move(*item));
    const auto changed = (*changes)->take(kBefore, item->key);
    if (!changed) return Failure(changed.error());
    return *changed ? visit_changed(**changed) : visit(line.item, std::move(*item));
  });
  if (!passed) return passed;
  return (*changes)->visit(kBefore, [&](const std::string&, std::string_view json) { return visit_changed(json); });
}

Result<void> read_window(const ObjectStore& store, const Snapshot& snapshot, model::Stamp from, const Scratch& scratch,
                         const ChangeVisitor& visit) {
  const auto changes = ChangesByKey::open(scratch);
  if (!changes) return Failure(changes.error());
  LineChecker keys(snapshot.base.table);
  bool any = false;
  const auto sorted = read_changes(store, snapshot, [&](const Line& line) -> Result<void> {
    const auto key = keys.key_of(line);
    if (!key) return Failure(key.error());
    const std::string_view item = line.deleted ? std::string_view() : line.item;
    if (line.stamp < from) return (*changes)->put(kBefore, *key, item);
    any = true;
    return (*changes)->put(kWithin, *key, stamped(line.stamp, item));
  });
  if (!sorted || !any) return sorted;
  // `item`: as it was read of the table; empty: it was not there.
  const auto tell = [&](const std::string& key, std::string_view item, std::string_view within) -> Result<void> {
    const auto before = (*changes)->take(kBefore, key);
    if (!before) return Failure(before.error());
    const model::Stamp written{model::load_big_endian<uint64_t>(within.data())};
    const std::string_view was = *before ? std::string_view(**before) : item, is = within.substr(sizeof(uint64_t));
    return was.empty() && is.empty() ? Result<void>() : visit({key_json(snapshot.base.table.key, key), was, is, written});
  };
  const auto passed = read_items(store, snapshot, [&](const Line& line) -> Result<void> {
    const auto key = keys.key_of(line);
    if (!key) return Failure(key.error());
    const auto within = (*changes)->take(kWithin, *key);
    if (!within) return Failure(within.error());
    return *within ? tell(*key, line.item, **within) : Result<void>();
  });
  if (!passed) return passed;
  return (*changes)->visit(kWithin, [&](const std::string& key, std::string_view within) { return tell(key, {}, within); });
}

}  // namespace stator::archive
