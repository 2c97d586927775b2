// SnapshotReader: a table's items as INSERT records, as they were at a position in its stream. The group reads the stream from
// that position afterwards. Blocking; one thread.
//
// A Scan shows later writes too, and the stream would then take those items back to older values. So after each page it reads
// the stream up to the present. An item that has been written is left out of the page, and comes from its first record instead.
//
//   fix the position ─▶ Scan a page ─▶ read the stream ahead ─▶ the page's other items ─▶ end
//                            ▲            (first writes)                  │
//                            └────────────────────────────────────────────┘
#pragma once

#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "consumers/changed_keys.h"
#include "consumers/group_table.h"
#include "consumers/record_source.h"
#include "consumers/snapshot_position.h"
#include "consumers/snapshot_record.h"
#include "consumers/stream_lookahead.h"

namespace stator::consumers {

class SnapshotReader final : public RecordSource {
 public:
  using Done = model::Result<void, ServiceError>;
  struct Options {
    std::string table;
    ShardLease lease;  // the snapshot's
    GroupStart start;
    std::function<model::Result<GroupRecord, ServiceError>()> read_group;
    // Stores the leases of the shards, and then the snapshot's position.
    std::function<Done(const std::vector<ShardLease>& leases, const std::string& position)> fix;
    std::function<Done()> may_scan;  // null: the server checks that
    std::function<void(const std::string& problem)> on_gap;
    std::function<Done()> on_end;              // as in ShardReader::Options
    std::function<bool(size_t bytes)> admits;  // likewise
  };

  // `client` outlives it.
  SnapshotReader(ClusterApi& client, Options options);

  // During a visit, iterator() is the position behind that record.
  Done read(size_t limit, const Visit& visit) override;
  bool ended() const override { return ended_; }
  const std::string& last() const override { return last_; }
  const std::string& iterator() const override { return iterator_; }

 private:
  static constexpr size_t kChangedKeyBytesMax = size_t{16} * 1024 * 1024;

  struct ReadyRecord {
    std::string json;
    SnapshotPosition position;  // behind it
  };
  // All that is dropped when the table's stream is replaced.
  struct Progress {
    SnapshotOrigin origin;
    std::optional<StreamLookahead> lookahead = std::nullopt;
    ChangedKeys changed{kChangedKeyBytesMax};
    std::optional<std::deque<SnapshotItem>> page = std::nullopt;  // read, and not compared with the stream yet
    std::string next_page = {};                                   // the pager's position
    bool is_last_page = false;
    bool finished = false;
  };

  Done open();
  Done fix_position(const std::string& stream_arn);
  Done step();
  Done scan_page();
  void note_write(const api::json::Value& record);
  void release_page();
  void add(const SnapshotItem& item);
  Done fill(size_t limit);

  ClusterApi& client_;
  const Options options_;
  SnapshotPosition position_;  // behind the ready records
  std::optional<Progress> progress_;
  bool in_doubt_ = false;  // a step has failed, perhaps because the stream is no longer the table's
  std::deque<ReadyRecord> ready_;
  size_t ready_bytes_ = 0;
  api::json::Parser parser_;
  std::string last_, iterator_;
  bool ended_ = false;
};

}  // namespace stator::consumers
