// PeerHandler: takes what the link brings from other nodes and from operators' tools, and passes it to the part that it is for.
// On the link's thread; never blocks.
#pragma once

#include "actors/metadata/metadata_actor.h"
#include "actors/node/bootstrap.h"
#include "actors/node/delay_exchange.h"
#include "actors/node/forwarded_reads.h"
#include "actors/node/health/health_keeper.h"
#include "actors/node/health/silence_watch.h"
#include "actors/node/leader_reports.h"
#include "actors/node/throughput_exchange.h"
#include "actors/replica/request_batch.h"
#include "actors/replica/transport.h"
#include "net/link/link.h"

namespace stator::monitoring {
class AuditLog;
}

namespace stator::actors {

class PeerHandler final : public net::LinkHandler {
 public:
  // All outlive the link.
  struct Parts {
    ClusterView& view;
    const NodeStorage& storage;
    Router& router;
    Transport& transport;
    LeaderReports& reports;
    Bootstrap& bootstrap;
    MetadataActor& metadata;
    HealthKeeper& health;
    GraphHandover& graphs;
    DelayExchange& delays;
    ThroughputExchange& throughput;
    monitoring::AuditLog* audit = nullptr;  // for operators' commands; null in tests
  };
  explicit PeerHandler(Parts parts);

  std::optional<std::string> refuse(const net::LinkIdentity& peer) override;
  void cluster_replaced(const std::string& address) override;
  void peer_up(const net::LinkIdentity& peer) override;
  void peer_clock(model::NodeId peer, uint64_t wall_clock_micros) override;
  void peer_lost(model::NodeId peer) override;
  void message(const net::LinkIdentity& from, uint16_t kind, net::LinkBody body) override;
  void request(const net::LinkIdentity& from, uint16_t kind, net::LinkBody body, std::chrono::steady_clock::time_point deadline,
               net::Reply reply) override;
  void read_finished() override { batch_.flush(); }
  void tick(std::chrono::steady_clock::time_point now) override;
  void drained(model::NodeId, net::LinkClass) override {}

 private:
  void abandon_leaders_on(model::NodeId silent) const;
  void answer_identify(net::Reply reply) const;
  void answer_barrier(net::Reply reply) const;

  const Parts parts_;
  ClusterView& view_;
  ForwardedReads forwarded_reads_;
  SilenceWatch silence_;
  RequestBatch batch_;  // a replica takes one turn for all that a read has brought it, so the writes share a log entry
};

}  // namespace stator::actors
