// NodeOptions: what a node (node.h) is started with: where its data lies, its bounds, and its place in a cluster of several.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "actors/metadata/cluster_options.h"
#include "actors/regions/region_options.h"
#include "actors/replica/disk_guard.h"
#include "actors/replica/node_memory.h"
#include "archive/restricted_bucket.h"
#include "cluster/load/split_policy.h"
#include "cluster/log/log_entry.h"
#include "consumers/trigger_options.h"
#include "model/ids.h"
#include "model/limits.h"
#include "model/throttling_mode.h"
#include "os/client_delays.h"
#include "storage/files/env.h"
#include "storage/files/start_reserve.h"
#include "storage/store.h"
#include "storage/vectors/vector_options.h"

namespace stator::archive {
class Buckets;
class ObjectStore;
}
namespace stator::model {
class MasterKeys;
}
namespace stator::cluster {
struct ClusterState;
}

namespace stator::actors {

struct CpuReading {
  double cores = 0;         // that the process may use now, which can be a fraction
  double used_seconds = 0;  // since it started
  double pool_seconds = 0;  // grows by the CPU time of an average thread in the busiest pool that carries requests
};

struct NodeOptions {
  std::string data_dir = "stator-data";
  bool in_memory = false;  // nothing is written to disk, and everything goes with the process
  storage::FileSystem* files =
      nullptr;  // instead of the disk or the memory: tests that make it fail. Outlives the node
  storage::StoreOptions store = {};  // the sizes of its databases' buffers and files
  uint32_t partitions_per_table = 0;  // 0: one
  uint64_t disk_reserve_bytes = kDiskReserveBytes;  // writes are refused while less is free (disk_guard.h)
  model::ThrottlingMode throttling = model::ThrottlingMode::kOff;  // for tables that do not say it themselves (throttle.h)
  uint64_t collection_bytes_max = model::kItemCollectionSizeMax;  // of an item collection; lower in tests
  uint64_t log_cut_entries_min = 0;  // tests cut Raft logs sooner (cluster::ReplicaConfig); 0: its default
  uint32_t formats_max = cluster::kLogFormatVersion;  // a test may pretend to read a newer one
  std::string build = {};                             // as `stator --version` prints it
  bool spaces_ttl_changes = true;  // see api::TableView
  // For how long streams can be read; their shards roll after a sixth of it.
  uint64_t stream_retention_micros = model::kStreamRetentionMicros;
  // Where backups go (backup_actor.h); null: in a cluster of one below data_dir, else nowhere.
  std::shared_ptr<archive::ObjectStore> archive = nullptr;
  std::string archive_address = {};  // as the operator gave it
  // For an encrypted archive; null: there is no master key.
  std::shared_ptr<const model::MasterKeys> master_keys = nullptr;
  bool encrypted = false;  // the data folder is: so are a new archive and temporary files
  // Makes sure that the next start finds the keys of an encrypted data folder. Blocks; any thread. Null: it has none.
  std::function<storage::Result<void>()> check_keys = nullptr;
  std::chrono::seconds archive_interval{60};
  std::shared_ptr<archive::Buckets> buckets = nullptr;  // where exports go and imports come from; null: below data_dir
  archive::BucketRules bucket_rules = {};
  storage::StartReserve* start_reserve = nullptr;  // the one that `files` draws on; null: no space is set aside
  consumers::TriggerOptions triggers = {};  // in a cluster the node attaches itself to the lease of their guard
  // For tests of programs: by how much a table's global indexes are to lag. Any thread. Null: they never do on purpose.
  std::function<std::chrono::milliseconds(std::string_view table)> index_lag = nullptr;
  // Likewise: whether a table's expired items are to stay for now.
  std::function<bool(std::string_view table)> holds_expiry = nullptr;
  size_t reader_threads = 2;
  size_t search_threads = 1;  // for vector searches; they start on demand
  storage::VectorOptions vectors = {};
  size_t actor_threads = 1;
  std::shared_ptr<NodeMemory> memory = nullptr;  // shared with its HTTP server; null: the default shares
  std::shared_ptr<os::ClientDelays> client_delays = std::make_shared<os::ClientDelays>();  // shared with its gateway
  uint64_t changes_in_memory_bytes = uint64_t{256} << 20U;  // of stream records, where in_memory; the oldest go
  cluster::SplitPolicy splits = {};  // `throttling` above overrides the field of that name
  std::function<CpuReading()> read_cpu = nullptr;  // called every second, by one thread; null: the CPU time is not measured
  std::optional<ClusterOptions> cluster = std::nullopt;  // nothing: a cluster of one
  std::optional<RegionOptions> region = std::nullopt;    // nothing: it has no name, and no global tables
  // A write or a sync failed: what the store holds is not known any more, and it is not written again before a restart
  // (storage/engine/engine.h). On any thread, and perhaps twice. In a cluster of several the process should end: others then take
  // over what it leads, at once.
  std::function<void()> store_failed = nullptr;
  // In a cluster of several: the store is damaged, and marked so (storage/files/damage_mark.h). The process should start anew,
  // which gets everything from the others: at once where `serves` is false, else when it has ended in order. On any thread. Where
  // there is none the node keeps its store, and leads nothing.
  // It is also called without a mark, when only a restart is missing to repair table files (storage/table_repair.h).
  std::function<void(bool serves)> store_damaged = nullptr;
  // Damaged replicas that the cluster has replaced before this start. The stored metadata may still name them.
  std::vector<model::ReplicaId> replaced_replicas = {};
  // What group 0 holds has changed, or is known for the first time: before any request hears of it. In a cluster of several not
  // before group 0 was heard since the start: what is on the disk may be old. One call at a time, which must not block.
  std::function<void(std::shared_ptr<const cluster::ClusterState>)> state_changed = nullptr;
  // In a cluster, gets the stored state before any peer has confirmed it. It may be out of date.
  std::function<void(const cluster::ClusterState&)> state_opened = nullptr;
  uint64_t scrub_bytes_per_second = 0;  // read in the background, to find damage (storage/scrubber.h); 0: not at all
};

}  // namespace stator::actors
