// DamageCheck: finds out which global tables have rows that this node cannot read, and that no peer in its region has. A store
// reports damage by file, so the check reads the tables: after each report, and before another replica is removed.
// It belongs to the regions actor.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "actors/runtime/continuations.h"
#include "actors/runtime/job.h"
#include "cluster/metadata/cluster_state.h"
#include "storage/engine/reader_pool.h"
#include "storage/engine/space_check.h"
#include "storage/items/item_store.h"

namespace stator::actors {

class DamageCheck {
 public:
  // All of it is there for as long as the node runs.
  struct Services {
    storage::ItemStore& items;
    storage::ReaderPool& readers;
    std::function<uint64_t()> damage_reports;           // how often the store has reported damage; 0 if it has none
    std::function<bool(model::PartitionId)> is_closed;  // whether damage keeps the partition from opening
    std::function<storage::Result<void>()> check_keys;  // as in NodeOptions; may be null
  };
  DamageCheck(Services services, PostContinuation post) : services_(std::move(services)), actor_(std::move(post)) {}

  enum class Verdict : uint8_t { kNoDamage, kUndecided, kUnreadable };
  // Does not block, but starts a scan if one is due. `about_to_remove`: another replica goes if the answer is kNoDamage. Each
  // such answer comes from a scan of its own that has just ended, or the region's other nodes have the table too.
  Verdict check(const cluster::ClusterState& state, const model::Table& table, bool about_to_remove);
  // Why the last scan of the table has decided nothing; empty if it has.
  std::string last_error(model::TableId table);

 private:
  struct Finding {
    Verdict verdict = Verdict::kUndecided;
    bool scanning = false;
    uint64_t reports = 0;  // when the last scan ended, so that its own do not cause the next one
    JobTime next_scan{};
    JobTime may_remove_until{};
    std::string error = {};
    uint64_t epoch = 0;  // of the definition when the last scan began; a new one brings rows that it has not read
  };
  struct Scan {
    model::TableId table;
    uint64_t epoch = 0;
    bool for_removal = false;
    JobTime began;
    std::map<model::SpaceId, storage::SpaceCheck> files;
    // With the ranges that have not been read yet. Items have checksums of their own, so they are read after their files.
    std::vector<cluster::Partition> items;
    std::optional<storage::SpaceCheck> metadata = std::nullopt;  // of group 0; only for a removal
  };

  void submit(const std::shared_ptr<Scan>& scan);
  // On a reader's thread. False if nothing is left.
  static storage::Result<bool> read_some(const Services& services, Scan& scan);
  // The same for what a restart needs besides the table's files.
  static storage::Result<bool> read_metadata(const Services& services, Scan& scan);
  // Reads some items from the start of the partition's range, and shortens it. False if none are left.
  static storage::Result<bool> read_items(const Services& services, model::SpaceId space, cluster::Partition& partition);
  void finish(const Scan& scan, Verdict verdict, std::string error = {});

  const Services services_;
  const Continuations actor_;
  std::map<model::TableId, Finding> findings_;
};

}  // namespace stator::actors
