// LocalContext: the NodeContext of a real node.
#pragma once

#include <atomic>
#include <cstring>
#include <utility>

#include "actors/metadata/cluster_view.h"
#include "actors/node/health/agreement_check.h"
#include "actors/node/node_storage.h"
#include "actors/runtime/node_context.h"

namespace stator::actors {

class LocalContext final : public NodeContext {
 public:
  LocalContext(const ClusterView& view, const NodeStorage& storage, const AgreementCheck& agreement, net::Dispatcher& dispatcher)
      : view_(view), storage_(storage), agreement_(agreement), dispatcher_(dispatcher) {}

  ClusterView::StatePtr state() const override { return view_.state(); }
  bool has_confirmed_state() const override { return view_.alone() || view_.metadata.confirmed; }
  bool leads(model::PartitionId partition) const override {
    if (!partition) return view_.metadata.is_serving();
    const auto port = view_.replicas.find(partition).port;
    return port && port->leads();
  }
  std::vector<model::PartitionId> led_partitions() const override {
    std::vector<model::PartitionId> partitions;
    for (const auto& port : view_.led.serving()) partitions.push_back(port->partition());
    return partitions;
  }
  bool trusts_clock() const override { return !view_.clock.is_skewed(); }
  bool keeps_stream_records() const override { return agreement_.keeps_stream_records(); }
  bool short_of_disk() const override { return storage_.disk->low(); }

  void submit(cluster::MetadataCommand command, net::Done done) override {
    view_.metadata.submit(std::move(command), std::move(done));
  }
  net::Dispatcher& dispatcher() override { return dispatcher_; }
  net::CallContext new_call(Deadline deadline) override {
    net::CallContext context;
    context.deadline = deadline;
    const uint64_t number = ++calls_ << 20;  // the ids of a request's parts differ in the low bits
    std::memcpy(context.request_id.data(), &view_.config.boot_epoch, sizeof view_.config.boot_epoch);
    std::memcpy(context.request_id.data() + sizeof view_.config.boot_epoch, &number, sizeof number);
    return context;
  }

 private:
  const ClusterView& view_;
  const NodeStorage& storage_;
  const AgreementCheck& agreement_;
  net::Dispatcher& dispatcher_;
  std::atomic<uint64_t> calls_{0};
};

}  // namespace stator::actors
