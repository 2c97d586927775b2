// Measures a replica after its turns, and trims its caches.
#include "actors/replica/replica_memory.h"

#include <algorithm>
#include <utility>

#include "cluster/items/item_machine.h"

namespace stator::actors {
namespace {

constexpr uint64_t kCachePartBytesMin = 4096;  // however many replicas there are
// A write is in its log entry, in the overlay, and in the rows for the applier.
constexpr uint64_t kCopiesOfWrite = 3;
// A peer that stores nothing must not keep the others from catching up. The link's share bounds what still waits for it.
constexpr std::chrono::milliseconds kLogReadHoldMax{500};

// Rounds down, so that small writes rarely touch the counters that all threads share.
uint64_t in_counted_steps(uint64_t bytes) {
  constexpr uint64_t kStepBytes = uint64_t{16} * 1024;
  return bytes / kStepBytes * kStepBytes;
}

}  // namespace

ReplicaMemory::ReplicaMemory(std::shared_ptr<NodeMemory> node, cluster::Replica& replica, std::shared_ptr<ReplicaMailbox> mailbox)
    : node_(std::move(node)),
      replica_(replica),
      number_(node_->add_replica([mailbox = std::move(mailbox)] { mailbox->push(Room{}); })) {}

ReplicaMemory::~ReplicaMemory() {
  count_locks(0);
  node_->remove_replica(number_);
}

// A leader without a majority steps down, so its entries cannot hold up other partitions for long.
uint64_t ReplicaMemory::count_writes() {
  const uint64_t bytes = replica_.unapplied_bytes() + static_cast<const cluster::ItemMachine&>(replica_.machine()).body_bytes();
  writes_.resize(replica_.serving() ? kCopiesOfWrite * in_counted_steps(bytes) : 0);
  return writes_.bytes();
}

void ReplicaMemory::count_locks(uint64_t bytes) {
  if (bytes == locks_.bytes()) return;
  node_->count_locks(table_, locks_.bytes(), bytes);
  locks_.resize(bytes);
}

void ReplicaMemory::hold_log_read(os::MemoryLeasePtr lease, raft::Index last) {
  log_reads_.push_back({std::move(lease), last, std::chrono::steady_clock::now() + kLogReadHoldMax});
}

void ReplicaMemory::release_log_reads() {
  const raft::Status status = replica_.node().status();
  const auto now = std::chrono::steady_clock::now();
  std::erase_if(log_reads_, [&](const LogRead& read) {
    const auto is_on_its_way = [&](const raft::PeerStatus& peer) { return peer.match < read.last && read.last < peer.next; };
    const bool is_applying = status.applied < read.last && replica_.node().applying_bytes() != 0;
    return now >= read.expires || !(is_applying || std::ranges::any_of(status.peers, is_on_its_way));
  });
}

void ReplicaMemory::end_turn(bool keeps_requests) {
  auto& machine = static_cast<cluster::ItemMachine&>(replica_.machine());
  machine.drop_marks_through(replica_.applied_index());  // a leader's index feed has taken its copy
  if (locks_.bytes() == 0 && machine.table() != nullptr) table_ = machine.table()->id;
  count_locks(in_counted_steps(machine.locks().bytes()));
  count_writes();

  // Entries that wait for a commit may need further ones to get it. If they stayed, a full budget would never empty.
  const bool serves = replica_.serving();
  const uint64_t log_part = std::max(node_->part_of(node_->shares.log_cache), kCachePartBytesMin);
  replica_.evict_log(log_part, !serves && node_->replication->budget().is_short());
  const uint64_t in_memory = replica_.node().cached_bytes();
  const uint64_t cached = std::min(in_memory, log_part);
  log_cache_.resize(in_counted_steps(cached));
  replication_.resize(serves ? 0 : in_counted_steps(in_memory - cached + replica_.node().applying_bytes()));

  // The other half is for the tables that find requests on disk.
  const uint64_t retries_part = std::max(node_->part_of(node_->shares.retries / 2), kCachePartBytesMin);
  replica_.limit_remembered(keeps_requests ? SIZE_MAX : retries_part);
  retries_.resize(in_counted_steps(replica_.remembered_bytes()));
  if (!log_reads_.empty()) release_log_reads();
}

}  // namespace stator::actors
