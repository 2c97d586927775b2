// TransactionKeeper: ends what transactions left in a partition whose coordinator did not, and forgets their records when they
// are old (docs/internals/transactions.md). In a deleted table it commits everything that was decided there, after which the
// table may go.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "actors/upkeep/upkeep_task.h"
#include "cluster/transactions/record_ages.h"
#include "cluster/transactions/transaction_rows.h"

namespace stator::actors {

// Records of transactions are looked through this often.
inline constexpr std::chrono::seconds kRecordsInterval{60};

class TransactionKeeper : public UpkeepTask {
 public:
  using UpkeepTask::UpkeepTask;

  // The replica serves from now on.
  void begin();
  void observe();
  uint64_t locks() const { return machine().locks().size(); }

  // Frees items that were held for too long, as the transactions' homes say.
  UpkeepTime settling_due() const { return old_locks_.empty() ? kNeverDue : kDueNow; }
  void settle(StepDone done);
  // Deletes some of the old records.
  UpkeepTime forgetting_due() const;
  void forget(StepDone done);

  // Of a deleted table: the keys under which no decision waits for its commit, and none ever will. nullopt: not known yet.
  const std::optional<model::KeyRange>& drained() const { return drained_; }

 private:
  struct OldLock {
    cluster::LockName name;
    std::shared_ptr<const api::TransactionNames> names;
  };
  using Ended = std::function<void(bool ok)>;  // on any thread
  void settle(const OldLock& lock, const Ended& then);
  void end_lock(const OldLock& lock, bool commit, Ended then);
  void forget(std::string_view key, const cluster::TransactionRecord& record, const Ended& then);
  void drain(StepDone done);
  void commit_locks(std::string_view key, const cluster::TransactionRecord& record, Ended then) const;
  void ask_here(api::TransactionPhase phase, const OldLock& about, Ended then) const;

  std::vector<OldLock> old_locks_;  // that nobody ended in time
  UpkeepTime next_look_{};
  model::Stamp marked_;  // of the newest applied entry at marked_at_
  UpkeepTime marked_at_{};
  model::Stamp aged_;  // the previous mark: locks up to here are old, even if their stamps are ahead of the clock
  std::optional<uint64_t> no_records_at_;  // the machine's count of written records when a look found none
  std::string cursor_;                     // where in the records the look goes on; empty: it begins
  UpkeepTime next_records_{};
  std::optional<cluster::RecordAges> ages_;
  model::Stamp old_until_;    // of the records that this look forgets
  std::string drain_cursor_;  // the records before it need nothing more
  std::optional<model::KeyRange> drained_;
};

}  // namespace stator::actors
