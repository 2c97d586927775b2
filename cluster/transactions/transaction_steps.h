// What a step of a transaction (api/internal/transaction_step.h) does to one partition, evaluated by its leader: to items, locks
// and the transaction's record, all in one log entry. The protocol as a whole: docs/internals/transactions.md. Pure.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "api/answer.h"
#include "api/internal/transaction_step.h"
#include "api/operations/items/transaction_parts.h"
#include "api/view.h"
#include "cluster/transactions/deletions.h"
#include "cluster/transactions/locks.h"
#include "model/table.h"

namespace stator::cluster {

// An attempt that began longer ago locks and decides nothing any more, by the leader's clock: the record that would refuse it may
// be gone.
inline constexpr uint64_t kAttemptMicrosMax = 300'000'000;
// For so long a record says what came of its transaction: what the service promises of a ClientRequestToken.
inline constexpr uint64_t kTransactionRecordMicros = 600'000'000;
// A claim outlasts the record of any decision that was made under it.
inline constexpr uint64_t kTokenClaimMicros = kAttemptMicrosMax + kTransactionRecordMicros;
// More than so many attempts of one transaction are not told apart any more: then none is decided.
inline constexpr size_t kGivenUpMax = 64;

// What a leader knows, as of its newest proposal.
struct StepContext {
  const model::Table& table;
  const api::ItemView& items;
  const Locks& locks;
  Deletions& deletions;
  const std::vector<std::string>& keys;  // as rows_of_step() returns them
  std::string_view record;               // its value; empty: there is none
  model::Stamp stamp;                    // of the entry that will hold the effects
  bool repeated = false;                 // an earlier copy of this request may still come
  model::Stamp now = stamp;              // by the clock, which is behind the stamps after it was set back
  // Takes what the step costs, where its table is throttled; or says why it must not be done.
  std::function<std::optional<api::Error>(const api::EvaluatedParts&)> charge = nullptr;
};

// Effects with rows and items, or an answer that changes nothing; its BatchAnswer has a part for each of the step's and a
// StepNote. REQUIRES: the state of the table allows the step (cluster/items/write_rules.h).
api::Evaluation evaluate_step(const StepContext& context, const api::TransactionStepRequest& step);
// For a step that the state of the table does not allow. An attempt that the record has settled still learns its outcome; any
// other gets `error`.
api::Evaluation refuse_step(const StepContext& context, const api::TransactionStepRequest& step, api::Error error);

}  // namespace stator::cluster
