// WriteEvaluator: decides what a leader's command does. Every command passes the shared checks (write_rules.h) before the
// evaluator of its kind runs. It changes no row, and it owns the inputs of that decision that are not in the log. Pure; belongs
// to one ItemMachine.
#pragma once

#include <memory>
#include <utility>

#include "cluster/items/resident_rows.h"
#include "cluster/items/space_rules.h"
#include "cluster/items/working_set.h"
#include "cluster/items/write_limits.h"

namespace stator::cluster {

class WriteEvaluator {
 public:
  // Both outlive this.
  WriteEvaluator(const ResidentRows& resident, WorkingSet& working) : resident_(resident), working_(working) {}

  // REQUIRES: the table is known, and the command holds its rows in the working set.
  api::Evaluation evaluate(const Command& command, model::Stamp stamp);
  // The newest proposal on which the command's response may depend; 0: none.
  raft::Index newest_read(const Command& command) const;

  // Null means no limits.
  void set_limits(std::shared_ptr<WriteLimits> limits) { limits_ = std::move(limits); }
  void set_space_rules(std::shared_ptr<SpaceRules> space) { space_ = std::move(space); }
  // Whether group 0 has deleted the table, which the log may not say yet.
  void set_deleting(bool deleting) { deleting_ = deleting; }
  void step_down() { journal_voter_ = 0; }

 private:
  const ResidentRows& resident_;
  WorkingSet& working_;
  std::shared_ptr<WriteLimits> limits_;
  std::shared_ptr<SpaceRules> space_;
  bool deleting_ = false;
  uint64_t journal_voter_ = 0;  // the instance that has opened the journal in this leadership; 0: none
};

}  // namespace stator::cluster
