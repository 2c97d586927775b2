// Files that appear during the check need none: a compaction checks what it reads, and records what it has to skip (lost_rows.h).
#include "storage/engine/space_check.h"

#include <memory>
#include <utility>

#include "leveldb/table.h"
#include "storage/files/manifest.h"
#include "storage/files/slice.h"
#include "storage/files/status.h"

namespace stator::storage {

Result<void> SpaceCheck::step() {
  Engine& stripe = engine_->stripe(stripe_);
  if (!unread_) {
    auto tables = tables_of_space(stripe);
    if (!tables) return Failure(std::move(tables.error()));
    unread_ = std::move(*tables);
  }
  Tables& unread = *unread_;
  if (unread.empty()) {
    if (auto lost = stripe.lost(from_, to_)) return Failure(std::move(*lost));
    unread_.reset();
    ++stripe_;
    return {};
  }
  const auto table = unread.extract(unread.begin());
  const std::string path = stripe.path() + "/" + numbered_file(table.key(), ".ldb");
  const leveldb::Status read = read_table(stripe, path, table.mapped().bytes);
  if (read.ok()) return {};
  // A compaction may have replaced the file.
  const auto current = tables_of_space(stripe);
  if (!current) return Failure(current.error());
  if (current->contains(table.key())) {
    Error error = to_error(read, "A table file cannot be read", path);
    if (is_damage(read)) stripe.tell_damage(error, read);
    return Failure(std::move(error));
  }
  std::erase_if(unread, [&](const auto& one) { return !current->contains(one.first); });
  return {};
}

Result<SpaceCheck::Tables> SpaceCheck::tables_of_space(Engine& stripe) const {
  auto manifest = read_manifest(stripe.env(), stripe.path());
  if (!manifest) return Failure(std::move(manifest.error()));
  std::erase_if(manifest->tables, [this](const auto& one) { return one.second.largest < from_ || one.second.smallest >= to_; });
  return std::move(manifest->tables);
}

leveldb::Status SpaceCheck::read_table(Engine& stripe, const std::string& path, uint64_t bytes) const {
  leveldb::RandomAccessFile* opened_file = nullptr;
  if (leveldb::Status opened = stripe.env().NewRandomAccessFile(path, &opened_file); !opened.ok()) return opened;
  const std::unique_ptr<leveldb::RandomAccessFile> file(opened_file);
  leveldb::Options options;
  options.paranoid_checks = true;
  leveldb::Table* opened_table = nullptr;
  if (leveldb::Status opened = leveldb::Table::Open(options, file.get(), bytes, &opened_table); !opened.ok()) return opened;
  const std::unique_ptr<leveldb::Table> table(opened_table);
  leveldb::ReadOptions checked;
  checked.verify_checksums = true;
  const std::unique_ptr<leveldb::Iterator> rows(table->NewIterator(checked));
  rows->Seek(slice(from_));
  while (rows->Valid() && view(rows->key()) < to_) rows->Next();
  return rows->status();
}

}  // namespace stator::storage
