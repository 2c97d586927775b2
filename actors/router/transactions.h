// Transactions: carries the coordinators of transactions (cluster/transactions/transaction.h) on the node that took the request:
// finds the partitions of their actions, sends the steps there through the router, and hands back the answers. A router actor
// owns each transaction (routed_request.h). Any thread; never blocks.
#pragma once

#include <atomic>
#include <chrono>
#include <memory>
#include <string>
#include <vector>

#include "actors/partition/partition_call.h"
#include "actors/partition/partition_port.h"
#include "actors/router/recent_tokens.h"
#include "api/internal/transaction_step.h"
#include "cluster/transactions/locked_read.h"
#include "cluster/transactions/transaction.h"
#include "monitoring/metrics.h"
#include "net/gateway/dispatcher.h"

namespace stator::actors {

// What changes while TransactGetItems reads it is read again for so long.
inline constexpr std::chrono::milliseconds kTransactionReadMax{2000};
// An attempt at a write that begins within this time is followed by another if it meets a conflict. More time would keep hot
// items locked without a pause, and readers would no longer get through.
inline constexpr std::chrono::milliseconds kTransactionRetryMax{500};
// Attempts at one request: after a split or a conflict, or where one was so slow that others ended it.
inline constexpr uint32_t kTransactionAttemptsMax = 8;

class PartitionCaller;

class Transactions {
 public:
  // Both outlive this.
  Transactions(PartitionCaller& caller, monitoring::Metrics& metrics);
  // Before the first request. The node outlives this, and creates the table of tokens.
  void set_node(net::Dispatcher& node) { node_ = &node; }

  // A TransactWriteItems or TransactGetItems. Where a table is the cause of an error, that is returned: nothing was done, and
  // `done` is still the caller's.
  api::Result<void> begin(const api::RequestPtr& request, const net::CallContext& context, net::Done& done);
  // A step about items of one table, named by their keys, in whatever partitions they are. The answer is the last partition's.
  // A deleted table is reached while it is kept. ResourceNotFoundException: the table is gone.
  void step(api::TransactionPhase phase, std::shared_ptr<const api::TransactionNames> names, std::vector<cluster::LockName> locks,
            std::chrono::steady_clock::time_point deadline, net::Done done);
  // A step of a consistent read that has met a lock. Unlike step(), it always ends at its deadline.
  void step_for_read(const cluster::LockedRead::Step& step, std::chrono::steady_clock::time_point deadline, net::Done done);

 private:
  struct Located;
  struct Run;
  struct FanOut;

  api::Result<std::shared_ptr<Located>> locate(const api::RequestPtr& request, const net::CallContext& context) const;
  // These are steps of their request, so they run on its router.
  void attempt_with_token(Run& run, bool created);
  void attempt(Run& run);
  void send(Run& run, std::vector<cluster::TransactionSend> sends);
  void send_actions(Run& run, const cluster::TransactionSend& send);
  void send_claim(Run& run, cluster::TransactionSend send);
  void on_reply(Run& run, const cluster::TransactionSend& sent, api::Result<api::Answer> answer);
  void end(Run& run, cluster::TransactionEnd end);
  void run_fan_out(FanOut& fan_out, const std::vector<cluster::LockName>& locks, bool refreshed);
  void end_round(FanOut& fan_out);

  std::shared_ptr<FanOut> start_fan_out(api::TransactionPhase phase, std::shared_ptr<const api::TransactionNames> names,
                                        std::vector<cluster::LockName> locks, std::chrono::steady_clock::time_point deadline,
                                        net::Done done);
  // The callback for the result of what was sent.
  net::Done reply_to(Run& run, cluster::TransactionSend sent);
  std::shared_ptr<const api::TransactionNames> new_names(const Run& run);
  api::TransactionId new_id();

  PartitionCaller& caller_;
  monitoring::Metrics& metrics_;
  net::Dispatcher* node_ = nullptr;
  RecentTokens tokens_;  // from before the cluster wrote kTokenClaimFormatVersion
  const uint64_t epoch_;
  std::atomic<uint64_t> last_id_{0};
};

}  // namespace stator::actors
