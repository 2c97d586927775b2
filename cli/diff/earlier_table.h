// EarlierTable: a table's state at an earlier time, restored into a temporary table. Unlike reading the archive, that needs
// neither its folder nor the master key, and the server checks the user's rights. The calls block.
#pragma once

#include <stop_token>
#include <string>

#include "cli/copy/copy_client.h"
#include "model/ids.h"

namespace stator::cli {

class EarlierTable {
 public:
  EarlierTable(Server server, const std::string& source);

  // Returns once the temporary table can be read.
  CopyResult<> restore(model::Stamp time, const std::stop_token& stop);
  // Deletes what restore() has created, even if that has failed or was stopped.
  CopyResult<> remove() const;

  const std::string& name() const { return name_; }

 private:
  const Server server_;
  const std::string source_;
  const std::string name_;
  bool may_exist_ = false;
};

}  // namespace stator::cli
