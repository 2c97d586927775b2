// Replicator: a node's part in replicating the items of global tables (docs/internals/regions.md). It sends the batches of the
// lanes that its partitions' leaders run (upkeep/lane_sender.h), routes the batches of other regions to their partitions, and
// exchanges the reports from which the horizon follows. Every node does this by itself.
//
// Thread-safe; no call blocks. Its lock is not held while another part of the node is called.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "actors/runtime/job.h"
#include "actors/runtime/node_context.h"
#include "actors/upkeep/lane_services.h"
#include "api/operations/shared/records.h"
#include "cluster/regions/progress.h"
#include "monitoring/families.h"
#include "net/regions/region_transport.h"
#include "os/mutex.h"
#include "storage/engine/reader_pool.h"

namespace stator::actors {

class Replicator final : public LaneServices, public net::RegionReceiver, public std::enable_shared_from_this<Replicator> {
 public:
  // All of it is there for as long as the node runs.
  struct Services {
    NodeContext& node;
    net::RegionTransport* transport;  // null: the server has no region listener
    storage::ReaderPool& readers;
    prometheus::Registry& registry;
    // The newest encoded PartitionReport that this node has of the partition, from whichever node leads it; empty: none.
    std::function<std::string(model::PartitionId)> report_of;
    // Sends the reports of the partitions that this node leads to the other nodes now.
    std::function<void()> publish_reports;
    // Whether the encryption key of the table with this name cannot be used.
    std::function<bool(const std::string&)> is_locked;
    std::shared_ptr<os::MemoryBudget> memory = nullptr;  // for batches that were received and are not acknowledged yet
  };
  // Must be owned by a shared_ptr: the transport may answer after the node has stopped.
  explicit Replicator(Services services);

  // The job that asks the other regions for their reports. It must not run after the node has stopped.
  Job report_job();
  // Takes kWrites and kReport.
  void receive(const std::string& from, net::RegionMessage kind, net::LinkBody body, std::chrono::milliseconds timeout,
               net::Reply reply) override;
  // Of the whole region. Nothing unless the table is global, as far as this node knows.
  std::optional<cluster::TableProgress> progress(model::TableId table);
  // Writes the metrics of the partitions that this node leads.
  void collect(monitoring::Scrape& out);

  void send(const model::Table& table, const std::string& region, EncodedBatch batch, Sent done) override;
  cluster::Standing standing(const model::Replication& replication) const override;
  void publish_reports() override { publishes_ = true; }

 private:
  struct GlobalTable {
    model::TableId id;
    std::string name;
    model::Replication replication;
    std::vector<model::PartitionId> partitions = {};
    std::optional<access::EncryptionKeyRecord> unusable_key = std::nullopt;
  };
  using GlobalTables = std::shared_ptr<const std::vector<GlobalTable>>;
  struct Peer {
    bool asking = false;
    JobTime asked{};
    std::string error;  // of the last request for its report
    std::optional<int64_t> skew_micros;
    model::Stamp clock;  // in its last report
  };

  GlobalTables global_tables();
  void note_inherited_tables();
  // `led_here`: only of the partitions that this node leads.
  std::vector<cluster::PartitionReport> partition_reports(const GlobalTable& table, bool led_here) const;
  // Adds up the partitions' reports, records the result and returns it.
  cluster::LaneSummary update_own_summary(const GlobalTable& table);
  void collect_damage(monitoring::Scrape& out) const;
  void poll(const JobStep& step);
  void ask_for_report(const std::string& region);
  void record_report(const std::string& region, model::Stamp asked, const model::Result<net::LinkBody, net::CallError>& answer);
  std::string report_for(const std::string& region);
  void route_batch(const std::string& from, const net::LinkBody& body, NodeContext::Deadline deadline, net::Reply reply);

  const Services services_;
  const monitoring::Counters rows_sent_;
  const monitoring::Counters conflicts_;
  std::atomic<bool> publishes_{false};  // the job's next step does, once for all partitions
  JobTime summarized_{};                // the job's

  mutable os::Mutex mutex_;
  std::weak_ptr<const cluster::ClusterState> state_ GUARDED_BY(mutex_);  // that tables_ is of
  GlobalTables tables_ GUARDED_BY(mutex_);
  std::map<uint64_t, cluster::MemberReports> reports_ GUARDED_BY(mutex_);  // by global id
  std::map<std::string, Peer> peers_ GUARDED_BY(mutex_);                   // by region
  // The global ids that were in the data folder when it was opened, which may be an older copy. Complete once `opened_`.
  std::set<uint64_t> inherited_ GUARDED_BY(mutex_);
  bool opened_ GUARDED_BY(mutex_) = false;
};

}  // namespace stator::actors
