// CopyGuard: the checks that every mode of `stator copy` passes before it writes. The state file shows a wrong direction, a
// finished switch and a recreated table; the marks of copy_hazards.h show other copies. The calls block; one thread.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "cli/copy/copied_table.h"

namespace stator::cli {

class CopyGuard {
 public:
  // REQUIRES: the arguments outlive this.
  CopyGuard(const CopyCommand& command, CopyClients& clients, const std::vector<CopiedTable>& tables)
      : command_(command), clients_(clients), tables_(tables) {}

  // Writes nothing. The error lists all mistakes, so that --force overrides none that the user has not seen.
  CopyResult<> check(const CopyState& state);
  // Records the marks that a kill may leave on the table's target. Save them between check() and claim().
  void record_marks(const std::string& table, CopyProgress& progress) const;
  // Marks the targets that exist. Fails if another copy has started since check().
  CopyResult<> claim();
  // Removes the marks, also after a cancellation.
  void release();

 private:
  // Of other processes; empty if there is none.
  struct Marks {
    std::string at_source;
    std::string at_target;
  };

  Marks read_marks(const CopiedTable& table);
  CopyResult<> check_history(const CopiedTable& table, const CopyProgress& saved);
  CopyResult<> check_no_new_marks(const CopiedTable& table);
  void await_marks() const;

  const CopyCommand& command_;
  CopyClients& clients_;
  const std::vector<CopiedTable>& tables_;
  std::map<std::string, Marks> accepted_;  // by check()
  std::vector<const CopiedTable*> marked_;
};

}  // namespace stator::cli
