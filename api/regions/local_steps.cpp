// The steps by which a region notes what it has found out by itself.
#include <algorithm>

#include "api/operations/tables/table_operations.h"
#include "api/regions/pending_tables.h"
#include "api/regions/removal.h"
#include "api/regions/replica_damage.h"
#include "api/regions/replica_updates.h"
#include "api/regions/step_evaluation.h"

namespace stator::api {

Evaluation StepEvaluation::spread() {
  if (!is_member() || definition_->ballot != step_.ballot) return answer(StepVerdict::kDone);
  if (!promise_->spreading && table_->replication->phase == definition_->phase) return answer(StepVerdict::kDone);
  promise_->spreading = false;
  model::Table table = *table_;
  table.replication->phase = definition_->phase;
  return store(answer(StepVerdict::kDone), std::move(table));
}

Evaluation StepEvaluation::outdated() {
  if (!is_member() || table_->replication->filling) return answer(StepVerdict::kDone);
  model::Table table = *table_;
  table.replication->filling = true;
  return store(answer(StepVerdict::kDone), std::move(table));
}

Evaluation StepEvaluation::damaged() {
  if (!is_member()) return answer(StepVerdict::kDone);
  Definition marked = *definition_;
  const auto member = std::ranges::find(marked.members, step_.damaged, &Replica::number);
  if (member == marked.members.end()) return answer(StepVerdict::kDone);
  member->damaged = true;
  member->key_gone = !step_.kms_key.empty();
  model::Table table = *table_;
  note_damage(marked, table);
  return table == *table_ ? answer(StepVerdict::kDone) : store(answer(StepVerdict::kDone), std::move(table));
}

Evaluation StepEvaluation::filled() {
  if (is_member() && !has_source(*definition_)) return answer(StepVerdict::kDone);
  if (is_member() && definition_->find(region_)->state != model::MemberState::kCreating) return answer(StepVerdict::kDone);
  if (!is_member() || definition_->epoch != step_.epoch || !table_->replication->filling) return answer(StepVerdict::kDone);
  model::Table table = *table_;
  table.replication->filling = false;
  return store(answer(StepVerdict::kDone), std::move(table));
}

Evaluation StepEvaluation::journal_ended() {
  if (!is_member() || table_->replication->phase != model::JournalPhase::kDissolving || table_->replication->journal_ended)
    return answer(StepVerdict::kDone);
  model::Table table = *table_;
  table.replication->journal_ended = true;
  return store(answer(StepVerdict::kDone), std::move(table));
}

Evaluation StepEvaluation::detach() {
  if (!is_member() || definition_->ballot != step_.ballot) return answer(StepVerdict::kDone);
  const Replica self = *definition_->find(region_);
  const Answer done = answer(StepVerdict::kDone);
  if (self.witness) {
    promise_.reset();
    effects_.tables.push_back({TableChange::Kind::kDelete, *table_});
    return store(done);
  }
  model::Table table = *table_;
  const bool deletes = deletes_table(table, *definition_, self, std::ranges::count(step_.released, self.number) != 0);
  // Whoever disassociates a replica accepts the items that it has.
  if (deletes || (self.leaving() && self.keeps_table && !definition_->strong())) {
    table.replication->filling = false;
  } else if (self.damaged || definition_->strong()) {  // a strong one has missed the end of its journal
    table.replication->filling = true;
  }
  // Under a new id it answers the remaining members with kUnknown, and not with kRemoved.
  const Definition alone = sole_definition(table, region_, step_.epoch, step_.epoch);
  adopt(&alone, alone, table);
  if (!deletes) return store(done, std::move(table));
  // The indexes were checked when the deletion was agreed on.
  table.deletion_protection = false;  // only a replica that never had an item can have it here
  for (model::GlobalIndex& index : table.global_indexes) index.status = model::TableStatus::kActive;
  Request request;
  request.table_name = table.name;
  request.region = region_;
  Evaluation deleted = kDeleteTable.evaluate(PendingTables(tables_, table, effects_.documents), request, now_);
  if (!std::holds_alternative<Effects>(deleted)) return deleted;
  effects_ = std::get<Effects>(std::move(deleted));
  return store(done);
}

Evaluation StepEvaluation::expire() {
  if (!promise_ || definition_ || promise_age() < kReservationMicros) return answer(StepVerdict::kDone);
  promise_.reset();
  return store(answer(StepVerdict::kDone));
}

}  // namespace stator::api
