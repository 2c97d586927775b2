// TableDrain: finds out whether a deleted table may be dropped. Locks in other tables may still depend on decisions that only
// this table has, so each of its partitions must first report that all of them are committed
// (actors/upkeep/transaction_keeper.h). Used by the leader of group 0. It keeps nothing that a new leader would miss.
// Thread-safe; never blocks.
#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "api/internal/transaction_step.h"
#include "model/table.h"
#include "net/gateway/dispatcher.h"
#include "os/mutex.h"

namespace stator::actors {

// A partition that gives no answer for this long is taken for lost, and its decisions with it.
inline constexpr std::chrono::hours kDrainSilenceMax{24};
inline constexpr std::chrono::seconds kDrainTimeout{2};  // of one question

class TableDrain : public std::enable_shared_from_this<TableDrain> {
 public:
  using Clock = std::chrono::steady_clock;
  // Sends kDrained to the partition that has the item.
  using Ask = std::function<void(api::LockName, net::Done)>;
  explicit TableDrain(Ask ask) : ask_(std::move(ask)) {}

  // Whether the table is known to be drained. If not, its partitions are asked, and a later call has the result.
  bool poll(const model::Table& table, Clock::time_point now);

 private:
  // Partitions are asked in the order of their keys, and each says where the next begins: a split cannot hide one.
  struct Walk {
    api::LockName next;
    bool asking = false;
    bool drained = false;
    Clock::time_point polled;
    Clock::time_point answered;
  };
  void ask_next(const std::shared_ptr<Walk>& walk, size_t partitions_left);

  const Ask ask_;
  os::Mutex mutex_;  // also protects the fields of the walks
  std::map<model::TableId, std::shared_ptr<Walk>> walks_ GUARDED_BY(mutex_);
  Clock::time_point next_cleanup_ GUARDED_BY(mutex_){};
};

}  // namespace stator::actors
