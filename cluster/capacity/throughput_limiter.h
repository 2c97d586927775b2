// ThroughputLimiter: the token buckets of one table, its global indexes, and the slices of both that one node leads:
//
//   table, index   ReadCapacityUnits and WriteCapacityUnits where the table is provisioned; on demand, MaxRead- and
//                  MaxWriteRequestUnits where they are set, else none. All nodes draw on these (shared_bucket.h).
//   slice          3,000 read and 1,000 write units a second (slice_limits.h), whole.
//
// A write takes of its slice, of the table and of the indexes that it changes, and in strict mode of their slices too. An
// index without throughput refuses the table's writes that would change it. Requests are admitted while no bucket is in debt
// (token_bucket.h). `now_micros`: of one clock that does not go back. Pure; one thread at a time.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "api/throttling.h"
#include "api/operations/items/write_cost.h"
#include "cluster/capacity/shared_bucket.h"
#include "cluster/capacity/slice_limits.h"
#include "cluster/load/partition_limits.h"
#include "model/ids.h"
#include "model/table.h"

namespace stator::cluster {

// Of a table's partitions. Requires led <= all.
struct LeadershipShare {
  uint32_t led = 1;
  uint32_t all = 1;
  bool operator==(const LeadershipShare&) const = default;
};
// Of the partitions of global indexes, by their numbers. Reads of an index are charged where it is led, and writes where its
// table is.
using IndexShares = std::map<uint16_t, LeadershipShare>;

class ThroughputLimiter {
 public:
  // What was exceeded; nothing: admitted.
  using Refusal = std::optional<api::ThrottlingCause>;
  static constexpr uint16_t kTableItself = 0;  // where the number of an index is wanted: theirs begin with 1

  // All buckets are full. `table`: no index's own (model::Table::index_of). `setting` is the server's --throttling.
  ThroughputLimiter(const model::Table& table, LeadershipShare share, uint64_t now_micros, IndexShares index_shares = {},
                    model::ThrottlingMode setting = model::ThrottlingMode::kOn);

  // The table as it is now; one that is older than what is known changes nothing. Buckets keep what they hold.
  void configure(const model::Table& table, uint64_t now_micros);
  void set_share(LeadershipShare share, uint64_t now_micros, IndexShares index_shares = {});

  // `index` is the number of the global index that is read, or kTableItself. A Scan has no slice.
  Refusal refuse_read(uint16_t index, std::optional<KeySlice> slice, uint64_t now_micros);
  void take_read(uint16_t index, std::optional<KeySlice> slice, uint64_t half_units, uint64_t now_micros);
  // Before the write is evaluated.
  Refusal refuse_write(KeySlice slice, uint64_t now_micros);
  // Once it is known which indexes it changes. Takes nothing where one of them refuses. `items` divide cost.table among them.
  Refusal take_write(model::PartitionId partition, const api::WriteCost& cost, std::span<const api::ItemCost> items,
                     uint64_t now_micros);

  // These apply the methods of SharedBucket to the limits of the table and its indexes.
  void append_uses(std::vector<LimitUse>& uses, uint64_t now_micros) const;
  bool receive(const LimitUse& use, const LimitReport& previous, uint64_t now_micros);
  void renew_loans(std::span<const LimitReport* const> leaders, uint64_t now_micros);

  const SliceLimits& slices() const { return slices_; }
  // All buckets are full: a new limiter would do the same.
  bool idle(uint64_t now_micros) const;

 private:
  struct Buckets {
    std::optional<SharedBucket> read;  // none: no limit
    std::optional<SharedBucket> write;
    bool full(uint64_t now_micros) const {
      return (!read || read->full(now_micros)) && (!write || write->full(now_micros));
    }
  };
  struct Resource {
    std::string index;  // its name; empty: the table
    Buckets buckets;
  };
  struct Units {
    uint64_t read = 0;  // 0: no limit
    uint64_t write = 0;
  };

  static void set(std::optional<SharedBucket>& bucket, LimitId id, uint64_t units, LeadershipShare share, uint64_t now_micros);
  Units units_of(const model::Throughput& throughput, const model::OnDemandLimits& limits) const;
  void set_resource(uint16_t number, const std::string& name, Units units, uint64_t now_micros);
  void set_rates(uint64_t now_micros);
  Refusal refuse(uint16_t index, api::ThrottledAccess access, uint64_t now_micros);
  Refusal refuse_slice(uint16_t index, KeySlice slice, api::ThrottledAccess access, uint64_t now_micros);
  api::ThrottlingCause cause(uint16_t index, api::ThrottledAccess access, api::ThrottledLimit limit) const;

  model::ThrottlingMode setting_;
  model::Table table_;
  LeadershipShare share_;
  IndexShares index_shares_;  // an index that is missing has share_
  std::map<uint16_t, Resource> resources_;  // by number of the index; kTableItself
  SliceLimits slices_;
};

}  // namespace stator::cluster
