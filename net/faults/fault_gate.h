// FaultGate: stands between the gateway and the node of a server with --dev or --delay-transient-statuses, and does to clients'
// requests what the fault table decides. A refused request and a withheld item never reach the node. Thread-safe.
#pragma once

#include <chrono>
#include <condition_variable>
#include <map>
#include <memory>
#include <stop_token>
#include <thread>

#include "net/faults/fault_table.h"
#include "net/gateway/dispatcher.h"
#include "os/mutex.h"

namespace stator::net {

class FaultGate final : public Dispatcher {
 public:
  // Both outlive it, and `node` answers nothing after it is gone.
  FaultGate(Dispatcher& node, FaultTable& faults);

  void execute(api::RequestPtr request, CallContext context, Done done) override;
  std::unique_ptr<DispatchBatch> new_batch() override { return node_.new_batch(); }
  bool forwards() const override { return node_.forwards(); }

  // Gives the delayed answers now, and delays no more. Call before the gateway's server stops.
  void stop_delaying();

 private:
  using Clock = std::chrono::steady_clock;

  Done delayed(Done done, Clock::time_point until, std::shared_ptr<os::RequestTrace> trace);
  void release_when_due(const std::stop_token& stop);
  void refuse_statements(const api::Request& list, std::span<const std::string_view> tables, CallContext context, Done done);
  void execute_without(const std::vector<bool>& withheld, const api::Request& batch, CallContext context, Done done);

  Dispatcher& node_;
  FaultTable& faults_;
  os::Mutex mutex_;
  std::condition_variable_any changed_;
  // Bounded by the gateway's requests in flight.
  std::multimap<Clock::time_point, UniqueFunction<void()>> answers_ GUARDED_BY(mutex_);
  bool delaying_ GUARDED_BY(mutex_) = true;
  std::jthread timer_;
};

}  // namespace stator::net
