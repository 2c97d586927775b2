// ReplacedItems: the file in which `stator copy --repair` keeps the items that it overwrites or deletes, in the format of
// `stator export`. Each repair of a table gets a new file, which only its owner can read. The calls block. Thread-safe.
#pragma once

#include <string>
#include <utility>

#include "cli/copy/item_pages.h"
#include "os/mutex.h"

namespace stator::cli {

class ReplacedItems {
 public:
  ReplacedItems(std::string state_file, std::string table) : state_file_(std::move(state_file)), table_(std::move(table)) {}

  // Returns once the entries that have an item are durable. The first one creates the file, beside the state file.
  CopyResult<> keep(const ItemPage& page);

 private:
  CopyResult<> create() REQUIRES(mutex_);

  const std::string state_file_;
  const std::string table_;
  os::Mutex mutex_;
  std::string path_ GUARDED_BY(mutex_);
};

}  // namespace stator::cli
