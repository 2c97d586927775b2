// ScratchTable: values by key in a temporary database, for work that must not grow in memory with a table. Each kind, which is a
// letter, has keys of its own. One thread.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "archive/object_store.h"
#include "storage/files/env.h"

namespace stator::archive {

// Where the temporary database lies. The folder is made and goes again; nobody else uses it at the time.
struct Scratch {
  std::shared_ptr<storage::FileSystem> files;
  std::string folder;
  bool encrypted = false;  // with a key that only this process has
};

// Deletes what processes that ended in the middle left in folders below this one.
void clear_scratch(const Scratch& above);

class ScratchTable {
 public:
  static Result<std::unique_ptr<ScratchTable>> open(const Scratch& scratch);
  ~ScratchTable();
  ScratchTable(const ScratchTable&) = delete;
  ScratchTable& operator=(const ScratchTable&) = delete;

  Result<void> put(char kind, const std::string& key, std::string_view value);
  Result<std::optional<std::string>> get(char kind, const std::string& key) const;
  // Gets and removes.
  Result<std::optional<std::string>> take(char kind, const std::string& key);
  // All that were not taken, in any order. `visit` may write, and is not given what it writes.
  Result<void> visit(char kind, const std::function<Result<void>(const std::string& key, std::string_view value)>& visit) const;
  // Whether nothing was ever put.
  bool empty() const { return empty_; }

 private:
  struct Database;
  explicit ScratchTable(const Scratch& scratch);

  const std::unique_ptr<Database> database_;
  bool empty_ = true;
};

}  // namespace stator::archive
