// RequestHistory: which requests lie on the disk (request_blocks.h), so that a retry minutes later applies once, too: boto3 gives
// up an answer after 60 seconds, and its attempts come at 60, 120 and 180.
//
// In memory an id takes 8 to 16 bytes: a number made of it, and the block that it is in. Two ids may share that number; only the
// block says which one it holds. The oldest go where there are too many, or where what they returned takes too much room. Pure;
// belongs to one replica.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "cluster/replica/request_blocks.h"

namespace stator::cluster {

// A partition. 5 minutes of 1,000 writes a second, and some more, since blocks go as a whole.
inline constexpr size_t kHistoryRequestsMax = 320'000;
inline constexpr size_t kHistoryAnswerBytesMax = 64 * 1024 * 1024;

struct HistoryLimits {
  size_t memory_bytes_max = kRequestIdBytesMax;  // of RequestIds
  size_t requests_max = kHistoryRequestsMax;
  size_t answer_bytes_max = kHistoryAnswerBytesMax;
  // A block is written where as many requests, or as much of what they returned, wait for one.
  size_t block_requests = 1024;
  size_t block_bytes = 128 * 1024;
};

class RequestHistory {
 public:
  explicit RequestHistory(model::PartitionId partition, HistoryLimits limits = {}) : partition_(partition), limits_(limits) {}

  // A row of kind kRequestBlock that was found in items/, in order of their keys. The halves of a split share these rows.
  // Blocks of others that begin after this partition's first one have nothing that it lacks, and must not displace its own.
  void recall(const StoredRow& row);
  void clear();

  // An applied entry answered a request.
  void answered(size_t outcome_bytes) { ++waiting_, waiting_bytes_ += outcome_bytes; }
  // The rows that go into items/ with everything up to `applied`: new blocks of `ids`, where there is enough for one or `now`,
  // and deletions of what `stamp` makes too old.
  void write(const RequestIds& ids, raft::Index applied, model::Stamp stamp, bool now, std::vector<RowWrite>& rows);
  // They are there. Up to the returned index, requests are found there.
  raft::Index written(raft::Index applied);
  // Up to here a request is in a block, or in one that is being written.
  raft::Index end() const { return end_; }
  raft::Index written() const { return written_; }
  // With items/ synced up to `index`: the log has to be kept from the returned index on, for blocks that are not.
  std::optional<raft::Index> first_unsynced(raft::Index index) const;
  // In memory alone: for a log to which nothing is added.
  void forget_before(model::Stamp now);

  // Keys of blocks that may hold the request, the newest first; not those below the number `from`, which were looked at. Those
  // whose rows are on their way do not count: what they hold is still in memory.
  std::vector<std::string> find(const RequestId& id, uint32_t from = 0) const;
  uint32_t next_block() const { return first_ + static_cast<uint32_t>(blocks_.size()); }

  // Of the requests that are in no block yet.
  size_t waiting_memory_bytes() const { return waiting_ * kRequestIdEntryBytes + waiting_bytes_; }
  size_t requests() const { return requests_; }
  size_t bytes() const { return slots_.capacity() * sizeof(Slot) + blocks_.size() * sizeof(Block); }

 private:
  struct Block {
    RequestBlock block;
    raft::Index applied = 0;  // its rows go into items/ with this index
  };
  // The number of the id, and that of its block; 0, 0: free. Slots of blocks that are forgotten stay until the table is built
  // again.
  struct Slot {
    uint32_t id = 0;
    uint32_t block = 0;
  };
  void add(Block block, const std::vector<RequestId>& ids);
  void insert(Slot slot);
  void make_room(size_t requests);
  void drop_oldest();
  bool is_known(uint32_t block) const { return block - first_ < blocks_.size(); }

  const model::PartitionId partition_;
  const HistoryLimits limits_;
  std::deque<Block> blocks_;  // oldest first
  uint32_t first_ = 1;        // number of blocks_.front()
  std::vector<Slot> slots_;   // as many as a power of two, or none
  size_t used_ = 0;           // of slots_
  size_t requests_ = 0;       // in blocks_
  size_t answer_bytes_ = 0;
  raft::Index end_ = 0;
  raft::Index written_ = 0;  // up to here requests are in blocks in items/
  raft::Index applied_ = 0;
  size_t waiting_ = 0;  // answered, and in no block
  size_t waiting_bytes_ = 0;
  std::vector<std::string> old_rows_;                     // keys of rows to be deleted
  raft::Index first_recalled_ = 0;                        // where the first block of its own begins; 0: none was recalled
  std::multimap<model::Stamp, std::string> unused_rows_;  // keys of others' blocks, whose owners may not be here to delete them
};

}  // namespace stator::cluster
